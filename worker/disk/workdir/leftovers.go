package workdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Leftover is what a killed worker process has left. Until Forget or Release no other process gets
// it.
type Leftover struct {
	Incarnation    string
	WorkerID       string // its worker id
	PID            int
	ProcessRecords string // for reaper.Sweep
	// SameMachine is set if its processes would be running here: same boot and same pid namespace.
	SameMachine bool
	// Scratch lists the directories elsewhere that it has made.
	Scratch []string

	records  *Records
	lock     *os.File
	lastSeen time.Time // alive
}

// Leftovers returns what dead worker processes of this work directory have left. Call Forget or
// Release for each.
func (r *Records) Leftovers() ([]*Leftover, error) {
	entries, err := os.ReadDir(r.path("workers"))
	if err != nil {
		return nil, fmt.Errorf("search for dead workers: %w", err)
	}
	place, err := currentOrigin()
	if err != nil {
		return nil, err
	}
	var all []*Leftover
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			r.removeIncomplete(e)
			continue
		}
		lock, dead := r.isDead(e.Name())
		if !dead {
			continue
		}
		d := &Leftover{Incarnation: e.Name(), ProcessRecords: filepath.Join(r.incarnationDir(e.Name()), "processes"),
			records: r, lock: lock}
		if sameBoot := d.load(place); !sameBoot && time.Since(d.lastSeen) < silenceLimit {
			d.Release() // it may run on another machine, whose locks are not visible here
			continue
		}
		all = append(all, d)
	}
	return all, nil
}

// silenceLimit is how long a process of another machine, or of an earlier boot, must not have
// called Touch to count as dead: a shared file system may not show the locks of other machines.
// Workers call Touch every minute.
const silenceLimit = 10 * time.Minute

// removeIncomplete removes the records of a process that was killed while it created them.
func (r *Records) removeIncomplete(e os.DirEntry) {
	const long = time.Hour
	if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > long {
		_ = os.RemoveAll(r.incarnationDir(e.Name())) // an error is retried next time
	}
}

// load reads the records. It reports whether the process ran in the current boot of this machine.
func (d *Leftover) load(place origin) (sameBoot bool) {
	home := d.records.incarnationDir(d.Incarnation)
	var a origin
	if raw, err := os.ReadFile(filepath.Join(home, "origin")); err == nil && json.Unmarshal(raw, &a) == nil {
		d.WorkerID, d.PID, d.lastSeen = a.WorkerID, a.PID, a.Started
		d.SameMachine = a.Boot == place.Boot && a.PIDNamespace == place.PIDNamespace
	}
	if raw, err := os.ReadFile(filepath.Join(home, "scratch")); err == nil {
		for line := range strings.Lines(string(raw)) {
			if dir, whole := strings.CutSuffix(line, "\n"); whole && filepath.IsAbs(dir) {
				d.Scratch = append(d.Scratch, dir)
			}
		}
	}
	if info, err := os.Stat(filepath.Join(home, "lock")); err == nil && info.ModTime().After(d.lastSeen) {
		d.lastSeen = info.ModTime()
	}
	return a.Boot == place.Boot
}

// Forget deletes the records after everything else has been cleaned up. The process's uses end when
// it was last alive.
func (d *Leftover) Forget() error {
	defer d.Release()
	names, err := os.ReadDir(d.records.path("dirs"))
	if err != nil {
		return fmt.Errorf("forget worker process %s: %w", d.Incarnation, err)
	}
	var errs []error
	for _, e := range names {
		use := d.records.path("dirs", e.Name(), d.Incarnation)
		if raw, err := os.ReadFile(use); err == nil && len(raw) == 0 {
			errs = append(errs, writeRelease(use, d.lastSeen))
		}
	}
	return errors.Join(append(errs, os.RemoveAll(d.records.incarnationDir(d.Incarnation)))...)
}

// Release leaves the leftovers to the next caller of Leftovers.
func (d *Leftover) Release() {
	if d.lock != nil {
		d.lock.Close()
		d.lock = nil
	}
}
