package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/snapfile"
	"github.com/firesteel/firesteel/internal/util/datadir"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc"
)

func snapshotCommand() *cli.Command {
	return &cli.Command{
		Name: "snapshot", Aliases: []string{"snapshots"}, Usage: "back up and restore the cluster state",
		Subcommands: []*cli.Command{
			{
				Name: "save", Usage: "write a backup of the cluster to a new file", ArgsUsage: "FILE",
				Description: "The backup holds the state with events and audit trail, the files of detached jobs\n" +
					"and the utilization history. It contains secrets from application settings, so protect it.\n" +
					"The cluster keeps running, and the file is written completely or not at all. With --data-dir\n" +
					"it reads the data directory of a stopped master, without changing it; commands that crash\n" +
					"the master are left out and listed.",
				Flags: []cli.Flag{
					staleFlag(), &cli.BoolFlag{Name: "force", Usage: "replace FILE if it is there"},
					&cli.BoolFlag{Name: "keys",
						Usage: "include the cluster's CA and keys; whoever can read FILE is then an administrator"},
					&cli.StringFlag{Name: "data-dir",
						Usage: "the state on the disk of a stopped master, from its `DIR`"},
					&cli.Uint64SliceFlag{Name: "without-entry",
						Usage: "with --data-dir: leave the log entry `INDEX` out, too"},
				},
				Action: runSave,
			},
			restoreCommand(),
			{Name: "inspect", Usage: "check a file and say what is in it; asks no master", ArgsUsage: "FILE",
				Action: runInspect},
			withoutCommand(),
		},
	}
}

func runSave(c *cli.Context) error {
	if c.IsSet("data-dir") {
		return runSaveOffline(c)
	}
	return with(c, 1, 1, "a FILE to write", func(ctx context.Context, cl *client) error {
		path := c.Args().First()
		if err := checkUnused(c, path); err != nil {
			return err
		}
		if c.Bool("keys") && c.Bool("stale") {
			return usage.Errorf(c, "--keys cannot be combined with --stale: without a leader, stop a master and "+
				"use --data-dir on its host")
		}
		var temp *os.File
		var err error
		if !c.Bool("stale") {
			if err = cl.findLeader(ctx); err != nil {
				return err
			}
		}
		cl.patient(c)
		if c.Bool("stale") {
			var failed []*failure
			temp, failed, err = cl.saveNewest(ctx, filepath.Dir(path))
			for _, f := range failed {
				fmt.Fprintln(c.App.ErrWriter,
					printable(fmt.Sprintf("clusterctl: nothing from %v; it may have newer commands", f)))
			}
		} else {
			temp, err = cl.save(ctx, filepath.Dir(path), c.Bool("keys"))
		}
		if err != nil {
			return err
		}
		defer discard(temp)
		f, err := keep(temp, path)
		if err != nil {
			return err
		}
		return show(c, inspected(path, f))
	})
}

// checkUnused returns an error if there is a file that may not be replaced.
func checkUnused(c *cli.Context, path string) error {
	if _, err := os.Lstat(path); err == nil && !c.Bool("force") {
		return usage.Errorf(c, "%s is there already; --force replaces it", path)
	}
	return nil
}

// save streams a snapshot into a temporary file in dir, from the first master that sends it
// completely.
func (c *client) save(ctx context.Context, dir string, keys bool) (*os.File, error) {
	file, err := tempFile(dir)
	if err != nil {
		return nil, err
	}
	_, err = askOnce(ctx, c, func(ctx context.Context, m master) (none, error) {
		if keys {
			return none{}, download(ctx, m.admin.SaveSnapshotWithKeys, file, false)
		}
		return none{}, download(ctx, m.admin.SaveSnapshot, file, false)
	})
	if err != nil {
		discard(file)
		return nil, err
	}
	return file, nil
}

// saveNewest requests the state of every master, without a leader, and keeps the newest. If a
// majority of the voters answers, it contains everything that was acknowledged.
func (c *client) saveNewest(ctx context.Context, dir string) (best *os.File, failed []*failure, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	c.learn(ctx)
	var newest snapfile.Meta
	for _, addr := range c.list() {
		file, err := tempFile(dir)
		if err != nil {
			if best != nil {
				discard(best)
			}
			return nil, failed, err
		}
		_, err = call(ctx, c, addr, func(ctx context.Context, m master) (none, error) {
			return none{}, download(ctx, m.admin.SaveSnapshot, file, true)
		})
		var f *snapfile.File
		if err == nil {
			err = rewind(file)
		}
		if err == nil {
			f, err = snapfile.Read(file)
		}
		if err != nil {
			discard(file)
			failed = append(failed, &failure{addr: addr, err: err})
			continue
		}
		if best != nil && (f.Term < newest.Term || f.Term == newest.Term && f.Index <= newest.Index) {
			discard(file)
			continue
		}
		if best != nil {
			discard(best)
		}
		best, newest = file, f.Meta
	}
	if best == nil {
		return nil, nil, noMaster(failed, false, c.timeout)
	}
	return best, failed, nil
}

// saveMethod is an RPC that streams a backup.
type saveMethod func(context.Context, *clusterpb.SaveSnapshotRequest, ...grpc.CallOption) (
	grpc.ServerStreamingClient[clusterpb.SaveSnapshotReply], error)

func download(ctx context.Context, save saveMethod, file *os.File, stale bool) error {
	// A failed attempt with another master may have written something.
	if err := errors.Join(file.Truncate(0), rewind(file)); err != nil {
		return err
	}
	stream, err := save(ctx, &clusterpb.SaveSnapshotRequest{Stale: stale})
	for err == nil {
		var reply *clusterpb.SaveSnapshotReply
		if reply, err = stream.Recv(); err == nil {
			_, err = file.Write(reply.GetPiece())
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// tempFile makes a file that only its owner can read.
func tempFile(dir string) (*os.File, error) {
	file, err := os.CreateTemp(dir, ".clusterctl-snapshot-*")
	if err != nil {
		return nil, fmt.Errorf("write a snapshot: %w", err)
	}
	return file, nil
}

// discard closes a temporary file and removes it, unless it has got another name.
func discard(file *os.File) {
	_ = file.Close()
	_ = os.Remove(file.Name())
}

type none struct{}

func rewind(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	return err
}

// keep verifies the file and renames it. Content and name are synced.
func keep(temp *os.File, path string) (*snapfile.File, error) {
	if err := rewind(temp); err != nil {
		return nil, err
	}
	f, err := snapfile.Read(temp)
	if err != nil {
		return nil, cmp.Or(tooOld(err), fmt.Errorf("the snapshot did not arrive whole: %w", err))
	}
	if err = temp.Sync(); err == nil {
		err = os.Rename(temp.Name(), path)
	}
	if err == nil {
		err = datadir.Sync(filepath.Dir(path))
	}
	if err != nil {
		return nil, fmt.Errorf("write %s: %w", path, err)
	}
	return f, nil
}

func runInspect(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "a FILE"), checkOutput(c)); err != nil {
		return err
	}
	f, err := readSnapshot(c.Args().First())
	if err != nil {
		return err
	}
	return show(c, inspected(c.Args().First(), f))
}

func readSnapshot(path string) (*snapfile.File, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read a snapshot: %w", err)
	}
	defer in.Close()
	f, err := snapfile.Read(in)
	if err != nil {
		return nil, cmp.Or(tooOld(err), fmt.Errorf("%s: %w", path, err))
	}
	return f, nil
}

// tooOld explains a snapshot of a newer release than this program; nil for any other error.
func tooOld(err error) error {
	if errors.Is(err, snapfile.ErrNewer) {
		return err
	}
	newer, ok := errors.AsType[*fsm.NewerFormatError](err)
	if !ok {
		return nil
	}
	return fmt.Errorf("this clusterctl (%s) is older than the cluster: use that of the release which the masters "+
		"run. The snapshot is in format %d, "+
		"and this one reads formats up to %d", version.String(), newer.Format, fsm.NewestFormat())
}

type snapshotJSON struct {
	File      string     `json:"file"`
	ClusterID string     `json:"clusterId"`
	Index     uint64     `json:"index"`
	Term      uint64     `json:"term"`
	Saved     moment     `json:"saved"`
	SavedBy   string     `json:"savedBy"`
	Bytes     int64      `json:"bytes"`
	SHA256    string     `json:"sha256"`
	Digest    string     `json:"digest"` // of the state; masters at this index have the same
	Holds     countsOf   `json:"holds"`
	Sizes     []sizeJSON `json:"sizes"`
	Keys      bool       `json:"keys"` // whether the cluster's CA and keys are included
	secured   bool       // whether the cluster has authentication
}

type countsOf struct {
	Workers          int `json:"workers"`
	Apps             int `json:"apps"`
	Executors        int `json:"executors"` // of live applications that have not ended
	Drivers          int `json:"drivers"`
	WaitingDrivers   int `json:"waitingDrivers"`
	CompletedApps    int `json:"completedApps"`
	CompletedDrivers int `json:"completedDrivers"`
}

type sizeJSON struct {
	Records string `json:"records"`
	Count   int    `json:"count"`
	Bytes   int64  `json:"bytes"` // before compression
}

func inspected(path string, f *snapfile.File) *snapshotJSON {
	s := f.State
	out := &snapshotJSON{
		File: path, ClusterID: f.ClusterID, Index: f.Index, Term: f.Term, Saved: moment(f.SavedMS), SavedBy: f.SavedBy,
		Bytes: f.Size, SHA256: f.SHA256, Digest: s.Digest(),
		Keys: backup.HasKeys(f), secured: backup.NeedsKeys(f),
		Holds: countsOf{Workers: s.WorkerCount(), Apps: s.AppCount(), Drivers: s.DriverCount(),
			WaitingDrivers: s.WaitingDriverCount()}, Sizes: []sizeJSON{},
	}
	for w := range s.Workers() {
		for range s.ExecutorsOn(w.ID) {
			out.Holds.Executors++
		}
	}
	for range s.CompletedApps() {
		out.Holds.CompletedApps++
	}
	for range s.CompletedDrivers() {
		out.Holds.CompletedDrivers++
	}
	for _, size := range s.RecordSizes() {
		out.Sizes = append(out.Sizes, sizeJSON{size.Records, size.Count, size.Bytes})
	}
	slices.SortStableFunc(out.Sizes, func(a, b sizeJSON) int { return int(b.Bytes - a.Bytes) })
	return out
}

func (s *snapshotJSON) table(t *table) {
	t.line("File      %s, %d bytes, sha256 %s", s.File, s.Bytes, s.SHA256)
	t.line("Cluster   %s", s.ClusterID)
	t.line("State     index %d, term %d, saved %s ago by %s", s.Index, s.Term, t.age(s.Saved), s.SavedBy)
	t.line("Workers   %d", s.Holds.Workers)
	t.line("Apps      %d live with %d executors, %d completed", s.Holds.Apps, s.Holds.Executors, s.Holds.CompletedApps)
	t.line("Drivers   %d live, %d of them waiting, %d completed", s.Holds.Drivers, s.Holds.WaitingDrivers,
		s.Holds.CompletedDrivers)
	switch {
	case s.Keys:
		t.line("Keys      included: whoever can read this file is an administrator")
	case s.secured:
		t.line("Keys      not included: disaster recovery needs them, see --keys")
	}
	if t.wide {
		t.line("")
		var rows [][]string
		for _, size := range s.Sizes {
			rows = append(rows, []string{size.Records, fmt.Sprint(size.Count), fmt.Sprint(size.Bytes)})
		}
		t.rows([]string{"RECORDS", "COUNT", "BYTES"}, rows)
	}
}
