package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/rpc/authority"
)

// setAsideSteps are planned only on the cluster's evidence, and never because an interrupted run has planned them.
func (h *host) setAsideSteps() (steps []step) {
	for _, s := range h.services() {
		if s.unusable != "" {
			steps = append(steps, step{name: "set aside " + string(s.role), needed: true,
				title: "Stop " + s.unit + ", and move its identity to " + s.dir + "/" + backup.RejoinPrefix + "TIME",
				run:   func() error { return h.setAside(s) }})
		}
	}
	return steps
}

// setAside makes a service look new, and deletes nothing. The credentials move last, so that the next run finds the
// same evidence after an interruption.
func (h *host) setAside(s *service) error {
	if err := quietly(h.command("systemctl", "disable", "--now", s.unit)); err != nil {
		return err
	}
	names, err := h.identityFiles(s)
	if err != nil {
		return err
	}
	aside, err := os.MkdirTemp(h.path(s.dir), backup.RejoinPrefix+time.Now().UTC().Format("20060102T150405-"))
	if err != nil {
		return err
	}
	for _, name := range append(names, backup.CredentialsDir) {
		err := os.Rename(h.path(s.dir, name), filepath.Join(aside, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return errors.Join(atomicfile.SyncDir(aside), atomicfile.SyncDir(h.path(s.dir)))
}

// identityFiles returns the entries of a data directory that belong to an identity, except for the credentials. A
// worker's other entries stay, because users' logs and tables are among them.
func (h *host) identityFiles(s *service) (names []string, err error) {
	if s.role == authority.Worker {
		if h.copyOf != "" {
			return []string{"exits", workerIDFile}, nil
		}
		return nil, nil
	}
	entries, err := os.ReadDir(h.path(s.dir))
	for _, e := range entries {
		if !backup.StaysInPlace(e.Name()) && e.Name() != backup.CredentialsDir {
			names = append(names, e.Name())
		}
	}
	return names, err
}
