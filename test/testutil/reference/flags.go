package reference

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// minSharedFlags is the number of flags from which a command links to an earlier command that
// describes them. Fewer are quicker to read in place.
const minSharedFlags = 3

// commandPage is the description of a program while it is being written.
type commandPage struct {
	strings.Builder
	common map[string]bool // the usage texts of the flags that every command has
	tables []flagTable
}

// flagTable has the rows under the heading of one command.
type flagTable struct {
	command string
	rows    []flagRow
}

type flagRow struct{ names, meaning, defaultValue, variables string }

// Commands describes a program with all of its commands and flags. Flags that every command has are
// described once, and so are groups of flags that several commands share.
func Commands(app *cli.App) string {
	p := &commandPage{common: map[string]bool{}}
	p.WriteString("## Flags of every command\n\n" + tableOf(flagRows(app.Flags, nil)))
	for _, f := range app.Flags {
		p.common[f.(cli.DocGenerationFlag).GetUsage()] = true
	}
	for _, c := range app.Commands {
		p.writeCommand(app.Name, c)
	}
	return p.String()
}

func (p *commandPage) writeCommand(parent string, c *cli.Command) {
	if c.Hidden {
		return
	}
	name := parent + " " + c.Name
	if len(c.Subcommands) == 0 || c.ArgsUsage != "" {
		p.WriteString("\n## " + name + "\n\n")
		if c.ArgsUsage != "" {
			p.WriteString("`" + name + " [flags] " + c.ArgsUsage + "`: ")
		}
		p.WriteString(c.Usage + ".\n")
		if c.Description != "" {
			p.WriteString("\n" + strings.NewReplacer("<", "&lt;", "*", `\*`).Replace(c.Description) + "\n")
		}
		p.writeFlags(name, flagRows(c.Flags, p.common))
	}
	for _, sub := range c.Subcommands {
		p.writeCommand(name, sub)
	}
}

// writeFlags writes a table of a command's own flags, and lists those that an earlier table describes.
func (p *commandPage) writeFlags(command string, rows []flagRow) {
	var links strings.Builder
	for shared := p.longestMatch(rows); len(shared.rows) >= minSharedFlags; shared = p.longestMatch(rows) {
		var names []string
		for _, row := range shared.rows {
			names = append(names, strings.Replace(row.names, ", ", "/", 1))
		}
		fmt.Fprintf(&links, "\nFlags shared with [`%s`](#%s): %s.\n", shared.command,
			strings.ReplaceAll(shared.command, " ", "-"), strings.Join(names, ", "))
		rows = slices.DeleteFunc(rows, func(row flagRow) bool { return slices.Contains(shared.rows, row) })
	}
	if len(rows) > 0 {
		p.WriteString("\n" + tableOf(rows))
		p.tables = append(p.tables, flagTable{command: command, rows: rows})
	}
	p.WriteString(links.String())
}

// longestMatch returns the earlier table that has most of these rows, reduced to those rows.
func (p *commandPage) longestMatch(rows []flagRow) (longest flagTable) {
	for _, table := range p.tables {
		isMissing := func(row flagRow) bool { return !slices.Contains(table.rows, row) }
		if shared := slices.DeleteFunc(slices.Clone(rows), isMissing); len(shared) > len(longest.rows) {
			longest = flagTable{command: table.command, rows: shared}
		}
	}
	return longest
}

func tableOf(rows []flagRow) string {
	cells := [][]string{{"flag", "meaning", "default", "variable"}}
	for _, row := range rows {
		cells = append(cells, []string{row.names, row.meaning, row.defaultValue, row.variables})
	}
	return Table(cells)
}

// flagRows describes the visible flags, except those whose usage texts are in the set without.
func flagRows(list []cli.Flag, without map[string]bool) (rows []flagRow) {
	for _, f := range list {
		d, ok := f.(cli.DocGenerationFlag)
		if !ok || without[d.GetUsage()] {
			continue
		}
		if v, ok := f.(cli.VisibleFlag); ok && !v.IsVisible() {
			continue
		}
		var names, variables []string
		for _, n := range f.Names() {
			dashes := "--"
			if len(n) == 1 {
				dashes = "-"
			}
			names = append(names, "`"+dashes+n+"`")
		}
		for _, v := range d.GetEnvVars() {
			variables = append(variables, "`"+v+"`")
		}
		value := ""
		if d.TakesValue() && d.GetValue() != "" && !strings.Contains(d.GetUsage(), "default") {
			value = "`" + d.GetValue() + "`"
		}
		if value == "`0`" || value == "`0s`" {
			value = ""
		}
		usage := strings.ReplaceAll(d.GetUsage(), "<", "&lt;")
		rows = append(rows, flagRow{names: strings.Join(names, ", "), meaning: usage, defaultValue: value,
			variables: strings.Join(variables, ", ")})
	}
	return rows
}
