package main

import (
	"fmt"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/urfave/cli/v2"
)

// colourKey is the key of cli.App.Metadata that says whether tables are coloured. The real standard
// output decides that: with --watch, commands write to a buffer.
const colourKey = "colour"

// printer returns the printer for --output.
func printer(c *cli.Context) output.Printer {
	colour, _ := c.App.Metadata[colourKey].(bool)
	return output.Printer{To: c.App.Writer, Format: cliflags.GivenIn(c, "output").String("output"), Colour: colour}
}

// show prints a result in the format of --output.
func show(c *cli.Context, r output.Result) error { return printer(c).Print(r) }

// showDone prints the result of an action on one object.
func showDone(c *cli.Context, r view.Result) error { return show(c, output.With(r, resultLines)) }

// showResults prints the results of an action on several objects.
func showResults(c *cli.Context, all *view.Results) error {
	return show(c, output.With(all, func(t *output.Table, all *view.Results) {
		for _, r := range all.Results {
			resultLines(t, r)
		}
	}))
}

func resultLines(t *output.Table, r view.Result) {
	if t.Line("%s: %s", r.ID, r.Done); r.Note != "" {
		t.Line("%s", r.Note)
	}
}

// checkOutput returns an error for an unknown --output. Call it before any request.
func checkOutput(c *cli.Context) error {
	if p := printer(c); !p.Tabular() && p.Format != "json" && p.Format != "yaml" {
		return cliflags.Errorf(c, "invalid --output %q: use table, wide, json or yaml", p.Format)
	}
	return nil
}

// progress returns a function that reports progress on standard error, unless the output is JSON or YAML.
func progress(c *cli.Context) func(format string, args ...any) {
	if !printer(c).Tabular() {
		return func(string, ...any) {}
	}
	return func(format string, args ...any) {
		fmt.Fprintln(c.App.ErrWriter, output.Printable(fmt.Sprintf(format, args...)))
	}
}

// warn prints a warning on standard error, in every output format.
func warn(c *cli.Context, format string, args ...any) {
	fmt.Fprintln(c.App.ErrWriter, "clusterctl: "+output.Printable(fmt.Sprintf(format, args...)))
}
