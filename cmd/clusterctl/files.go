package main

import (
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/cmdline"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/cmd/internal/location"
	"github.com/urfave/cli/v2"
)

// writeTo calls write with a path, and delivers that file to the target that an argument names. If the target is
// standard output, the command's further output goes to standard error.
func writeTo(c *cli.Context, name string, write func(path string) error) error {
	file, err := location.Target(c.Context, name, c.Bool("force"), c.App.Writer)
	if err != nil {
		return locationError(c, err)
	}
	defer file.Close()
	if name == location.Standard {
		c.App.Writer = c.App.ErrWriter
	}
	if err := write(file.Path); err != nil {
		return err
	}
	return locationError(c, file.Deliver(c.Context))
}

// snapshotSource returns the backup that the first argument names.
func snapshotSource(c *cli.Context) (*location.File, error) {
	file, err := location.Source(c.Context, c.Args().First(), c.App.Reader)
	if err != nil {
		return nil, locationError(c, fmt.Errorf("read a snapshot: %w", err))
	}
	return file, nil
}

func locationError(c *cli.Context, err error) error {
	switch {
	case errors.Is(err, location.ErrExists) && cmdline.FindFlag(c.Command.Flags, "force") != nil:
		return cliflags.Errorf(c, "%v; use --force to overwrite it", err)
	case errors.Is(err, location.ErrExists), errors.Is(err, location.ErrInvalid):
		return cliflags.Errorf(c, "%v", err)
	}
	return err
}
