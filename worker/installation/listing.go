package installation

import (
	"maps"
	"os"
	"path/filepath"
)

// listing describes files of a directory well enough to notice that one was replaced.
type listing struct {
	dir   string
	files map[string]stamp // by relative path
}

type stamp struct {
	size, modified int64
	mode           os.FileMode
}

// list follows symbolic links, and leaves out missing and empty files.
func list(dir string, names []string) listing {
	l := listing{dir: dir, files: make(map[string]stamp, len(names))}
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.Size() > 0 {
			l.files[name] = stamp{size: info.Size(), modified: info.ModTime().UnixNano(), mode: info.Mode()}
		}
	}
	return l
}

func (l listing) equal(other listing) bool {
	return l.dir == other.dir && maps.Equal(l.files, other.files)
}

func (l listing) has(name string) bool { return l.files[name].size > 0 }
