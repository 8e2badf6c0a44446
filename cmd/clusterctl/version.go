package main

import (
	"cmp"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/urfave/cli/v2"
)

func versionCommand() *cli.Command {
	return &cli.Command{
		Name: "version", Usage: "print the version of clusterctl; status shows the versions of masters and workers",
		Action: func(c *cli.Context) error {
			if err := cmp.Or(arguments(c, 0, 0, ""), checkOutput(c)); err != nil {
				return err
			}
			return show(c, &versionJSON{Version: version.String(), NewestFormat: fsm.NewestFormat()})
		},
	}
}

type versionJSON struct {
	Version      string `json:"version"`
	NewestFormat int    `json:"newestFormat"` // of the state, as snapshot files have it
}

func (v *versionJSON) Table(t *output.Table) {
	t.Line("clusterctl %s (supports state formats up to %d)", v.Version, v.NewestFormat)
}
