package filestore

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
)

// withWork returns masters of which m2 has missed the upload of a driver and the request of a job.
func withWork(t *testing.T) *trio {
	c := newTrio(t, config.DefaultFiles)
	c.down[2].Store(true)
	digest, err := c.upload("ana", maxChunk+1)
	c.must(err)
	c.submit("ana", digest)
	for number := range uint32(2) {
		c.must(c.servers[0].replicate(t.Context(), &clusterpb.ChunkCopy{Folder: "f", Data: []byte("request"),
			Name: &clusterpb.ChunkName{Number: number}}))
	}
	c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-", Width: 4},
		Driver: fsm.Driver{MemoryMB: 1, Job: &fsm.DetachedJob{Folder: "f", RequestChunks: 2}}}, nil)
	c.down[2].Store(false)
	return c
}

func (c *trio) needs() []storedfiles.Need { return storedfiles.Needs(c.State(), nil, time.Now()) }

// expectHoldings checks how much a master has of each file, as m0 sees it.
func (c *trio) expectHoldings(master string, want storedfiles.Holding) {
	c.Helper()
	census := c.servers[0].Census(c.Context(), c.needs(), nil)
	for _, need := range census.Needs {
		if got := census.Holding(master, need.Key); got != want {
			c.Errorf("holding of %v on %s = %s, want %s", need.Work, master, got, want)
		}
	}
}

// deleteChunk deletes the second chunk of each file from a master.
func (c *trio) deleteChunk(n int) {
	for _, need := range c.needs() {
		folder, chunks, _ := c.servers[n].locate(need)
		c.must(os.Remove(c.servers[n].store.path(folder, storedfiles.ChunkFile(chunks[1]))))
	}
}

func TestCensusCountsOnlyCompleteCopies(t *testing.T) {
	t.Parallel()
	c := withWork(t)
	c.deleteChunk(1)
	c.expectHoldings("m0", storedfiles.Complete)
	c.expectHoldings("m1", storedfiles.Partial)
	c.expectHoldings("m2", storedfiles.Absent)
	c.must(c.servers[2].FetchAll(t.Context(), c.State()))
	_, before := c.servers[2].files.list()
	c.expectHoldings("m2", storedfiles.Complete)
	if _, after := c.servers[2].files.list(); after != before {
		t.Error("the census has changed a record")
	}
	c.down[2].Store(true)
	c.expectHoldings("m2", storedfiles.Unknown)
}

func TestFailedCopiesAreLoggedOnceAndReported(t *testing.T) {
	t.Parallel()
	c := withWork(t)
	var log bytes.Buffer
	full := c.servers[2]
	full.deps.Log, full.store.minFree = slog.New(slog.NewTextHandler(&log, nil)), 1<<62
	for range 2 {
		if err := full.FetchAll(t.Context(), c.State()); err == nil {
			t.Error("FetchAll to a full disk has succeeded")
		}
	}
	if got := strings.Count(log.String(), `level=WARN msg="stored file not copied`); got != 2 {
		t.Errorf("%d warnings, want one for each of the 2 files:\n%s", got, &log)
	}
	problem := c.servers[0].Census(t.Context(), c.needs(), nil).CopyProblem("m2")
	if !strings.Contains(problem, "cannot copy 2 stored files: master m2 has less than") {
		t.Errorf("problem = %q, want the full disk", problem)
	}
}

func TestLostUploadIsSentAgain(t *testing.T) {
	t.Parallel()
	c := withWork(t)
	use := &clusterpb.ReadFileRequest{Name: c.needs()[0].SHA256}
	c.deleteChunk(0)
	_, err := c.servers[0].UseUpload(c.as("ana"), use)
	c.must(err)
	c.deleteChunk(1)
	_, err = c.servers[0].UseUpload(c.as("ana"), use)
	c.expect(err, codes.NotFound, "upload the file again")
}

// backUp returns a backup from a master without files, and its spool.
func (c *trio) backUp(n int) (*backup.File, *backup.Spool) {
	var file bytes.Buffer
	s := c.State()
	meta := snapfile.Meta{ClusterID: s.ClusterID(), Index: s.Index(), Term: s.Term(), SavedMS: time.Now().UnixMilli()}
	files := c.servers[n].CompleteBackup(c.Context(), s, func(snapfile.Visit) error { return nil })
	c.must(snapfile.WriteWith(&file, meta, s, files))
	spool := c.servers[n].NewSpool()
	c.Cleanup(spool.Close)
	_, err := snapfile.ReadWith(bytes.NewReader(file.Bytes()), spool.Visit)
	c.must(err)
	f, err := backup.Read(&file)
	c.must(err)
	return f, spool
}

func TestBackupReportsIncompleteFiles(t *testing.T) {
	t.Parallel()
	c := withWork(t)
	c.deleteChunk(0)
	c.deleteChunk(1)
	f, _ := c.backUp(2)
	if want := "incomplete backup: it lacks 2 files of driver driver-0000, driver driver-0001"; f.Warning() != want {
		t.Errorf("warning = %q, want %q", f.Warning(), want)
	}
}

// A cleanup reads the records and the state, and deletes files later. A restore may come in between.
func TestRestoredFilesSurviveACleanup(t *testing.T) {
	t.Parallel()
	for _, cleanup := range []string{"before", "during", "after"} {
		t.Run(cleanup, func(t *testing.T) {
			t.Parallel()
			c := withWork(t)
			f, spool := c.backUp(2)
			withoutWork, old := fsmtest.New(t), time.Now().Add(-48*time.Hour)
			withoutWork.Do(&fsm.SetCluster{ID: "c", Format: fsm.NewestFormat()}, nil)
			for _, s := range c.servers {
				fsmtest.Override(&s.deps.Replica).OnState = withoutWork.State
				for folder, r := range s.files.records {
					r.UsedMS = old.UnixMilli()
					s.files.records[folder] = r
				}
				c.must(os.Chtimes(s.store.path("f", ""), old, old))
			}
			restore := func() {
				missing, err := c.servers[0].RestoreFiles(t.Context(), f.State, spool)
				if err != nil || len(missing) > 0 {
					t.Errorf("RestoreFiles = %v, %v, want no missing files", missing, err)
				}
			}
			c.down[2].Store(true) // so that each restore reaches both of the masters that clean up
			if cleanup == "after" {
				restore()
			}
			for _, s := range c.servers[:2] {
				if cleanup == "during" {
					fsmtest.Override(&s.deps.Replica).OnReadBarrier = func(context.Context) error {
						restore()
						return nil
					}
				}
				s.sweepFiles(t.Context(), time.Now())
				s.maintain(t.Context(), time.Now())
			}
			if cleanup == "before" {
				c.expectHoldings("m0", storedfiles.Absent)
				restore()
			}
			c.expectHoldings("m0", storedfiles.Complete)
			c.expectHoldings("m1", storedfiles.Complete)
		})
	}
}
