package filestore

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const oldJobID = "driver-old"

var oldJobKey = storedfiles.Key{JobFolder: "old"}

// withOldJob returns masters of which only m1 has a completed job, which the state has dropped.
func withOldJob(t *testing.T) *trio {
	c := newTrio(t, config.DefaultFiles)
	c.must(c.servers[1].store.put(&clusterpb.ChunkCopy{Folder: "old", Data: []byte("request")}))
	c.must(c.servers[1].remember(record{Driver: &fsm.Driver{ID: oldJobID, State: fsm.DriverFinished,
		Ended: time.Now().Add(-time.Hour).UnixMilli(), Job: &fsm.DetachedJob{Folder: "old", RequestChunks: 1}}}))
	return c
}

func (c *trio) expectOldJobOn(n int) {
	c.Helper()
	restarted := New(c.servers[n].deps)
	if _, found := restarted.find(oldJobID); !found || !restarted.store.has("old", nil) {
		c.Errorf("m%d has the job's record: %t, its chunk: %t; want both", n, found, restarted.store.has("old", nil))
	}
}

func TestOldJobsAreCountedAndCopied(t *testing.T) {
	t.Parallel()
	c := withOldJob(t)
	c.must(c.servers[2].store.put(&clusterpb.ChunkCopy{Folder: "old", Data: []byte("request")}))
	census := c.servers[0].FullCensus(t.Context(), nil)
	if census.CheckWithout("m1") == nil || census.FailureTolerance() != 0 {
		t.Errorf("the only master with the job may be removed, or fail: %+v", census)
	}
	if got := census.Holding("m2", oldJobKey); got != storedfiles.Partial {
		t.Errorf("holding without the record = %s, want partial", got)
	}
	for _, n := range []int{0, 2} {
		c.servers[n].fetchReported(t.Context())
		c.expectOldJobOn(n)
	}
	c.must(c.servers[0].FullCensus(t.Context(), nil).CheckWithout("m1"))
}

func TestOldJobsAreFoundOnOtherMasters(t *testing.T) {
	t.Parallel()
	c := withOldJob(t)
	c.down[2].Store(true) // so that the majority includes m1
	if refusal, err := c.servers[0].cannotFollow(t.Context(), oldJobID); refusal != "" || err != nil {
		t.Errorf("--after is refused: %s, %v", refusal, err)
	}
	c.down[2].Store(false)
	c.down[0].Store(true)
	chunk, err := c.servers[2].ReadChunk(t.Context(), &clusterpb.JobChunk{Job: &clusterpb.JobRef{Id: oldJobID}})
	if string(chunk.GetData()) != "request" {
		t.Errorf("ReadChunk = %q, %v, want the request", chunk.GetData(), err)
	}
}

func TestRemovalOfAnOldJobSpreads(t *testing.T) {
	t.Parallel()
	c := withOldJob(t)
	c.must(c.servers[0].FetchAll(t.Context(), c.State()))
	_, err := c.servers[1].RemoveCopies(t.Context(), &clusterpb.JobRef{Id: oldJobID})
	c.must(err)
	for _, n := range []int{1, 0, 2} {
		s := c.servers[n]
		c.must(s.FetchAll(t.Context(), c.State()))
		if r, _ := s.find(oldJobID); !r.Removed || s.store.has("old", nil) {
			t.Errorf("m%d has %+v, with its chunk: %t; want a removed job", n, r, s.store.has("old", nil))
		}
	}
}

func TestBackupHasOldJobs(t *testing.T) {
	t.Parallel()
	c := withOldJob(t)
	f, spool := c.backUp(0)
	if len(f.Missing) > 0 {
		t.Fatalf("the backup lacks %v", f.Missing)
	}
	empty := newTrio(t, config.DefaultFiles)
	_, err := empty.servers[0].RestoreFiles(t.Context(), f.State, spool)
	c.must(err)
	c.must(empty.servers[0].FetchAll(t.Context(), empty.State()))
	empty.expectOldJobOn(0)
}
