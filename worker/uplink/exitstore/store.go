// Package exitstore keeps the final reports of drivers on a worker's disk until a leader has committed them, so
// that a restart or a power cut during a master outage does not lose the outcome of a run.
//
// Each report is one file, named after its run. Several workers may share the directory: whichever starts next
// reports what it finds, and a repeated report changes nothing.
//
// The worker lists these reports in its hello. The leader commits them before the worker's
// registration, which would otherwise count those drivers as lost.
package exitstore

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

// version is that of the files. Raise it if an earlier release would misread them.
const version = 1

const extension = ".json"

// file is the content of a file.
type file struct {
	Version int    `json:"version"`
	Report  []byte `json:"report"` // a clusterpb.DriverReport with its worker's ID
}

// Store has the unacknowledged exits. It writes in the background, so that a hung disk delays no report. A nil
// Store keeps nothing.
type Store struct {
	dir string
	log *slog.Logger

	mu      sync.Mutex
	own     map[string]*clusterpb.DriverReport // by run ID, like earlier
	earlier map[string]*clusterpb.DriverReport // found by Open

	disk    sync.Mutex // taken before mu
	writing sync.WaitGroup
}

// Open reads the exits in a directory, which is created for the first one. It logs and skips unreadable files.
func Open(dir string, log *slog.Logger) *Store {
	s := &Store{dir: dir, log: log, own: map[string]*clusterpb.DriverReport{},
		earlier: map[string]*clusterpb.DriverReport{}}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("stored driver exits not read", "path", dir, "error", err)
	}
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), extension) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if r, err := read(path); err != nil {
			log.Warn("stored driver exits not read", "path", path, "error", err)
		} else {
			s.earlier[r.GetRunId()] = r
		}
	}
	return s
}

func read(path string) (*clusterpb.DriverReport, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var f file
	err = json.Unmarshal(raw, &f)
	if f.Version > version {
		return nil, fmt.Errorf("written by a newer release (version %d, supported: %d)", f.Version, version)
	}
	r := new(clusterpb.DriverReport)
	if err := cmp.Or(err, proto.Unmarshal(f.Report, r)); err != nil {
		return nil, fmt.Errorf("corrupt file: %w", err)
	}
	if r.GetRunId() == "" || r.GetWorkerId() == "" {
		return nil, errors.New("corrupt file: the run ID or the worker ID is missing")
	}
	return r, nil
}

// Earlier returns the unacknowledged exits that Open has found, except those that were stored again since.
func (s *Store) Earlier() []*clusterpb.DriverReport {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.earlier), func(a, b *clusterpb.DriverReport) int {
		return cmp.Compare(a.GetRunId(), b.GetRunId())
	})
}

// Put stores a final report, which must have its worker's ID.
func (s *Store) Put(r *clusterpb.DriverReport) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.own[r.GetRunId()] = r
	delete(s.earlier, r.GetRunId())
	s.writing.Go(func() { s.update(r.GetRunId()) })
}

// Acknowledge removes the exit of a run.
func (s *Store) Acknowledge(runID string) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.own[runID] != nil || s.earlier[runID] != nil {
		delete(s.own, runID)
		delete(s.earlier, runID)
		s.writing.Go(func() { s.update(runID) })
	}
}

// Flush returns when all changes are on the disk. It must not be called concurrently with a change.
func (s *Store) Flush() {
	if s != nil {
		s.writing.Wait()
	}
}

// update writes or removes the file of a run, whichever is right by now. A removal is not synced.
func (s *Store) update(runID string) {
	s.disk.Lock()
	defer s.disk.Unlock()
	s.mu.Lock()
	r := s.own[runID]
	s.mu.Unlock()
	path := filepath.Join(s.dir, url.PathEscape(runID)+extension)
	if r != nil {
		if err := s.write(path, r); err != nil {
			s.log.Warn("driver exit not stored", "run", runID, "error", err)
		}
	} else if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("stored driver exit not removed", "run", runID, "error", err)
	}
}

func (s *Store) write(path string, r *clusterpb.DriverReport) error {
	report, err := proto.Marshal(r)
	if err != nil {
		return err
	}
	raw, _ := json.Marshal(file{Version: version, Report: report}) // no field can fail
	if err := os.Mkdir(s.dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := atomicfile.SyncName(s.dir); err != nil { // also if another worker has just created it
		return err
	}
	return atomicfile.Write(path, raw, 0o600)
}
