package filestore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// alone returns the Deps of a master without others, whose state has no drivers.
func alone(t *testing.T) Deps {
	return Deps{
		Log: slog.Default(), Dir: filepath.Join(t.TempDir(), "jobs"),
		Replica: &fsmtest.Replica{OnState: fsm.New(fsm.Config{}).State,
			OnReadBarrier: func(context.Context) error { return nil }}, OtherMasters: func() []string { return nil },
		Servers: func() []raftnode.Server { return []raftnode.Server{{Voter: true}} },
		Conn:    func(string) (*grpc.ClientConn, error) { return nil, errors.New("down") },
	}
}

func TestJobsAreKeptForAWeek(t *testing.T) {
	deps, now := alone(t), time.Now()
	s := New(deps)
	if err := errors.Join(
		s.replicate(t.Context(), &clusterpb.ChunkCopy{Folder: "ended"}),
		s.replicate(t.Context(), &clusterpb.ChunkCopy{Folder: "unsubmitted"}),
		s.remember(record{Driver: &fsm.Driver{ID: "d", Ended: now.UnixMilli(),
			Job: &fsm.DetachedJob{Folder: "ended"}}}),
	); err != nil {
		t.Fatal(err)
	}
	s = New(deps)
	for i, want := range []string{"[ended unsubmitted] true", "[ended] true", "[] false"} {
		s.maintain(t.Context(), now.AddDate(0, 0, 4*i))
		if _, found := s.find("d"); fmt.Sprint(s.store.folders(), found) != want {
			t.Errorf("after %d days: %v, found: %v", 4*i, s.store.folders(), found)
		}
	}
}

func TestChunksThatCannotBeKept(t *testing.T) {
	s := New(alone(t))
	expect := func(what string, err error, want codes.Code) {
		if status.Code(err) != want {
			t.Errorf("%s: %v", what, err)
		}
	}
	chunk := &clusterpb.ChunkCopy{Folder: "f", Data: []byte("data")}
	expect("stored", s.replicate(t.Context(), chunk), codes.OK)
	chunkPath := s.store.path("f", storedfiles.ChunkFile(nil))
	expect("overwritten", os.WriteFile(chunkPath, []byte("dada1234"), 0o600), codes.OK)
	_, err := s.fetch(t.Context(), "f", nil)
	expect("damaged", err, codes.DataLoss)
	s.store.minFree = 1 << 62
	expect("full disk", s.replicate(t.Context(), chunk), codes.ResourceExhausted)
	s.store.minFree = 0
	s.deps.Servers = func() []raftnode.Server { return []raftnode.Server{{}, {ID: "m2", Voter: true}} }
	expect("no copy on a voter", s.replicate(t.Context(), chunk), codes.Unavailable)
}

func TestNothingExpiresByAnUnconfirmedClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var confirmed atomic.Bool
		deps := alone(t)
		fsmtest.Override(&deps.Replica).OnSubscribe = fsm.New(fsm.Config{}).Subscribe
		deps.ConfirmClock = func(context.Context) bool { return confirmed.Load() }
		s, old := New(deps), time.Now().Add(-2*uploadRetention)
		if err := errors.Join(s.replicate(t.Context(), &clusterpb.ChunkCopy{Folder: "old"}),
			os.Chtimes(s.store.path("old", ""), old, old)); err != nil {
			t.Fatal(err)
		}
		go s.Run(t.Context())
		for _, want := range []string{"[old]", "[]"} {
			time.Sleep(2*maintainEvery + time.Second) // in virtual time
			if got := fmt.Sprint(s.store.folders()); got != want {
				t.Errorf("confirmed %t: %s", confirmed.Load(), got)
			}
			confirmed.Store(true)
		}
	})
}
