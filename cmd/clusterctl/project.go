package main

import (
	"cmp"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/project"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/urfave/cli/v2"
)

func projectCommand() *cli.Command {
	return &cli.Command{
		Name: "project", Usage: "prepare a Python project on this host",
		Subcommands: []*cli.Command{{
			Name: "pack", ArgsUsage: "DIR", Action: runProjectPack,
			Usage: "write the archive, and show the versions, that --project and firesteel.session() send",
			Flags: []cli.Flag{
				&cli.StringFlag{Name: "to", Usage: "write the archive into `DIR` (required)"},
				&cli.StringFlag{Name: "script",
					Usage: "`PATH` of the application's script, or of a notebook's directory"},
				&cli.StringFlag{Name: "python", Usage: "local `INTERPRETER` to match (default: the project's)"},
			},
		}},
	}
}

func runProjectPack(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "the directory of a project"), checkOutput(c)); err != nil {
		return err
	}
	if c.String("to") == "" {
		return cliflags.Errorf(c, "--to is required")
	}
	packed, err := project.Pack(c.Context, project.Options{Path: c.Args().First(), Script: c.String("script"),
		Python: c.String("python"), To: c.String("to"), ForSession: project.IsCalledBySession(),
		Warn: func(format string, args ...any) { warn(c, format, args...) }})
	if err != nil {
		return err
	}
	return show(c, output.With(packed, func(t *output.Table, p *project.Packed) {
		t.Line("Archive  %s", strings.TrimSuffix(p.Archive, "#"+p.Properties[appconf.PythonProjectKey]))
		t.Line("Python   %s", p.Properties[appconf.PythonVersionKey])
		for line := range strings.SplitSeq(p.Properties[appconf.PythonRequirementsKey], "\n") {
			requirement, _, _ := strings.Cut(line, " --hash=")
			t.Line("  %s", redact.URLs(requirement))
		}
	}))
}
