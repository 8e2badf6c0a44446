package workdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"time"
)

// Lock returns the open file that keeps this incarnation alive. A supervisor holds a copy of it.
func (r *Records) Lock() *os.File { return r.lock }

// Resume continues the records of an earlier agent of the same worker, with a copy of its Lock.
func Resume(work, incarnation string, lock *os.File, log *slog.Logger) (*Records, error) {
	r := &Records{work: work, incarnation: incarnation, log: cmp.Or(log, slog.Default()), lock: lock,
		uses: map[string]time.Time{}}
	dirs, err := os.ReadDir(r.path("dirs"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // the work directory may have been emptied
		return nil, fmt.Errorf("read the records in work directory %s: %w", work, err)
	}
	for _, dir := range dirs {
		raw, err := os.ReadFile(r.path("dirs", dir.Name(), incarnation))
		if err != nil {
			continue // this worker has not used it
		}
		// A file without a valid time means that the directory is in use.
		r.uses[dir.Name()], _ = time.Parse(time.RFC3339Nano, strings.TrimSpace(string(raw)))
	}
	return r, nil
}
