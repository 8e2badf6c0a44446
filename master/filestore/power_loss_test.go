package filestore

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// onDisk returns a function that starts a master without others, whose jobs are on a disk.
func onDisk(t *testing.T, disk *powerloss.Disk) func() *Server {
	deps := alone(t)
	deps.Dir = disk.Path("jobs")
	return func() *Server { return New(deps) }
}

func expectChunk(t *testing.T, s *Server, want *clusterpb.ChunkCopy) {
	t.Helper()
	if got, err := s.GetCopy(t.Context(), want); err != nil || !bytes.Equal(got.GetData(), want.GetData()) {
		t.Errorf("chunk = %q, %v; want %q", got.GetData(), err, want.GetData())
	}
}

// PutCopy stores the chunks of requests, journals, uploads and event logs on every master.
func TestChunksSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	start := onDisk(t, disk)
	for i, folder := range []string{"job", "job", string(upload) + "1", string(eventLog) + "1"} {
		chunk := &clusterpb.ChunkCopy{Folder: folder, Name: &clusterpb.ChunkName{Number: uint32(i)},
			Data: fmt.Append(nil, "chunk ", i)}
		scope.Must(t, start().replicate(t.Context(), chunk))
		disk.Cut()
		expectChunk(t, start(), chunk)
	}
}

// The first attempt ends at one of its syncs, and may leave the chunk under its name.
func TestRetriedChunkSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	start, chunk := onDisk(t, disk), &clusterpb.ChunkCopy{Folder: "job", Data: []byte("data")}
	put := func() error {
		_, err := start().PutCopy(t.Context(), chunk)
		return err
	}
	for n := 1; disk.FailSync(n, put) != nil; n++ {
		scope.Must(t, put())
		disk.Cut()
		expectChunk(t, start(), chunk)
		disk.Prepare(func() error { return os.RemoveAll(disk.Path("jobs")) })
	}
	disk.Cut()
	expectChunk(t, start(), chunk)
}

func TestJobRecordSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	start := onDisk(t, disk)
	ended := &fsm.Driver{ID: "d", State: fsm.DriverFinished, Ended: time.Now().UnixMilli(),
		Job: &fsm.DetachedJob{Folder: "f"}}
	scope.Must(t, start().remember(record{Driver: ended}))
	disk.Cut()
	if r, found := start().find("d"); !found || r.Removed || r.Driver.State != fsm.DriverFinished {
		t.Fatalf("record = %+v, found: %t; want that of a finished job", r, found)
	}

	scope.Must(t, start().replicate(t.Context(), &clusterpb.ChunkCopy{Folder: "f", Data: []byte("result")}))
	_, err := start().RemoveCopies(t.Context(), &clusterpb.JobRef{Id: "d"})
	scope.Must(t, err)
	disk.Cut()
	s := start()
	if !s.ended["f"].Removed || s.store.has("f", nil) {
		t.Errorf("the removed job is back: %+v, with its chunk: %t", s.ended["f"], s.store.has("f", nil))
	}
}

func TestFileRecordSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	start := onDisk(t, disk)
	want := fileRecord{Folder: string(upload) + "1", Owner: "ana", Name: "app.jar", SHA256: "digest"}
	for _, store := range []func(*Server, context.Context, *clusterpb.FileRecord) (*clusterpb.JobReply, error){
		(*Server).PutFileRecord, (*Server).RenewFileRecord,
	} {
		want.UsedMS++
		_, err := store(start(), t.Context(), want.proto())
		scope.Must(t, err)
		disk.Cut()
		if got, _ := start().files.find(want.key()); !reflect.DeepEqual(got, want) {
			t.Fatalf("record = %+v, want %+v", got, want)
		}
	}
}
