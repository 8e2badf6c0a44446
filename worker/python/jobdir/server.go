package jobdir

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// The directory of a Spark Connect server has its user's own files, and unrelated jobs run in it at the same time. So
// it has no version. Each job adds its uploads for as long as it runs, and replaces nothing.

const (
	// runsDir has a directory for each running job, with its useLock and its uploadsFile.
	runsDir = "runs"
	// uploadsFile has the uploads of a run.
	uploadsFile = "uploads.json"
)

// UseOwnDirectory is the remedy for a conflict in a server's directory.
const UseOwnDirectory = "use another file name, or give the job its own directory with --job-dir"

// uploads has the content of each entry, by its path.
type uploads map[string]content

// IsOfServer reports whether the directory is that of a Spark Connect server.
func (d Dir) IsOfServer() bool { return d.Run != "" }

func runFile(run, name string) string { return filepath.Join(runsDir, run, name) }

// join is Enter for a server's directory. The caller holds installLock.
func (d Dir) join(ctx context.Context, s Source) (Entered, error) {
	if err := os.RemoveAll(d.state(runFile(d.Run, ""))); err != nil { // a preparation can be repeated
		return Entered{}, err
	}
	m, inUse, err := d.removeUnused()
	if err == nil && d.HasHome {
		err = os.MkdirAll(Home(d.Path), 0o700)
	}
	if err != nil {
		return Entered{}, err
	}
	in := installation{Dir: d, ctx: ctx, manifest: m, source: s}
	own := uploads{}
	for _, name := range slices.Sorted(s.Names()) {
		err := in.planUpload(name, inUse)
		switch {
		case err == nil:
			own[name] = s.uploadOf(name)
		case name == s.script:
			in.result.LacksScript = true
		default:
			return Entered{}, err
		}
	}
	if err := in.apply(); err != nil {
		return Entered{}, err
	}
	record, err := json.Marshal(own)
	if err := errors.Join(err, os.MkdirAll(d.state(runFile(d.Run, "")), 0o700)); err != nil {
		return Entered{}, err
	}
	if err := os.WriteFile(d.Marker(s), record, 0o600); err != nil {
		return Entered{}, err
	}
	in.result.Lock, err = d.Hold()
	return in.result, err
}

// uploadOf returns the content of an entry. That of an unpacked archive covers all its files, so that two archives
// are never merged.
func (s Source) uploadOf(name string) content {
	own := s.files[name].content
	isTop := !strings.Contains(strings.TrimPrefix(name, homeDir+"/"), "/")
	if own != directory || name == homeDir || !isTop {
		return own
	}
	below := Source{files: maps.Clone(s.files)}
	maps.DeleteFunc(below.files, func(other string, _ sourceFile) bool { return !strings.HasPrefix(other, name+"/") })
	return content(below.version())
}

// planUpload decides what happens to one name, or returns why the directory cannot have it.
func (in *installation) planUpload(name string, inUse uploads) error {
	wanted := in.source.files[name].content
	if other, isUsed := inUse[name]; isUsed && other != in.source.uploadOf(name) {
		return fmt.Errorf("%w, and uses another version of %s", ErrInUse, name)
	}
	found, err := contentOf(in.file(name))
	isChangedByJob := in.Files[name].Content == wanted && name != in.source.script
	isArchive := wanted == directory && in.source.uploadOf(name) != directory
	isStoredDir := isArchive && in.Files[name].Content != directory
	switch {
	case errors.Is(err, fs.ErrNotExist):
		in.toWrite = append(in.toWrite, name)
	case err != nil:
		return err
	case found == wanted && !isStoredDir:
	case isChangedByJob:
		in.result.Diverged = append(in.result.Diverged, name)
	default:
		return fmt.Errorf("%s differs from the stored file of that name: remove that with clusterctl storage "+
			"remove, %s", name, UseOwnDirectory)
	}
	return nil
}

// Leave removes the uploads that no running job uses from a server's directory. The job must have released its lock.
// If another job is entering or leaving, that or a later one removes them.
func (d Dir) Leave() error {
	installing, err := d.lock(installLock, syscall.LOCK_EX, ErrInstalling)
	if errors.Is(err, ErrInstalling) || errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer Release(installing)
	_, _, err = d.removeUnused()
	return err
}

// removeUnused removes the unchanged uploads of completed jobs. It returns the manifest and the uploads in use.
func (d Dir) removeUnused() (*manifest, uploads, error) {
	running, err := d.runningJobs()
	if err != nil {
		return nil, nil, err
	}
	inUse := uploads{}
	for _, run := range running {
		record, err := os.ReadFile(d.state(runFile(run, uploadsFile)))
		if err := errors.Join(err, json.Unmarshal(record, &inUse)); err != nil {
			return nil, nil, err
		}
	}
	m, err := d.readManifest()
	if err != nil {
		return nil, nil, err
	}
	for _, name := range d.removable(m) {
		if inUse[name] == "" {
			err = errors.Join(err, d.remove(name))
		}
	}
	before := len(m.Files)
	maps.DeleteFunc(m.Files, func(name string, entry installed) bool {
		found, _ := entry.conditionAt(d.file(name))
		return found == missing
	})
	if len(m.Files) < before {
		err = errors.Join(err, d.writeManifest(m))
	}
	return m, inUse, err
}

// runningJobs returns the runs that hold their locks, and forgets the others. The caller holds installLock.
func (d Dir) runningJobs() (running []string, err error) {
	runs, err := os.ReadDir(d.state(runsDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, run := range runs {
		lock, busy := d.lock(runFile(run.Name(), useLock), syscall.LOCK_EX, ErrInUse)
		Release(lock)
		switch {
		case errors.Is(busy, ErrInUse):
			running = append(running, run.Name())
		case busy != nil:
			return nil, busy
		default:
			err = errors.Join(err, os.RemoveAll(d.state(runFile(run.Name(), ""))))
		}
	}
	return running, err
}
