package launch

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

const (
	// maxTemporaryPath is the longest TMPDIR. The path of a Unix socket has at most 107 bytes, of which
	// PySpark's names take 43.
	maxTemporaryPath = 60
	// Lengths of the random part of a root's name, and of the name of a process's directory.
	rootNameLength, temporaryNameLength = 6, 10
	// temporaryKey is the key of the temporaryRoots in the supervisor.
	temporaryKey = "scratch/temporary"
)

// linkParents are the short paths in which links to long temporary directories can be made.
var linkParents = []string{"/tmp", "/dev/shm"}

// Temporary manages the temporary directories of executors and drivers. Spark's processes share the
// lasting directory of their account, see package usertmp. Others have <local dir>/spark-<random>/<hash>,
// which their name determines, so that every agent finds it. A nil Temporary provides none.
type Temporary struct {
	roots     temporaryRoots
	localDirs []string
	parents   []string // localDirs as absolute paths
	full      func(localDir string) bool
	users     userDirs
	log       *slog.Logger
}

// temporaryRoots are stored for later agents: do not rename the fields.
type temporaryRoots struct {
	Dirs  []string // one in each usable local directory
	Links string   // has short links to directories whose paths are too long; "" for none
}

// OpenTemporary returns the directories of an earlier agent, or else makes new ones in localDirs.
func OpenTemporary(c *Config, localDirs []string) (*Temporary, error) {
	t := &Temporary{localDirs: localDirs, full: c.DiskFull, log: c.Logger}
	t.users.load(c.Supervisor)
	for _, dir := range localDirs {
		if abs, err := filepath.Abs(dir); err == nil {
			t.parents = append(t.parents, abs)
		}
	}
	if c.Supervisor.Load(temporaryKey, &t.roots) {
		return t, nil
	}
	var errs []error
	for _, parent := range localDirs {
		if root, err := c.makeTemporaryRoot(parent); err != nil {
			errs = append(errs, err)
		} else {
			t.roots.Dirs = append(t.roots.Dirs, root)
		}
	}
	if len(t.roots.Dirs) == 0 {
		return nil, fmt.Errorf("no local directory can be used, set SPARK_LOCAL_DIRS to writable ones (%s): %w",
			strings.Join(localDirs, ","), errors.Join(errs...))
	}
	if slices.ContainsFunc(t.roots.Dirs, isTooLong) {
		var err error
		for _, parent := range linkParents {
			if t.roots.Links, err = c.makeTemporaryRoot(parent); err == nil {
				break
			}
		}
		if err != nil {
			t.log.Warn("temporary directories are too long for Unix sockets, shorten SPARK_LOCAL_DIRS", "error", err)
		}
	}
	c.Supervisor.Save(temporaryKey, t.roots)
	return t, nil
}

func isTooLong(root string) bool { return len(root)+1+temporaryNameLength > maxTemporaryPath }

// makeTemporaryRoot makes a directory with a short name, which the next worker removes if this one is killed.
func (c *Config) makeTemporaryRoot(parent string) (string, error) {
	parent, err := filepath.Abs(parent)
	if err == nil {
		err = trusted.MkdirAll(parent, 0o755)
	}
	if err != nil {
		return "", err
	}
	root := filepath.Join(parent, scratchPrefix+"-"+strings.ToLower(rand.Text()[:rootNameLength]))
	if err := os.Mkdir(root, 0o700); err != nil {
		return "", err
	}
	if c.WorkRecords != nil {
		if err := c.WorkRecords.AddScratch(root); err != nil {
			c.Logger.Warn("scratch directory not recorded", "dir", root, "error", err)
		}
	}
	return root, nil
}

// Of returns the host's path of the temporary directory that is deleted with a process.
// name is the key of an executor or the run ID of a driver. The directory exists while the process is running.
func (t *Temporary) Of(name string) string {
	if t == nil {
		return ""
	}
	return t.candidates(name)[0]
}

// candidates returns the possible directories of a process, one on each disk. An existing one is first,
// followed by those on disks with space.
func (t *Temporary) candidates(name string) (dirs []string) {
	all := t.paths(name)
	for _, dir := range slices.Concat(inRootsWithSpace(all, t.full), all) {
		if slices.Contains(dirs, dir) {
			continue
		}
		if _, err := os.Lstat(dir); err == nil {
			dirs = slices.Insert(dirs, 0, dir)
		} else {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// paths returns the possible directories of a process without reading a disk.
func (t *Temporary) paths(name string) (dirs []string) {
	if t == nil {
		return nil
	}
	sum := sha256.Sum256([]byte(name))
	base := strings.ToLower(base32.StdEncoding.EncodeToString(sum[:])[:temporaryNameLength])
	for i := range t.roots.Dirs {
		dirs = append(dirs, filepath.Join(t.roots.Dirs[(int(sum[len(sum)-1])+i)%len(t.roots.Dirs)], base))
	}
	return dirs
}

// short returns a path of a process's directory that leaves room for the names of sockets.
func (t *Temporary) short(name string) string {
	dir := t.Of(name)
	if t.roots.Links == "" || !isTooLong(filepath.Dir(dir)) {
		return dir
	}
	return filepath.Join(t.roots.Links, filepath.Base(dir))
}

// renew makes an empty directory for a process, which only the worker can enter. It skips failed disks.
func (t *Temporary) renew(name string) (string, error) {
	var errs []error
	for _, dir := range t.candidates(name) {
		err := makePassable(filepath.Dir(dir))
		if err == nil {
			err = t.remove(name)
		}
		if err == nil {
			err = os.Mkdir(dir, 0o700)
		}
		if err == nil {
			return dir, nil
		}
		errs = append(errs, err)
	}
	return "", fmt.Errorf("create a temporary directory: %w", errors.Join(errs...))
}

// give makes an empty directory for a process that uses it by its short path.
func (t *Temporary) give(name string, runAs *account.Account) error {
	dir, err := t.renew(name)
	if err != nil {
		return err
	}
	if link := t.short(name); link != dir {
		if err := makePassable(t.roots.Links); err != nil {
			return err
		}
		if err := os.Symlink(dir, link); err != nil {
			return err
		}
	}
	return runAs.Give(dir)
}

// makePassable lets all accounts pass through a root, but not list it. It restores a root that the host's
// cleanup of /tmp has deleted.
func makePassable(root string) error {
	if err := trusted.MkdirAll(root, 0o700); err != nil {
		return err
	}
	return os.Chmod(root, 0o711)
}

func (t *Temporary) remove(name string) error {
	if t == nil {
		return nil
	}
	dir := t.Of(name)
	if t.roots.Links != "" {
		_ = os.Remove(filepath.Join(t.roots.Links, filepath.Base(dir))) // most processes have none
	}
	if _, err := os.Lstat(dir); err != nil {
		return nil //nolint:nilerr // it was never made
	}
	if err := trusted.Check(filepath.Dir(dir)); err != nil {
		return err
	}
	return diskspace.RemoveTree(dir)
}

// Close deletes the roots. All processes must have exited.
func (t *Temporary) Close() {
	if t == nil {
		return
	}
	for _, root := range append(slices.Clone(t.roots.Dirs), t.roots.Links) {
		if err := diskspace.RemoveTree(root); err != nil {
			t.log.Warn("local directory not removed", "dir", root, "error", err)
		}
	}
}
