//go:build unix

package atomicfile

import (
	"errors"
	"os"
)

func createTemporary(dir string) (*os.File, error) { return os.CreateTemp(dir, temporaryPrefix+"*") }

func replace(from, to string) error { return os.Rename(from, to) }

// SyncDir makes the names in a directory durable.
func SyncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
