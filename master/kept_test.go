package master

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/quorum"
	"github.com/firesteel/firesteel/raftnode"
)

var writeKept = flag.Bool("write", false, "write testdata/format-N of the newest format again")

// keptDir returns what a master of a format has left: data is its data directory with a snapshot and
// log entries after it, snapshot a file of clusterctl snapshot save, and state.json describes both.
func keptDir(format int) string { return fmt.Sprint("testdata/format-", format) }

type keptState struct {
	ClusterID string `json:"clusterId"`
	Index     uint64 `json:"index"`
	Digest    string `json:"digest"`
}

func keptOf(s *fsm.State) keptState { return keptState{s.ClusterID(), s.Index(), s.Digest()} }

// A data directory and a saved snapshot of each format can be read, and a master goes on with them.
// fsm/kept_test.go replays more logs.
func TestKeptDataDirectory(t *testing.T) {
	t.Parallel()
	if *writeKept {
		writeKeptDir(t, keptDir(fsm.NewestFormat()))
	}
	for format := range fsm.NewestFormat() {
		t.Run(fmt.Sprint(format+1), func(t *testing.T) { testKeptDir(t, keptDir(format+1)) })
	}
}

func testKeptDir(t *testing.T, keptDir string) {
	var want keptState
	b, err := os.ReadFile(filepath.Join(keptDir, "state.json"))
	if err == nil {
		err = json.Unmarshal(b, &want)
	}
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(filepath.Join(keptDir, "snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	saved, err := snapfile.Read(f)
	if err != nil || keptOf(saved.State) != want {
		t.Errorf("the saved snapshot has %+v, want %+v, %v", saved, want, err)
	}
	data := filepath.Join(t.TempDir(), "m1")
	if err := os.CopyFS(data, os.DirFS(filepath.Join(keptDir, "data"))); err != nil {
		t.Fatal(err)
	}
	if got := keptOf(replayed(t, data)); got != want {
		t.Errorf("the data directory has %+v, want %+v", got, want)
	}
	m := openOne(t, func(c *Config) { c.DataDir = data })
	if s := m.fsm.State(); s.ClusterID() != want.ClusterID || s.Index() < want.Index {
		t.Errorf("a master goes on with %+v, want %+v", keptOf(s), want)
	}
	if _, err := propose[none](t.Context(), m, &fsm.ClearCompleted{}); err != nil {
		t.Error(err)
	}
	checkRaise(t, m, saved.State)
}

// checkRaise checks that a master has saved and raised a state if that was older than fsm.LiveFormat.
func checkRaise(t *testing.T, m *Master, old *fsm.State) {
	t.Helper()
	if got, want := m.fsm.State().Format(), max(old.Format(), fsm.LiveFormat); got != want {
		t.Errorf("format = %d, want %d", got, want)
	}
	backups, _ := filepath.Glob(filepath.Join(m.cfg.DataDir, "before-upgrade-*.snapshot"))
	if wasRaised := old.Format() < fsm.LiveFormat; wasRaised != (len(backups) == 1) {
		t.Fatalf("backups of format %d = %q, want one only if it was raised", old.Format(), backups)
	}
	for _, path := range backups {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		saved, err := snapfile.Read(bytes.NewReader(content))
		if err != nil || saved.State.Digest() != old.Digest() {
			t.Errorf("%s does not have the state before the raise: %v", path, err)
		}
	}
}

// A master that cannot save the backup leaves the data as it is, serves nothing, and continues when it can.
func TestOldDataIsNotRaisedWithoutABackup(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "m1")
	if err := os.CopyFS(data, os.DirFS(filepath.Join(keptDir(3), "data"))); err != nil {
		t.Fatal(err)
	}
	obstacle := filepath.Join(data, fmt.Sprintf("before-upgrade-format-3-index-%d.snapshot", replayed(t, data).Index()))
	if err := os.MkdirAll(filepath.Join(obstacle, "file"), 0o755); err != nil {
		t.Fatal(err)
	}
	m, err := Open(t.Context(), testConfig(t, "m1", filepath.Dir(data)))
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	const attempts = 30 // each waits for a leader, and then for the raise
	for range attempts {
		if err = m.ready(t.Context()); errors.Is(err, quorum.ErrOldData) {
			break
		}
	}
	if !errors.Is(err, quorum.ErrOldData) || !strings.Contains(err.Error(), "backup could not be saved") {
		t.Errorf("readiness = %v, want the failed backup", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), readyTimeout)
	defer cancel()
	if _, err := propose[none](ctx, m, &fsm.ClearCompleted{}); err == nil || m.fsm.State().Format() != 3 {
		t.Errorf("request = %v in format %d, want an error in format 3", err, m.fsm.State().Format())
	}
	if err := os.RemoveAll(obstacle); err != nil {
		t.Fatal(err)
	}
	leads(t, m)
	if err := m.ready(t.Context()); err != nil {
		t.Errorf("readiness after the repair = %v", err)
	}
}

// replayed returns the state that a data directory has.
func replayed(t *testing.T, data string) *fsm.State {
	t.Helper()
	machine := fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }})
	if _, err := raftnode.ReplayDir(t.Context(), data, nil, quorum.Replicated(machine)); err != nil {
		t.Fatal(err)
	}
	return machine.State()
}

func writeKeptDir(t *testing.T, keptDir string) {
	t.Helper()
	cfg := testConfig(t, "m1", t.TempDir())
	cfg.Snapshots = Snapshots{Threshold: 8, Interval: 50 * time.Millisecond, Trailing: 4}
	m, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	leads(t, m)
	worker := fsm.Worker{ID: "worker-1", Host: "127.0.0.1", Port: 1, Cores: 4, MemoryMB: 4096,
		Kind:     fsm.WorkerFiresteel,
		Releases: []string{"a"}, Incarnation: "first", Registered: 1}
	ids := fsm.IDPattern{Prefix: "app-", Width: 4}
	app := fsm.App{Name: "job", User: "someone", MaxCores: 2, Release: "a", DriverHost: "127.0.0.1", DriverPort: 1,
		Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 512, Target: 2}}, Submitted: 2}
	all := []fsm.Command{
		&fsm.RegisterWorker{Worker: worker},
		&fsm.RegisterApplication{App: app, ID: ids, Retained: 10},
		&fsm.FinishApplication{AppID: "app-0000", State: fsm.AppFinished, At: 3, Retained: 10},
		&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 1, MemoryMB: 512, Release: "a", Supervise: true, Submitted: 4},
			ID: fsm.IDPattern{Prefix: "driver-", Width: 4}, Key: "key", KeepMS: 1000},
	}
	for i := range 8 {
		all = append(all, &fsm.SetAutopilot{Autopilot: fsm.Autopilot{Voters: 1 + 2*(i%3)}})
	}
	do := func(c fsm.Command) {
		_, err := propose[none](t.Context(), m, c)
		if err != nil && fsm.RefusalCode(err) != fsm.CodeUnknownApp { // the leader may find its driver gone first
			t.Fatal(err)
		}
	}
	for _, c := range all {
		do(c)
	}
	for { // no event reports a snapshot
		found, err := filepath.Glob(filepath.Join(cfg.DataDir, "snapshots", "*", "state.bin"))
		if err != nil || len(found) > 0 {
			break
		}
		if !delay.For(t.Context(), 10*time.Millisecond) {
			t.Fatal("no snapshot")
		}
	}
	do(&fsm.KillDriver{ID: "driver-0000", At: 5, Retained: 10})
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}

	s := replayed(t, cfg.DataDir)
	if err := os.RemoveAll(keptDir); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(keptDir, "data"), os.DirFS(cfg.DataDir)); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(keptDir, "data", "space.reserve")); err != nil { // 64 MiB of nothing
		t.Fatal(err)
	}
	f, err := os.Create(filepath.Join(keptDir, "snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	description, err := json.MarshalIndent(keptOf(s), "", "  ")
	meta := snapfile.Meta{ClusterID: s.ClusterID(), Index: s.Index(), Term: s.Term(), SavedBy: "m1"}
	err = errors.Join(err, snapfile.Write(f, meta, s), f.Close(),
		os.WriteFile(filepath.Join(keptDir, "state.json"), append(description, '\n'), 0o644))
	if err != nil {
		t.Fatal(err)
	}
}
