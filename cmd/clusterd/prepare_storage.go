package main

import (
	_ "embed"
	"fmt"
	"io"
	"math"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/urfave/cli/v2"
)

// prepareStorageScript is a shell script, so that a file server needs no Firesteel.
//
//go:embed prepare_storage.sh
var prepareStorageScript string

func prepareStorageCommand() *cli.Command {
	return &cli.Command{
		Name: "prepare-storage", ArgsUsage: "DIR",
		Usage: "prepare a shared storage directory on its file server",
		Description: "Run it once, as root, with the directory's path on the server. Workers can then create the\n" +
			"directories of users and groups although the export squashes root. Without clusterd on the server:\n\n" +
			"    clusterd prepare-storage --print /srv/shared/firesteel | ssh fileserver sudo sh",
		HideHelpCommand: true,
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "print", Usage: "print the commands as a shell script instead of running them"},
			&cli.BoolFlag{Name: "disable-manage-gids",
				Usage: "make the Linux NFS server accept the groups that clients send, on all of its exports"},
			&cli.Int64Flag{Name: "uid-base", Value: config.DefaultUIDBase,
				Usage: "`UID` in the workers' setting spark.firesteel.worker.uidBase"},
		},
		Action: prepareStorage,
	}
}

func prepareStorage(c *cli.Context) error {
	dir, base := c.Args().First(), c.Int64("uid-base")
	if c.NArg() != 1 || !filepath.IsAbs(dir) || filepath.Clean(dir) == "/" {
		return cliflags.Errorf(c, "prepare-storage takes one argument after its flags: the absolute path of the "+
			"storage directory on the file server")
	}
	if most := int64(math.MaxInt32 - fsm.MaxUserNumber); base < 1000 || base > most {
		return cliflags.Errorf(c, "invalid --uid-base %d: use 1000 to %d", base, most)
	}
	script := strings.NewReplacer("@DIR@", shell.Quote(filepath.Clean(dir)), "@UID_BASE@", fmt.Sprint(base),
		"@OWNER@", fmt.Sprint(account.StorageUID(uint32(base))),
		"@DISABLE_MANAGE_GIDS@", fmt.Sprint(c.Bool("disable-manage-gids"))).Replace(prepareStorageScript)
	if c.Bool("print") {
		_, err := io.WriteString(c.App.Writer, script)
		return err
	}
	cmd := exec.CommandContext(c.Context, "/bin/sh", "-c", script)
	cmd.Stdout, cmd.Stderr = c.App.Writer, c.App.ErrWriter
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("storage directory %s not prepared: %w", dir, err)
	}
	return nil
}
