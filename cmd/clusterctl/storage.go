package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/storagecopy"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func storageCommand() *cli.Command {
	worker := func() cli.Flag {
		return &cli.StringFlag{Name: "worker", Usage: "use the storage directory of this `WORKER` (default: any)"}
	}
	return &cli.Command{
		Name: "storage", Usage: "list, copy and delete saved files",
		Description: "A worker accesses the files with the Unix account and the groups of your tasks. A path is\n" +
			"relative to the storage directory, such as groups/analytics/sales, or absolute. A path\n" +
			"that begins with storage:~ is in your own directory.",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, ArgsUsage: "[PATH]", Flags: []cli.Flag{worker()},
				Usage:  "list a directory's entries (default: your own and your groups' directories)",
				Action: runStorageList},
			{Name: "copy", Aliases: []string{"cp"}, ArgsUsage: "SOURCE... DESTINATION",
				Usage: "upload or download files and directories",
				Description: "Either the sources or the destination begin with storage:, as in\n" +
					"clusterctl storage cp sales.csv storage:~/default/. A destination that ends with / is a\n" +
					"directory, which is created if necessary. An existing file is replaced when its copy is\n" +
					"complete. A table is not copied over another version of it, or into another table.",
				Action: runStorageCopy, Flags: []cli.Flag{worker(), &cli.BoolFlag{Name: "recursive",
					Aliases: []string{"r"}, Usage: "also copy directories, with their contents"}}},
			{Name: "usage", Aliases: []string{"du"}, ArgsUsage: "[PATH]", Flags: []cli.Flag{worker()},
				Usage:       "show the sizes of a directory's entries (default: your own and your groups' directories)",
				Description: "Without a path, an operator gets the directories of all users and groups.",
				Action:      runStorageUsage},
			{Name: "remove", Aliases: []string{"rm"}, ArgsUsage: "PATH...", Usage: "delete files permanently",
				Action: runStorageRemove, Flags: []cli.Flag{worker(), &cli.BoolFlag{Name: "recursive",
					Aliases: []string{"r"}, Usage: "also delete directories, with their contents"}}},
		},
	}
}

// storagePath returns an argument without its optional prefix.
func storagePath(arg string) string { return strings.TrimPrefix(arg, storagecopy.Prefix) }

func storageRequest(c *cli.Context, path string) *clusterpb.StorageRequest {
	return &clusterpb.StorageRequest{WorkerId: c.String("worker"), Path: path, Recursive: c.Bool("recursive")}
}

func remoteStorage(c *cli.Context, cl *client.Client) storagecopy.Remote {
	return storagecopy.Remote{Admin: cl.Once().Admin(),
		Request: func(path string) *clusterpb.StorageRequest { return storageRequest(c, path) }}
}

func runStorageList(c *cli.Context) error {
	return with(c, 0, 1, "a path", func(ctx context.Context, cl *client.Client) error {
		files, err := remoteStorage(c, cl).List(ctx, storagePath(c.Args().First()))
		if err != nil {
			return err
		}
		return show(c, objects.StorageFilesOf(files))
	})
}

// copyPaths returns the paths of storage cp, of which the last is the destination.
func copyPaths(c *cli.Context) (paths []string, uploads bool, err error) {
	last := c.NArg() - 1
	uploads = strings.HasPrefix(c.Args().Get(last), storagecopy.Prefix)
	for i, arg := range c.Args().Slice() {
		path, remote := strings.CutPrefix(arg, storagecopy.Prefix)
		switch {
		case i != last && remote == uploads:
			return nil, false, cliflags.Errorf(c,
				"either all sources or the destination must begin with storage:, as in "+
					"clusterctl storage cp sales.csv storage:~/default/")
		case remote:
			paths = append(paths, cmp.Or(path, "~"))
		case path == "":
			return nil, false, cliflags.Errorf(c, "invalid path: it is empty")
		case path == "-":
			return nil, false, cliflags.Errorf(c, "invalid path -: standard input and output cannot be copied; for a "+
				"file of that name, write ./-")
		default:
			paths = append(paths, filepath.ToSlash(path))
		}
	}
	return paths, uploads, nil
}

func runStorageCopy(c *cli.Context) error {
	return with(c, 2, -1, "a source and a destination", func(ctx context.Context, cl *client.Client) error {
		paths, uploads, err := copyPaths(c)
		if err != nil {
			return err
		}
		copier := storagecopy.Copier{From: remoteStorage(c, cl), To: storagecopy.Local{}, Progress: io.Discard,
			Recursive: c.Bool("recursive"), Warn: func(format string, args ...any) { warn(c, format, args...) }}
		if uploads {
			copier.From, copier.To = copier.To, copier.From
		}
		if printer(c).Tabular() {
			copier.Progress = c.App.ErrWriter
		}
		cl.Discover(ctx)
		result, err := copier.Copy(ctx, paths[:len(paths)-1], paths[len(paths)-1])
		if err != nil {
			return err
		}
		err = show(c, output.With(result, func(t *output.Table, r storagecopy.Result) {
			t.Line("Copied %s with %s to %s", units.Plural(r.Files, "file"), units.Bytes(r.Bytes),
				strings.Join(r.Destinations, ", "))
		}))
		if err == nil && result.Skipped > 0 {
			return fmt.Errorf("incomplete copy: skipped %s; copy the targets of links by their own paths",
				units.Plural(result.Skipped, "file"))
		}
		return err
	})
}

func runStorageUsage(c *cli.Context) error {
	return with(c, 0, 1, "a path", func(ctx context.Context, cl *client.Client) error {
		request := storageRequest(c, storagePath(c.Args().First()))
		request.AllUsers = true
		reply, err := cl.Admin().ListStorage(ctx, request)
		if err != nil {
			return err
		}
		return show(c, objects.StorageUsageOf(reply.GetListing()))
	})
}

func runStorageRemove(c *cli.Context) error {
	for _, arg := range c.Args().Slice() {
		// To storage cp, DIR/. means only the contents of DIR.
		if last := path.Base(storagePath(arg)); storagePath(arg) != "" && (last == "." || last == "..") {
			return cliflags.Errorf(c, "invalid path %s: it ends with %q; to delete a directory, specify its name", arg,
				last)
		}
	}
	return each(c, "a path", func(ctx context.Context, cl *client.Client, path string) (view.Result, error) {
		request := storageRequest(c, storagePath(path))
		var files, bytes int64
		for {
			reply, err := clusterpb.NewAdminClient(cl.Once()).RemoveStorage(ctx, request)
			if err != nil {
				return view.Result{}, err
			}
			removed := reply.GetRemoved()
			files, bytes = files+removed.GetFiles(), bytes+removed.GetBytes()
			done := fmt.Sprintf("removed %s with %s", units.Plural(files, "file"), units.Bytes(bytes))
			if !removed.GetPartial() {
				return view.Result{ID: path, Done: done}, nil
			}
			progress(c)("%s: %s so far", path, done)
		}
	})
}
