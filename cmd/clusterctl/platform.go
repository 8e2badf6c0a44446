package main

import (
	"runtime"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/urfave/cli/v2"
)

// linuxOnly wraps the action of a command that requires Linux.
func linuxOnly(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		if err := requireLinux(cliflags.Name(c)); err != nil {
			return err
		}
		return action(c)
	}
}

// requireLinux returns a usage error that names a command or flag, unless this is Linux.
func requireLinux(feature string) error {
	if runtime.GOOS == "linux" {
		return nil
	}
	return exit.Errorf(exit.Usage, "%s requires Linux: run it on a Linux host, or in a Linux container", feature)
}
