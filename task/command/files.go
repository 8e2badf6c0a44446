package command

import (
	"archive/tar"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/task/executor"
)

// fetch writes the files that the driver offers to a task into its directory, and returns their
// size.
func fetch(a *executor.Attempt, c *Command, dir string) (int64, error) {
	var size int64
	if c.Shared {
		from, n, err := shared.get(a)
		if err == nil {
			err = linkTree(from, dir)
		}
		if err != nil {
			return 0, fmt.Errorf("get the uploaded files on %s: %w", a.Host, err)
		}
		size = n
	}
	if c.Own {
		n, err := fetchArchive(a, OwnFiles, dir)
		if err != nil {
			return 0, fmt.Errorf("get the task's files on %s: %w", a.Host, err)
		}
		size += n
	}
	return size, nil
}

func fetchArchive(a *executor.Attempt, name, dir string) (int64, error) {
	r, err := a.Open(name)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	return Unpack(r, dir, true)
}

// sharedFiles are those that all tasks of this executor get. They are fetched once.
type sharedFiles struct {
	mu  sync.Mutex
	dir string // "" before that
}

var shared sharedFiles

// get returns their directory, and their size if they were fetched for this task.
func (s *sharedFiles) get(a *executor.Attempt) (dir string, size int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dir != "" {
		return s.dir, 0, nil
	}
	if dir, err = makeDirectory(a, "shared-"); err != nil {
		return "", 0, err
	}
	if size, err = fetchArchive(a, SharedFiles, dir); err == nil {
		err = writeProtect(dir)
	}
	if err != nil {
		_ = os.RemoveAll(dir) // the next task tries again
		return "", 0, err
	}
	s.dir = dir
	return dir, size, nil
}

// writeProtect makes files read-only: they are the same for all tasks.
func writeProtect(dir string) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		return os.Chmod(path, info.Mode().Perm()&^0o222)
	})
}

// linkTree makes the directories and links of a tree again, with hard links to its files.
func linkTree(from, to string) error {
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == from {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		target := filepath.Join(to, rel)
		switch {
		case d.IsDir():
			return os.Mkdir(target, 0o755)
		case d.Type()&fs.ModeSymlink != 0:
			leads, err := os.Readlink(path)
			if err != nil {
				return err
			}
			return os.Symlink(leads, target)
		}
		return os.Link(path, target)
	})
}

// collect sends the files that match the patterns to the driver.
func collect(a *executor.Attempt, patterns []string, dir string) error {
	seen := map[string]bool{}
	for _, pattern := range patterns {
		found, err := Glob(dir, pattern)
		if err != nil {
			return err
		}
		for _, name := range found {
			if name = filepath.Clean(name); !filepath.IsLocal(name) {
				return fmt.Errorf("--collect %s: give a path in the task's own directory", pattern)
			}
			if _, err := os.Stat(filepath.Join(dir, name)); err == nil { // not a link that leads nowhere
				seen[name] = true
			}
		}
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(seen)), func(name string) bool {
		for name != "." {
			if name = filepath.Dir(name); seen[name] {
				return true // it is sent with its directory
			}
		}
		return false
	})
	if len(names) == 0 {
		return nil
	}
	w, err := a.Create(Results)
	if err != nil {
		return fmt.Errorf("send files to the driver: %w", err)
	}
	t := tar.NewWriter(w)
	for _, name := range names {
		if err == nil {
			err = packTree(t, filepath.Join(dir, name), name, false)
		}
	}
	if err == nil {
		err = t.Close()
	}
	if err != nil {
		closeWithError(w, err)
	} else {
		err = w.Close()
	}
	if err != nil {
		return fmt.Errorf("send files to the driver: %w", err)
	}
	return nil
}
