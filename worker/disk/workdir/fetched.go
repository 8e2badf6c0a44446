package workdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// fetchedRecord identifies a file as it was fetched, neither written nor changed by a program.
type fetchedRecord struct {
	Name     string    `json:"name"`
	Inode    uint64    `json:"inode"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified"`
}

// RecordFetched records a file that the worker has fetched into <work>/<name>. Other paths are
// ignored. The first record is kept until Strip deletes the file: when a driver is restarted, its
// program may have changed it.
func (r *Records) RecordFetched(name, path string) error {
	if filepath.Dir(path) != filepath.Join(r.work, name) {
		return nil
	}
	if _, ours := r.ownership(name); !ours {
		return nil
	}
	record := r.path("dirs", name, "fetched")
	if _, err := os.Stat(record); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	file, err := describeFile(path)
	if err != nil {
		return fmt.Errorf("record fetched file %s: %w", path, err)
	}
	raw, err := json.Marshal(file)
	if err == nil {
		err = os.WriteFile(record, raw, 0o644)
	}
	if err != nil {
		return fmt.Errorf("record fetched file %s: %w", path, err)
	}
	return nil
}

// Fetched returns the paths of fetched files in a directory that have not been changed since.
func (r *Records) Fetched(e Entry) []string {
	raw, err := os.ReadFile(r.path("dirs", e.Name, "fetched"))
	var recorded fetchedRecord
	if err != nil || json.Unmarshal(raw, &recorded) != nil {
		return nil
	}
	path := filepath.Join(e.Dir, filepath.Base(recorded.Name))
	found, err := describeFile(path)
	if err != nil || found.Inode != recorded.Inode || found.Size != recorded.Size ||
		!found.Modified.Equal(recorded.Modified) {
		return nil
	}
	return []string{path}
}

func describeFile(path string) (fetchedRecord, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return fetchedRecord{}, err
	}
	if !info.Mode().IsRegular() {
		return fetchedRecord{}, fmt.Errorf("%s is not a regular file", path)
	}
	return fetchedRecord{Name: info.Name(), Inode: info.Sys().(*syscall.Stat_t).Ino, Size: info.Size(),
		Modified: info.ModTime()}, nil
}
