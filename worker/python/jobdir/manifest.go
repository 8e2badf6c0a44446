package jobdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

const (
	manifestFormat   = 1
	maxManifestBytes = 64 << 20
)

// manifest records what has been installed in a directory.
type manifest struct {
	Format int `json:"format"`
	// Modified is an hour before the last installation, in Unix seconds, and always increases. Workers of
	// 0.8.0 give their files that time. They drop the keys that they do not know.
	Modified int64 `json:"modified"`
	// AsOf is the latest fileattrs.Record.AsOf that has been installed.
	AsOf int64 `json:"asOf,omitempty"`
	// Root has the time of the directory itself.
	Root installed `json:"root,omitzero"`
	// Files includes the files that jobs have changed or deleted since.
	Files map[string]installed `json:"files"`
	// Pending has the changes of an installation in progress. The zero value stands for a removal.
	Pending map[string]installed `json:"pending,omitempty"`
}

// installed is an entry as it was installed.
type installed struct {
	Content content `json:"content"`
	// Modified and Nanos are its modification time: Unix seconds, and their fraction.
	Modified int64 `json:"modified"`
	Nanos    int   `json:"nanos,omitempty"`
	// Origin is its modification time on the user's host; zero if that is unknown.
	Origin     time.Time   `json:"origin,omitzero"`
	Executable bool        `json:"executable,omitempty"`
	Mode       fs.FileMode `json:"mode,omitempty"`
	// Pruned is set if Dir.Suspend has removed it, rather than a job.
	Pruned bool `json:"pruned,omitempty"`
}

func (i installed) time() time.Time { return time.Unix(i.Modified, int64(i.Nanos)) }

func (i installed) at(t time.Time) installed {
	i.Modified, i.Nanos = t.Unix(), t.Nanosecond()
	return i
}

// hasTime reports whether a file with a modification time has not been written since. A file system may
// cut the fraction off, and a worker of 0.8.0 drops it from the manifest, together with the mode.
func (i installed) hasTime(t time.Time) bool {
	hasFraction := i.Mode != 0
	return t.Unix() == i.Modified && (!hasFraction || t.Nanosecond() <= i.Nanos)
}

// condition is what has become of an installed entry.
type condition int

const (
	missing condition = iota
	intact
	written
)

// isCode reports whether a path is that of a Python module, or of a package's metadata.
func isCode(path string) bool {
	return strings.HasSuffix(path, ".py") || strings.HasSuffix(path, ".so") || strings.Contains(path, ".dist-info/")
}

// conditionAt compares the content, because a rename preserves the time. For data it also compares
// the time, because a job can write the same content again.
func (i installed) conditionAt(path string) (condition, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return missing, nil
	case err != nil:
		return written, err
	case info.Mode().IsRegular() && !isCode(path) && !i.hasTime(info.ModTime()):
		return written, nil
	}
	if found, err := contentOf(path); err == nil && found == i.Content {
		return intact, nil
	}
	return written, nil
}

// readManifest returns the manifest, with those changes of an interrupted installation that took place.
func (d Dir) readManifest() (*manifest, error) {
	m := &manifest{Format: manifestFormat, Files: map[string]installed{}}
	f, err := os.OpenFile(d.state(manifestFile), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	err = json.NewDecoder(io.LimitReader(f, maxManifestBytes)).Decode(m)
	if m.Format > manifestFormat {
		return nil, fmt.Errorf("%s was written by a newer version: upgrade this worker", f.Name())
	}
	if err != nil || m.Files == nil {
		return nil, errors.Join(fmt.Errorf("corrupt manifest %s: remove it, or use another --job-dir", f.Name()), err)
	}
	for name, change := range m.Pending {
		switch found, err := change.conditionAt(d.file(name)); {
		case err != nil:
			return nil, err
		case found == intact:
			m.Files[name] = change
		case found == missing:
			delete(m.Files, name)
		}
	}
	m.Pending = nil
	return m, nil
}

func (d Dir) writeManifest(m *manifest) error {
	encoded, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return atomicfile.Write(d.state(manifestFile), encoded, 0o600)
}
