package workdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/lib/trusted"
)

// ErrUnusable is returned for a work directory that cannot be made or written to.
var ErrUnusable = errors.New("work directory cannot be used")

// Prepare makes the work directory if it is missing, and checks that it is writable and that no
// other account has planted it or its records.
func Prepare(dir string) error {
	if !filepath.IsAbs(dir) {
		return fmt.Errorf("%w: %q is not an absolute path", ErrUnusable, dir)
	}
	create := trusted.MkdirAllDurable
	if _, err := os.Stat(dir); err == nil { // a later agent must not wait for a sync, and Open syncs the name
		create = trusted.MkdirAll
	}
	if err := create(dir, 0o755); err != nil {
		return fmt.Errorf("%w: %w; choose another with -d or SPARK_WORKER_DIR", ErrUnusable, err)
	}
	if err := trusted.Check(filepath.Join(dir, recordsDir)); err != nil {
		return fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	probe, err := os.CreateTemp(dir, ".writable-*")
	if err != nil {
		return fmt.Errorf("%w: it is not writable: %w; choose another with -d or SPARK_WORKER_DIR", ErrUnusable, err)
	}
	probe.Close()
	return os.Remove(probe.Name())
}

// ValidName reports whether an id, which may come from the network, can name a directory inside the
// work directory.
func ValidName(id string) bool {
	return id != "" && id != "." && id != ".." && !strings.ContainsAny(id, "/\x00")
}
