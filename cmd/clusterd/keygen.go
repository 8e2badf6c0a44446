package main

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/membership"
	"github.com/urfave/cli/v2"
)

func keygenCommand() *cli.Command {
	return &cli.Command{
		Name:  "keygen",
		Usage: "generate a gossip key",
		Description: "Save the key in a file that only the service account can read. Copy that file to every master\n" +
			"and worker, and pass it with --gossip-key-file:\n\n" +
			"    clusterd keygen > gossip.key && chmod 600 gossip.key",
		HideHelpCommand: true,
		Action: func(c *cli.Context) error {
			if err := noArguments(c); err != nil {
				return err
			}
			fmt.Fprintln(c.App.Writer, membership.GenerateKey())
			return nil
		},
	}
}

// gossipFlags returns the flags that master and worker share.
func gossipFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "gossip-key-file",
			Usage:   "read the gossip key from `FILE` (see clusterd keygen); without a key, gossip uses only loopback",
			EnvVars: []string{"FIRESTEEL_GOSSIP_KEY_FILE"}},
		&cli.StringFlag{Name: "profile", Value: "normal",
			Usage: "network timing `PROFILE`: normal, fast (one rack) or wan", EnvVars: []string{"FIRESTEEL_PROFILE"}},
	}
}

func checkProfile(c *cli.Context) error {
	if _, err := membership.ProfileByName(c.String("profile")); err != nil {
		return cliflags.Errorf(c, "--profile: %s", err)
	}
	return nil
}

func gossipKey(c *cli.Context) ([]byte, error) {
	path := c.String("gossip-key-file")
	if path == "" {
		return nil, nil
	}
	key, err := membership.LoadKeyFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("--gossip-key-file %s: %w; use the same key file on every host, or generate one with "+
			"`clusterd keygen`", path, fs.ErrNotExist)
	}
	if err != nil {
		return nil, fmt.Errorf("--gossip-key-file %s: %w", path, err)
	}
	return key, nil
}
