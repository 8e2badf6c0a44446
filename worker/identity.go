package worker

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/util/atomicfile"
	"github.com/firesteel/firesteel/internal/util/datadir"
)

// lockDataDir makes the data directory, if one is configured, and keeps other processes from using
// it.
func (w *Worker) lockDataDir() error {
	if w.cfg.DataDir == "" {
		return nil
	}
	if lock := w.cfg.Supervisor.TakeFile(dataDirKey); lock != nil {
		w.dataDir = lock
		return nil
	}
	if err := os.MkdirAll(w.cfg.DataDir, 0o755); err != nil {
		return fmt.Errorf("create the worker's data directory: %w", err)
	}
	w.acceptAccountDirs(w.cfg.DataDir)
	lock, err := datadir.Lock(w.cfg.DataDir)
	if err != nil {
		return err
	}
	w.dataDir = lock
	return w.cfg.Supervisor.Hold(dataDirKey, lock)
}

// chooseID returns the worker's id: the configured one, or the one in its data directory, or a new
// one by Spark's pattern (spark.worker.idPattern), which is then saved there.
func (w *Worker) chooseID() (string, error) {
	if w.inherited.ID != "" {
		return w.inherited.ID, nil
	}
	if w.cfg.DataDir == "" && w.cfg.ID != "" {
		return checkID(w.cfg.ID)
	}
	path := filepath.Join(w.cfg.DataDir, "worker-id")
	if w.cfg.DataDir != "" {
		kept, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", fmt.Errorf("read the worker's id: %w", err)
		}
		if id := strings.TrimSpace(string(kept)); id != "" {
			if w.cfg.ID != "" && w.cfg.ID != id {
				return "", fmt.Errorf("data directory %s belongs to worker %s, not to %s: use the right --id or "+
					"another --data-dir", w.cfg.DataDir, id, w.cfg.ID)
			}
			return checkID(id)
		}
	}
	id, err := config.FormatID(w.cfg.Spark.IDPattern, time.Now().Format("20060102150405"), w.cfg.Spark.Host, w.port)
	if err != nil {
		return "", err
	}
	if id, err = checkID(cmp.Or(w.cfg.ID, id)); err != nil || w.cfg.DataDir == "" {
		return id, err
	}
	if err := atomicfile.Write(path, []byte(id+"\n"), 0o644); err != nil {
		return "", fmt.Errorf("save the worker's id: %w", err)
	}
	_ = atomicfile.SyncDir(filepath.Join(w.cfg.DataDir, "..")) // the directory may be new; its parent may be unreadable
	return id, nil
}

var errID = errors.New("invalid worker id: use letters, digits, dots, dashes and colons, at most 200 of them")

func checkID(id string) (string, error) {
	bad := func(r rune) bool { return r <= ' ' || r == '/' || r == 0x7f }
	if id == "" || len(id) > 200 || strings.ContainsFunc(id, bad) {
		return "", fmt.Errorf("%q: %w", id, errID)
	}
	return id, nil
}
