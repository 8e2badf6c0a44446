package detached

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/dial"
)

// The spool is a directory below that of a run. It has what the driver has added to its part of the journal and
// the masters have not committed: a file for each chunk, and a manifest. A chunk without a file is on the masters.
// The driver's process locks the directory.

const (
	spoolDir     = "journal"
	manifestName = "manifest.json"
	// manifestVersion is the highest manifest.Version that this program reads.
	manifestVersion = 1
	// maxSpoolFile bounds what is read of a file, in bytes. A manifest has up to two chunks in base64.
	maxSpoolFile = 4 * chunkSize
	// deliveryPatience is how long Deliver repeats a call. The masters never accept that of a replaced run.
	deliveryPatience = 3 * time.Second
)

// manifest describes a part of the journal up to the end of an entry. It contains a secret.
type manifest struct {
	Version int       `json:"version"`
	RunID   string    `json:"run"`
	Secret  []byte    `json:"secret"`
	Writer  uint64    `json:"writer"`
	Entries spoolFile `json:"entries"`
	Results spoolFile `json:"results"`
}

// spoolFile is one file of a part. Chunks never change on the masters, so the driver must replace or remove a
// manifest before it uploads the chunk that begins with its Tail.
type spoolFile struct {
	Uploaded uint32 `json:"uploaded"` // chunks that are known to be on the masters
	Chunks   uint32 `json:"chunks"`
	Tail     []byte `json:"tail,omitempty"` // follows the chunks
}

// spool is an open and locked spool.
type spool struct {
	root  *os.Root
	dir   *os.File // holds the lock
	owner fs.FileInfo
}

var errSpoolInUse = errors.New("the job's driver is running")

// openSpool opens the spool of a run. A privileged worker may call it for the directory of any account: nothing
// outside the directory is accessed, and only files of its owner are read.
func openSpool(runDir string) (*spool, error) {
	parent, err := os.OpenRoot(runDir)
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	s := new(spool)
	if s.owner, err = parent.Stat("."); err != nil {
		return nil, err
	}
	if s.root, err = parent.OpenRoot(spoolDir + "/."); err != nil { // with the dot, a FIFO is not opened
		return nil, err
	}
	if s.dir, err = s.root.Open("."); err != nil {
		return nil, errors.Join(err, s.root.Close())
	}
	if isLocked(s.dir) {
		s.close()
		return nil, errSpoolInUse
	}
	return s, nil
}

// createSpool is openSpool for a driver. It waits while its worker delivers the spool.
func createSpool(runDir string) (*spool, error) {
	if err := os.MkdirAll(filepath.Join(runDir, spoolDir), 0o700); err != nil {
		return nil, err
	}
	// The parent may not be readable. Journaling file systems commit its entry with the next sync in any case.
	_, _ = atomicfile.SyncDir(runDir), atomicfile.SyncDir(filepath.Join(runDir, ".."))
	for {
		if s, err := openSpool(runDir); !errors.Is(err, errSpoolInUse) {
			return s, err
		}
		time.Sleep(pollEvery)
	}
}

func (s *spool) close() {
	_ = s.dir.Close() // nothing was written through either
	_ = s.root.Close()
}

func chunkFile(file clusterpb.JobFile, number uint32) string {
	return fmt.Sprintf("%d-%d", file, number)
}

func (s *spool) read(name string) ([]byte, error) {
	f, err := s.root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || !sameOwner(info, s.owner) || info.Size() > maxSpoolFile {
		return nil, fmt.Errorf("%s was not written by the job's driver", f.Name())
	}
	return io.ReadAll(io.LimitReader(f, maxSpoolFile))
}

// write creates a file and syncs its content, unless that would fill the disk.
func (s *spool) write(name string, data []byte) error {
	if space, err := diskspace.Of(s.root.Name()); err == nil && space.Free < 2*space.Reserve() {
		return syscall.ENOSPC
	}
	f, err := s.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = cmp.Or(err, f.Sync(), f.Close()); err != nil {
		_ = s.root.Remove(name) // a driver that can create a file can remove it
	}
	return err
}

// save replaces the manifest. It is durable afterwards, and so are the chunks.
func (s *spool) save(m manifest) error {
	const next = manifestName + ".next"
	m.Version = manifestVersion
	data, _ := json.Marshal(m) // no field can fail
	if err := s.write(next, data); err != nil {
		return err
	}
	if err := s.dir.Sync(); err != nil { // or the manifest could outlast the name of a chunk
		return err
	}
	return cmp.Or(s.root.Rename(next, manifestName), s.dir.Sync())
}

// invalidate removes the manifest.
func (s *spool) invalidate() error {
	err := s.root.Remove(manifestName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return cmp.Or(err, s.dir.Sync())
}

// clear removes all files.
func (s *spool) clear() error {
	if err := s.invalidate(); err != nil {
		return err
	}
	entries, err := fs.ReadDir(s.root.FS(), ".")
	for _, e := range entries {
		err = cmp.Or(err, s.root.Remove(e.Name()))
	}
	return err
}

// upload stores the chunks of a file on the masters, and removes them here. It returns their number, with the tail.
func (s *spool) upload(w partWriter, file clusterpb.JobFile, f spoolFile) (chunks uint32, _ error) {
	for number := f.Uploaded; number < f.Chunks && s != nil; number++ {
		data, err := s.read(chunkFile(file, number))
		if errors.Is(err, fs.ErrNotExist) {
			err = w.ctx.Err()
		} else if err == nil {
			err = w.writeChunk(file, number, data)
		}
		if err != nil {
			return 0, err
		}
		_ = s.root.Remove(chunkFile(file, number)) // otherwise it is uploaded again, which changes nothing
	}
	if len(f.Tail) == 0 {
		return f.Chunks, nil
	}
	return f.Chunks + 1, w.writeChunk(file, f.Chunks, f.Tail)
}

// commit makes what a manifest describes a part of the journal. s may be nil if all chunks are on the masters.
func (s *spool) commit(w partWriter, m manifest) error {
	results, err := s.upload(w, clusterpb.JobFile_JOB_FILE_RESULTS, m.Results)
	if err != nil {
		return err
	}
	entries, err := s.upload(w, clusterpb.JobFile_JOB_FILE_ENTRIES, m.Entries)
	if err != nil {
		return err
	}
	return w.commitPart(entries, results)
}

// maxBacklogChunks bounds the chunks of a file that a manifest can have left to upload, 512 GiB.
const maxBacklogChunks = 1 << 20

func parseManifest(data []byte) (m manifest, _ error) {
	err := json.Unmarshal(data, &m)
	switch {
	case m.Version > manifestVersion:
		return m, fmt.Errorf("%s was written by a newer release (version %d, supported: %d)", manifestName, m.Version,
			manifestVersion)
	case err != nil:
		return m, fmt.Errorf("%s is corrupt: %w", manifestName, err)
	case m.RunID == "" || m.Entries.Chunks-m.Entries.Uploaded > maxBacklogChunks ||
		m.Results.Chunks-m.Results.Uploaded > maxBacklogChunks:
		return m, fmt.Errorf("%s is corrupt", manifestName)
	}
	return m, nil
}

// deliver commits what an earlier process has left, if anything.
func (s *spool) deliver(ctx context.Context, masters dial.Masters, patience time.Duration) error {
	data, err := s.read(manifestName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	m, err := parseManifest(data)
	if err != nil {
		return err
	}
	r := connect(ctx, Identity{RunID: m.RunID, Secret: m.Secret, Masters: masters}, patience)
	defer r.Masters.Close()
	return s.commit(partWriter{r, m.Writer}, m)
}

// Undelivered reports whether the directory of a run has completed tasks that the masters may not have.
func Undelivered(runDir string) bool {
	_, err := os.Lstat(filepath.Join(runDir, spoolDir, manifestName))
	return err == nil
}

// Deliver adds the completed tasks in the directory of a run to its job's journal, and removes them from the
// directory. It does nothing while the driver is running. The masters accept them until the next run is placed.
func Deliver(ctx context.Context, runDir string, masters dial.Masters) error {
	s, err := openSpool(runDir)
	if errors.Is(err, errSpoolInUse) {
		return nil
	} else if err != nil {
		return err
	}
	defer s.close()
	if err := s.deliver(ctx, masters, deliveryPatience); err != nil {
		return err
	}
	return s.clear()
}

// Discard removes the undelivered tasks from the directory of a run, unless its driver is running.
func Discard(runDir string) {
	if s, err := openSpool(runDir); err == nil {
		defer s.close()
		_ = s.clear() // the rest is removed with the directory
	}
}
