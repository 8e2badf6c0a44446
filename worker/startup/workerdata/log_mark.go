package workerdata

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// logMarkFile is in the data directory.
	logMarkFile    = "log-mark.json"
	logMarkVersion = 1
)

// logMark has the last log entry that a leader has shown this worker. A later leader that lacks the entry
// learns that the masters were reverted.
type logMark struct {
	path string // empty without a data directory
	last atomic.Pointer[clusterpb.LogMark]

	saving sync.Mutex
	saved  *clusterpb.LogMark
}

// storedLogMark is the content of logMarkFile.
type storedLogMark struct {
	Version  int    `json:"version"`
	Cluster  string `json:"cluster"`
	Index    uint64 `json:"index"`
	Checksum uint32 `json:"checksum"`
	TimeMS   int64  `json:"timeMs"`
}

func (m *logMark) load(dataDir string) error {
	if dataDir == "" {
		return nil
	}
	m.path = filepath.Join(dataDir, logMarkFile)
	text, err := os.ReadFile(m.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var s storedLogMark
	err = json.Unmarshal(text, &s)
	if s.Version > logMarkVersion {
		return fmt.Errorf("file version %d was written by a newer release", s.Version)
	} else if err != nil {
		return err
	}
	m.saved = &clusterpb.LogMark{ClusterId: s.Cluster, Index: s.Index, Checksum: s.Checksum, TimeMs: s.TimeMS}
	m.last.Store(m.saved)
	return nil
}

func (m *logMark) save() error {
	m.saving.Lock()
	defer m.saving.Unlock()
	mark := m.last.Load()
	if mark == m.saved {
		return nil
	}
	text, err := json.Marshal(storedLogMark{Version: logMarkVersion, Cluster: mark.GetClusterId(),
		Index: mark.GetIndex(), Checksum: mark.GetChecksum(), TimeMS: mark.GetTimeMs()})
	if err == nil {
		err = atomicfile.Write(m.path, text, 0o600)
	}
	if err == nil {
		m.saved = mark
	}
	return err
}

// SaveLogMark is called when a session ends, and for each driver, in case the worker fails with the masters. It
// does not wait for the disk.
func (d *Dir) SaveLogMark() {
	if d.logMark.path == "" {
		return
	}
	d.deps.Go(func(context.Context) {
		if err := d.logMark.save(); err != nil {
			d.deps.Log.Warn("log mark not saved", "error", err)
		}
	})
}

// LogMark returns the last log entry that a leader has shown this worker, or nil.
func (d *Dir) LogMark() *clusterpb.LogMark { return d.logMark.last.Load() }

// SetLogMark replaces LogMark, without saving it.
func (d *Dir) SetLogMark(mark *clusterpb.LogMark) { d.logMark.last.Store(mark) }
