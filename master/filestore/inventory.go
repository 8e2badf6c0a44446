package filestore

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/status"
)

// CheckFiles implements clusterpb.JobsServer. If this master lacks a file, it begins to copy it.
func (s *Server) CheckFiles(ctx context.Context, r *clusterpb.CheckFilesRequest) (*clusterpb.CheckFilesReply, error) {
	reply := &clusterpb.CheckFilesReply{}
	for _, f := range r.GetFiles() {
		need := needOf(f)
		holding := s.holding(ctx, need, r.GetVerify())
		if err := ctx.Err(); err != nil {
			return nil, status.FromContextError(err).Err()
		}
		copyError := ""
		if holding == storedfiles.Absent || holding == storedfiles.Partial {
			copyError = status.Convert(s.failures.get(need.Key).err).Message()
			s.fetchSoon(need.Key)
		}
		reply.Holdings, reply.CopyErrors = append(reply.Holdings, holding), append(reply.CopyErrors, copyError)
	}
	return reply, nil
}

// holding returns how much of a file is on this master's disk. With verify, it reads the chunks,
// and removes those that are corrupt.
func (s *Server) holding(ctx context.Context, need storedfiles.Need, verify bool) storedfiles.Holding {
	job, isRecorded := s.recordOf(need.JobFolder)
	if job.Removed {
		return storedfiles.Removed
	}
	folder, chunks, known := s.locate(need)
	if !known {
		return storedfiles.Absent
	}
	onDisk := s.store.names(folder)
	holding := storedfiles.HoldingOf(chunks, func(n *clusterpb.ChunkName) bool {
		if present := onDisk[storedfiles.ChunkFile(n)]; !present || !verify {
			return present
		}
		return s.checked.check(s.deps.MasterID, folder, n, func() bool {
			if ctx.Err() != nil {
				return false
			}
			_, err := s.store.get(folder, n)
			return err == nil
		})
	})
	if holding == storedfiles.Complete && need.Displaced && !isRecorded {
		return storedfiles.Partial
	}
	return holding
}

// locate returns the folder and the chunks of a file. An upload is unknown without its record.
func (s *Server) locate(need storedfiles.Need) (folder string, chunks []*clusterpb.ChunkName, known bool) {
	if need.Job != nil {
		return need.JobFolder, storedfiles.JobChunks(need.Job), true
	}
	r, known := s.files.find(uploadKey(need.Key))
	return r.Folder, storedfiles.UploadChunks(r.Size), known
}

func uploadKey(k storedfiles.Key) fileKey {
	return fileKey{kind: upload, owner: k.Owner, name: k.SHA256}
}

// keepNewest adds a record to a map, unless that has a newer record with the same key.
func keepNewest(records map[fileKey]fileRecord, r fileRecord) {
	if other, known := records[r.key()]; !known || newestFirst(r, other) < 0 {
		records[r.key()] = r
	}
}

// names returns the set of files in a folder. It is empty if the folder cannot be read.
func (s store) names(folder string) map[string]bool {
	entries, _ := os.ReadDir(s.path(folder, ""))
	names := make(map[string]bool, len(entries))
	for _, e := range entries {
		names[e.Name()] = true
	}
	return names
}

func protoOfNeed(need storedfiles.Need) *clusterpb.NeededFile {
	f := &clusterpb.NeededFile{Owner: need.Owner, Sha256: need.SHA256, JobFolder: need.JobFolder,
		Displaced: need.Displaced}
	if need.Job != nil {
		f.RequestChunks = need.Job.RequestChunks
		for _, part := range need.Job.Journal {
			f.Journal = append(f.Journal, convert.ToProtoJournalPart(part))
		}
	}
	return f
}

func needOf(f *clusterpb.NeededFile) storedfiles.Need {
	need := storedfiles.Need{
		Key:       storedfiles.Key{Owner: f.GetOwner(), SHA256: f.GetSha256(), JobFolder: f.GetJobFolder()},
		Displaced: f.GetDisplaced(),
	}
	if need.JobFolder != "" {
		need.Job = &fsm.DetachedJob{Folder: need.JobFolder, RequestChunks: f.GetRequestChunks()}
		for _, part := range f.GetJournal() {
			need.Job.Journal = append(need.Job.Journal, convert.FromProtoJournalPart(part))
		}
	}
	return need
}

// checkedFor is how long checkedChunks remembers a master's chunks after the last check of any.
const checkedFor = time.Minute

// checkedChunks remembers the chunks that were read successfully. Reading gigabytes takes longer
// than one request may, so the next request must continue where it has stopped.
type checkedChunks struct {
	mu       sync.Mutex
	byMaster map[string]map[string]bool
	used     map[string]time.Time // by master
}

// check reports whether a master has a chunk. It calls read unless that has succeeded before.
func (c *checkedChunks) check(master, folder string, n *clusterpb.ChunkName, read func() bool) bool {
	name := folder + "/" + storedfiles.ChunkFile(n)
	c.mu.Lock()
	if c.byMaster == nil {
		c.byMaster, c.used = map[string]map[string]bool{}, map[string]time.Time{}
	}
	if time.Since(c.used[master]) > checkedFor {
		c.byMaster[master] = map[string]bool{}
	}
	c.used[master] = time.Now()
	chunks := c.byMaster[master]
	known := chunks[name]
	c.mu.Unlock()
	if known || !read() {
		return known
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	chunks[name] = true
	return true
}

// forget discards what is known of a master.
func (c *checkedChunks) forget(master string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byMaster, master)
	delete(c.used, master)
}
