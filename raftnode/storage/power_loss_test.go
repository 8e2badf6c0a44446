package storage

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// openAt opens a data directory as a node does, and returns a function that closes it.
func openAt(t *testing.T, dir string) (*Store, func() error) {
	t.Helper()
	lock, err := Lock(dir)
	scope.Must(t, err)
	s, err := Open(Config{Dir: dir, Reserve: -1, Logger: slog.New(slog.DiscardHandler), Raft: hclog.NewNullLogger()})
	scope.Must(t, err)
	return s, func() error { return errors.Join(s.Close(), lock.Close()) }
}

// Each write is the last before a power loss, so that the sync of a later one cannot save it.
func TestLogSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	dir := disk.Path("new/data")
	s, closeStore := openAt(t, dir)
	defer func() { _ = closeStore() }()
	contents := func() string {
		term, _ := s.Stable.GetUint64([]byte("CurrentTerm")) // missing values differ from the expected ones
		vote, _ := s.Stable.Get([]byte("LastVoteCand"))
		last, err := s.Logs.LastIndex()
		scope.Must(t, err)
		var log []byte
		for index := uint64(1); index <= last; index++ {
			var e raft.Log
			scope.Must(t, s.Logs.GetLog(index, &e))
			log = append(log, e.Data...)
		}
		return fmt.Sprintf("term %d, vote %q, log %q", term, vote, log)
	}
	entry := func(index uint64, data string) *raft.Log { return &raft.Log{Index: index, Term: 7, Data: []byte(data)} }
	for _, step := range []struct {
		write func() error
		want  string
	}{
		{func() error { return s.Stable.SetUint64([]byte("CurrentTerm"), 7) }, `term 7, vote "", log ""`},
		{func() error { return s.Stable.Set([]byte("LastVoteCand"), []byte("m2")) }, `term 7, vote "m2", log ""`},
		{func() error { return s.Logs.StoreLog(entry(1, "a")) }, `term 7, vote "m2", log "a"`},
		{
			func() error { return s.Logs.StoreLogs([]*raft.Log{entry(2, "b"), entry(3, "c")}) },
			`term 7, vote "m2", log "abc"`,
		},
		{func() error { return s.Logs.DeleteRange(3, 3) }, `term 7, vote "m2", log "ab"`},
	} {
		scope.Must(t, step.write())
		disk.Cut(closeStore)
		s, closeStore = openAt(t, dir)
		if got := contents(); got != step.want {
			t.Fatalf("after the power loss: %s; want %s", got, step.want)
		}
	}
}

func writeSnapshot(s *Store, index uint64, state string) error {
	_, transport := raft.NewInmemTransport("")
	sink, err := s.Snapshots.Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 1, transport)
	if err != nil {
		return err
	}
	_, err = io.WriteString(sink, state)
	return errors.Join(err, sink.Close(), sink.Close()) // the state machine closes it, and then Raft does
}

// newestSnapshot opens a data directory, and returns the ID and the state of its newest snapshot.
func newestSnapshot(t *testing.T, dir string) (id, state string) {
	t.Helper()
	s, closeStore := openAt(t, dir)
	defer func() { scope.Must(t, closeStore()) }()
	all, err := s.Snapshots.List()
	if err != nil || len(all) == 0 {
		t.Fatalf("no snapshot after the power loss (error: %v)", err)
	}
	_, in, err := s.Snapshots.Open(all[0].ID)
	scope.Must(t, err)
	text, err := io.ReadAll(in)
	scope.Must(t, errors.Join(err, in.Close()))
	return all[0].ID, string(text)
}

func TestRaftSnapshotSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	s, closeStore := openAt(t, disk.Path("data"))
	scope.Must(t, writeSnapshot(s, 5, "state"))
	disk.Cut(closeStore)
	id, state := newestSnapshot(t, disk.Path("data"))
	if state != "state" {
		t.Errorf("state = %q, want %q", state, "state")
	}
	dir := filepath.Join("data", snapshotsDir, id)
	meta, err := os.ReadFile(disk.Path(filepath.Join(dir, snapshotMeta)))
	scope.Must(t, err)
	disk.Holds(filepath.Join(dir, snapshotSum), metaSum(meta))
}

func TestPowerLossDuringASnapshot(t *testing.T) {
	t.Parallel()
	powerloss.AtEachSync(t, func(disk *powerloss.Disk) (func() error, func()) {
		dir := disk.Path("data")
		var s *Store
		var closeStore func() error
		disk.Prepare(func() error {
			s, closeStore = openAt(t, dir)
			return writeSnapshot(s, 5, "old")
		})
		var failure error
		write := func() error {
			failure = writeSnapshot(s, 9, "new")
			_ = closeStore() // the disk has failed
			return failure
		}
		return write, func() {
			if _, state := newestSnapshot(t, dir); state != "new" && failure == nil {
				t.Errorf("state = %q, want that of the acknowledged snapshot", state)
			}
		}
	})
}

func TestRemovedStateStaysRemovedAfterPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	disk.Prepare(func() error {
		s, closeStore := openAt(t, disk.Path("data"))
		return errors.Join(writeSnapshot(s, 5, "state"), closeStore())
	})
	scope.Must(t, Remove(disk.Path("data")))
	disk.Cut()
	disk.Lacks("data/" + LogFile)
	disk.Lacks("data/" + snapshotsDir)
}
