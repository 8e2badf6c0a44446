package workerdata

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

// userNumberFile is in the data directory, and has one decimal number.
const userNumberFile = "highest-user-number"

// userNumbers has the highest number of a managed user whose work was launched here. Files with that
// UID outlast the masters' state, so the worker reports it to every leader.
type userNumbers struct {
	mu      sync.Mutex
	path    string // empty without a data directory
	highest uint32
	saving  sync.Mutex // not mu, so that a hung disk does not block the session
}

func (n *userNumbers) load(dataDir string) error {
	if dataDir == "" {
		return nil
	}
	n.path = filepath.Join(dataDir, userNumberFile)
	text, err := os.ReadFile(n.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		_, err = fmt.Sscan(string(text), &n.highest)
	}
	return err
}

func (n *userNumbers) get() uint32 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.highest
}

// raise records a number, and reports whether it has to be saved.
func (n *userNumbers) raise(number uint32) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	raised := number > n.highest
	n.highest = max(n.highest, number)
	return raised && n.path != ""
}

func (n *userNumbers) save() error {
	n.saving.Lock()
	defer n.saving.Unlock()
	return atomicfile.Write(n.path, fmt.Appendln(nil, n.get()), 0o600)
}

// RecordUserNumber is called for each launch; number is 0 if the owner is not a managed user.
func (d *Dir) RecordUserNumber(number uint32) {
	if !d.userNumbers.raise(number) {
		return
	}
	d.deps.Go(func(context.Context) {
		if err := d.userNumbers.save(); err != nil {
			d.deps.Log.Warn("highest user number not saved", "error", err)
		}
	})
}

// HighestUserNumber returns the highest number that RecordUserNumber has had, also in earlier processes.
func (d *Dir) HighestUserNumber() uint32 { return d.userNumbers.get() }
