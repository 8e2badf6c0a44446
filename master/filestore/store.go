package filestore

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// maxChunk bounds a chunk, in bytes.
	maxChunk = storedfiles.ChunkSize
	// recordName is the file with the record of a job that has ended.
	recordName = backup.JobRecord
)

// record is what a master remembers of a completed job.
type record = storedfiles.JobRecord

// store has a folder for each job on this master's disk. Its errors are statuses of gRPC.
type store struct {
	master, dir string
	// minFree is the least free space that is left to Raft, in bytes.
	minFree int64
}

// folderOf returns the name of the folder for an upload. It depends on the owner, so that users cannot
// write to the jobs of others.
func folderOf(owner, upload string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", owner, upload)))
}

// path returns the path of a job's file. The folder is escaped, so the path cannot leave the store.
func (s store) path(folder, file string) string {
	if isFileFolder(folder) {
		return filepath.Join(s.dir, url.PathEscape(folder), file)
	}
	return filepath.Join(s.dir, backup.JobPrefix+url.PathEscape(folder), file)
}

// folders returns the folders of all jobs.
func (s store) folders() (all []string) {
	entries, _ := os.ReadDir(s.dir) // it is made for the first job
	for _, e := range entries {
		if folder, ok := strings.CutPrefix(e.Name(), backup.JobPrefix); ok {
			all = append(all, folder)
		}
	}
	return all
}

func (s store) has(folder string, n *clusterpb.ChunkName) bool {
	_, err := os.Stat(s.path(folder, storedfiles.ChunkFile(n)))
	return err == nil
}

// put stores a chunk with its checksum. One that is there stays as it is.
func (s store) put(c *clusterpb.ChunkCopy) error {
	file := storedfiles.ChunkFile(c.GetName())
	if s.has(c.GetFolder(), c.GetName()) {
		// A folder that the state does not refer to is removed by its age, which a restore must reset.
		_ = os.Chtimes(s.path(c.GetFolder(), ""), time.Time{}, time.Now())
		return chunkStatus(s.syncNames(c.GetFolder(), file)) // its writer may not have finished
	}
	if err := s.checkSpace(c.GetFolder()); err != nil {
		return err
	}
	return chunkStatus(s.write(c.GetFolder(), file, storedfiles.WithChecksum(c.GetData())))
}

func chunkStatus(err error) error {
	if err != nil {
		return status.Errorf(codes.Unavailable, "store a job file: %v", err)
	}
	return nil
}

// checkSpace returns an error if the disk is too full to write to a folder. More is kept free than the log
// store does, so that jobs do not displace the logs of workers, and uploads and event logs do not displace jobs.
func (s store) checkSpace(folder string) error {
	space, err := diskspace.Of(filepath.Dir(s.dir))
	if err != nil {
		return nil // the write reports it
	}
	keep, advice := max(4*space.Reserve(), s.minFree), "for example with clusterctl run remove ID"
	if isFileFolder(folder) {
		keep, advice = keep+space.Reserve(), "or lower "+config.KeyUploadsMaxSize+" or "+config.KeyEventLogMaxSize
	}
	if space.Free < keep {
		return status.Errorf(codes.ResourceExhausted, "master %s has less than %d MiB of its disk free; free up "+
			"space, %s", s.master, keep>>20, advice)
	}
	return nil
}

// get returns a chunk. One that is damaged is removed.
func (s store) get(folder string, n *clusterpb.ChunkName) ([]byte, error) {
	path := s.path(folder, storedfiles.ChunkFile(n))
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, status.Errorf(codes.Unavailable, "read a job file: %v", err)
	}
	if chunk, ok := storedfiles.ChunkData(data); ok {
		return chunk, nil
	}
	if err == nil {
		_ = os.Remove(path) // otherwise it is found damaged again
	}
	return nil, status.Error(codes.NotFound, "chunk not found on this master")
}

// write creates a file atomically and syncs it.
func (s store) write(folder, file string, data []byte) error {
	if err := os.MkdirAll(s.path(folder, ""), 0o700); err != nil {
		return err
	}
	if err := atomicfile.Write(s.path(folder, file), data, 0o600); err != nil {
		return err
	}
	return s.syncFolder(folder)
}

// syncFolder makes the names of a folder and of the store durable. Every write does that, because a
// concurrent one may have created them.
func (s store) syncFolder(folder string) error {
	return cmp.Or(atomicfile.SyncName(s.path(folder, "")), atomicfile.SyncName(s.dir))
}

// syncNames makes the whole path of a file durable.
func (s store) syncNames(folder, file string) error {
	return cmp.Or(atomicfile.SyncName(s.path(folder, file)), s.syncFolder(folder))
}

func (s store) writeRecord(r record) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return s.write(r.Driver.Job.Folder, recordName, data)
}

// readRecord reports false for a job that has none.
func (s store) readRecord(folder string) (r record, ok bool) {
	data, err := os.ReadFile(s.path(folder, recordName))
	if err != nil {
		return record{}, false
	}
	return storedfiles.ParseJobRecord(data)
}

func (s store) remove(folder string) error { return os.RemoveAll(s.path(folder, "")) }
