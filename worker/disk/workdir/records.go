package workdir

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/trusted"
)

// recordsDir contains the records, below a work directory.
const recordsDir = ".firesteel"

// Programs returns the directory for programs that drivers supply, below a work directory.
func Programs(work string) string { return filepath.Join(work, recordsDir, "programs") }

// Exits returns the directory for unreported exits of workers without a data directory, below a work directory.
func Exits(work string) string { return filepath.Join(work, recordsDir, "exits") }

// Records are the records of a work directory, as one worker process uses them. The methods may be
// called from any goroutine.
type Records struct {
	work, incarnation string
	log               *slog.Logger
	lock              *os.File

	mu   sync.Mutex
	uses map[string]time.Time // when this process released a directory, zero while it uses it; by name
}

// origin is where a worker process runs. Pids and locks are comparable only within the same origin.
type origin struct {
	Boot         string    `json:"boot"`         // /proc/sys/kernel/random/boot_id
	PIDNamespace string    `json:"pidNamespace"` // /proc/self/ns/pid
	PID          int       `json:"pid"`
	WorkerID     string    `json:"worker"`
	Started      time.Time `json:"started"`
}

// Open starts the records of this process in an existing work directory. worker is its id, for
// people who read the files.
func Open(work, worker string, log *slog.Logger) (*Records, error) {
	r := &Records{work: work, incarnation: rand.Text(), log: cmp.Or(log, slog.Default()), uses: map[string]time.Time{}}
	for _, d := range []string{r.path("workers"), r.path("dirs"), r.path("trash")} {
		if err := trusted.MkdirAll(d, 0o755); err != nil {
			return nil, fmt.Errorf("prepare records in the work directory: %w", err)
		}
	}
	if err := cmp.Or(atomicfile.SyncName(work), atomicfile.SyncName(r.path())); err != nil { // they hold Exits
		return nil, fmt.Errorf("prepare records in the work directory: %w", err)
	}
	if err := r.adoptLegacy(); err != nil {
		r.log.Warn("records of an older worker not converted", "dir", work, "error", err)
	}
	if err := r.create(worker); err != nil {
		return nil, fmt.Errorf("create records in work directory %s: %w", work, err)
	}
	return r, nil
}

// create makes the directory of this incarnation. It gets its final name after it is locked, so
// that it is not taken for that of a dead process.
func (r *Records) create(worker string) (err error) {
	tmp, err := os.MkdirTemp(r.path("workers"), ".new-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tmp))
		}
	}()
	a, err := currentOrigin()
	if err != nil {
		return err
	}
	a.WorkerID = worker
	raw, err := json.Marshal(a)
	if err != nil {
		return err
	}
	if err := errors.Join(os.WriteFile(filepath.Join(tmp, "origin"), raw, 0o644),
		os.Mkdir(filepath.Join(tmp, "processes"), 0o700)); err != nil {
		return err
	}
	if r.lock, err = lockFile(filepath.Join(tmp, "lock"), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return err
	}
	if err = os.Rename(tmp, r.incarnationDir(r.incarnation)); err != nil {
		r.lock.Close()
	}
	return err
}

func currentOrigin() (origin, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return origin{}, err
	}
	ns, err := os.Readlink("/proc/self/ns/pid")
	if err != nil {
		return origin{}, err
	}
	return origin{Boot: string(boot), PIDNamespace: ns, PID: os.Getpid(), Started: time.Now()}, nil
}

func (r *Records) path(elem ...string) string {
	return filepath.Join(append([]string{r.work, recordsDir}, elem...)...)
}

func (r *Records) incarnationDir(incarnation string) string { return r.path("workers", incarnation) }

// Incarnation returns the unique id of this process.
func (r *Records) Incarnation() string { return r.incarnation }

// ProcessRecords returns the directory for reaper.Config.Records.
func (r *Records) ProcessRecords() string {
	return filepath.Join(r.incarnationDir(r.incarnation), "processes")
}

// AddScratch records a directory elsewhere that only this process uses. It is removed if the
// process is killed.
func (r *Records) AddScratch(dir string) error {
	f, err := os.OpenFile(filepath.Join(r.incarnationDir(r.incarnation), "scratch"),
		os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("record scratch directory %s: %w", dir, err)
	}
	_, err = f.WriteString(dir + "\n")
	return errors.Join(err, f.Close())
}

// Touch notes that this process is alive. If it is killed, the last call counts as the end of its
// uses. It also keeps Spark's own Worker from deleting the records as an old application, if both
// share the work directory.
func (r *Records) Touch(now time.Time) error {
	return os.Chtimes(filepath.Join(r.incarnationDir(r.incarnation), "lock"), now, now)
}

// Close releases everything. Directories recorded by AddScratch must be gone by then.
func (r *Records) Close() error {
	now := time.Now()
	var errs []error
	for _, name := range r.inUse() {
		errs = append(errs, r.Release(name, now))
	}
	errs = append(errs, os.RemoveAll(r.incarnationDir(r.incarnation)), r.lock.Close())
	return errors.Join(errs...)
}

// isDead reports whether a worker process is dead. If so it returns its lock, which the caller
// closes, or nil if nothing is left of the process. A process whose lock cannot be taken counts as
// alive.
func (r *Records) isDead(incarnation string) (lock *os.File, dead bool) {
	if incarnation == r.incarnation || r.isLegacy(incarnation) {
		return nil, false
	}
	path := filepath.Join(r.incarnationDir(incarnation), "lock")
	if _, err := os.Stat(path); err != nil { // lockFile would make it
		return nil, errors.Is(err, fs.ErrNotExist)
	}
	f, err := lockFile(path, unix.LOCK_EX|unix.LOCK_NB)
	if err != nil {
		return nil, errors.Is(err, fs.ErrNotExist)
	}
	return f, true
}
