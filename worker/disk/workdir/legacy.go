package workdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// legacyDir is where the first release kept what is now in "workers", under other file names.
const legacyDir = "lives"

// adoptLegacy converts the records of dead workers of the first release, so that their processes
// and scratch directories are cleaned up.
func (r *Records) adoptLegacy() error {
	entries, _ := os.ReadDir(r.path(legacyDir)) // usually there is none
	var errs []error
	for _, e := range entries {
		dir := r.path(legacyDir, e.Name())
		lock, err := lockFile(filepath.Join(dir, "lock"), unix.LOCK_EX|unix.LOCK_NB)
		if err != nil {
			continue // it is alive, or another worker has converted it
		}
		for old, name := range map[string]string{"about": "origin", "children": "processes"} {
			if err := os.Rename(filepath.Join(dir, old), filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
		errs = append(errs, os.Rename(dir, r.incarnationDir(e.Name())), lock.Close())
	}
	return errors.Join(errs...)
}

// isLegacy reports whether an incarnation is a worker of the first release that was not known to be
// dead when this one started.
func (r *Records) isLegacy(incarnation string) bool {
	_, err := os.Stat(r.path(legacyDir, incarnation))
	return err == nil
}
