package jobdir

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"syscall"
)

// A worker of 0.10.0 installs the uploads of a job in the notebook directory for as long as the job runs. This file
// removes them after a job that has outlived that worker's reload. Delete it when rpc.OldestProtocol rises.

const (
	// runsDir has a directory for each running job, with its useLock and its uploadsFile.
	runsDir = "runs"
	// uploadsFile has the uploads of a run.
	uploadsFile = "uploads.json"
)

// uploads has the content of each entry, by its path.
type uploads map[string]content

// HasFormerUploads reports whether a worker of 0.10.0 has started the job in the notebook directory.
func (d Dir) HasFormerUploads() bool { return d.Run != "" }

func runFile(run, name string) string { return filepath.Join(runsDir, run, name) }

// Leave removes the uploads that no running job uses from the directory. The job must have released its lock.
// If another job is entering or leaving, that or a later one removes them.
func (d Dir) Leave() error {
	installing, err := d.lock(installLock, syscall.LOCK_EX, ErrInstalling)
	if errors.Is(err, ErrInstalling) || errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer Release(installing)
	return d.removeUnused()
}

// removeUnused removes the unchanged uploads of completed jobs.
func (d Dir) removeUnused() error {
	running, err := d.runningJobs()
	if err != nil {
		return err
	}
	inUse := uploads{}
	for _, run := range running {
		record, err := os.ReadFile(d.state(runFile(run, uploadsFile)))
		if err := errors.Join(err, json.Unmarshal(record, &inUse)); err != nil {
			return err
		}
	}
	m, err := d.readManifest()
	if err != nil {
		return err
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
	return err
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
