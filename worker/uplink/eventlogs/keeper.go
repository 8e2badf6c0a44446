// Package eventlogs bounds the event logs that drivers write into their own directories, and moves them to
// the masters' file store when Spark has closed them or the driver has exited.
package eventlogs

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	interval = 3 * time.Second
	// The pause after a failed upload doubles up to longestPause.
	longestPause  = 10 * time.Minute
	uploadTimeout = 5 * time.Minute
	// maxLogs is how many logs of one run wait for their upload. Older logs are removed.
	maxLogs = 4
)

// Run is a run of a driver.
type Run struct {
	ID    string  // also the name of its directory
	Owner *string // nil if it is unknown
	Ended bool
}

// Config configures a Keeper.
type Config struct {
	Log      *slog.Logger
	WorkDir  string
	MaxBytes int64 // of one log
	// Runs returns the runs that are active or have ended recently.
	Runs func() []Run
	// Leftovers are the IDs of runs that ended with an earlier worker process.
	Leftovers []string
	// Put stores a file on the masters. The status InvalidArgument means that a retry is useless.
	Put func(ctx context.Context, name string, labels map[string]string, r io.ReaderAt, size int64) error
}

// Keeper looks after the event logs of a worker's drivers.
type Keeper struct {
	cfg  Config
	wake chan struct{} // capacity 1: a run has ended
	busy chan struct{} // full during uploads; guards progress and rejected

	progress map[string]progress // by run ID
	// rejected has the logs that the masters will never accept. They stay on the disk for the next worker process.
	rejected map[logID]bool
}

type logID struct{ run, name string }

// progress is the state of the uploads of one run.
type progress struct {
	done  bool // it has ended, and no log is left to upload
	pause time.Duration
	retry time.Time
}

// New returns a Keeper.
func New(cfg Config) *Keeper {
	return &Keeper{cfg: cfg, wake: make(chan struct{}, 1), busy: make(chan struct{}, 1),
		progress: map[string]progress{}, rejected: map[logID]bool{}}
}

// Ended has the logs of ended runs uploaded now. A nil Keeper does nothing.
func (k *Keeper) Ended() {
	if k == nil {
		return
	}
	mailbox.Signal(k.wake)
}

// Run bounds and uploads logs until ctx ends. A slow upload does not delay the bounding. A nil Keeper
// does nothing.
func (k *Keeper) Run(ctx context.Context) {
	if k == nil {
		return
	}
	var loops sync.WaitGroup
	loops.Go(func() { repeat(ctx, nil, k.trim) })
	loops.Go(func() { repeat(ctx, k.wake, func() { k.Upload(ctx) }) })
	loops.Wait()
}

func repeat(ctx context.Context, wake <-chan struct{}, do func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-wake:
		case <-ctx.Done():
			return
		}
		do()
	}
}

// withLogs calls do with the logs of a run, if it has any.
func (k *Keeper) withLogs(r Run, do func(*os.Root, []eventLog) error) error {
	root, err := os.OpenRoot(filepath.Join(k.cfg.WorkDir, r.ID))
	var logs []eventLog
	if err == nil {
		defer root.Close()
		logs, err = list(root, eventlog.WorkerDir)
	}
	if len(logs) > 0 {
		return do(root, logs)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (k *Keeper) trim() {
	for _, r := range k.cfg.Runs() {
		if r.Ended {
			continue
		}
		err := k.withLogs(r, func(root *os.Root, logs []eventLog) (err error) {
			for i, l := range logs {
				if i < len(logs)-maxLogs {
					k.cfg.Log.Warn("event log removed before its upload", "run", r.ID, "log", l.name)
					err = errors.Join(err, root.RemoveAll(l.path))
				} else {
					err = errors.Join(err, l.trim(root, k.cfg.MaxBytes))
				}
			}
			return err
		})
		if err != nil {
			k.cfg.Log.Debug("event log not trimmed", "run", r.ID, "error", err)
		}
	}
}

// Upload moves all finished logs to the masters. The worker also calls it when it stops.
func (k *Keeper) Upload(ctx context.Context) {
	select {
	case k.busy <- struct{}{}:
		defer func() { <-k.busy }()
	case <-ctx.Done():
		return
	}
	runs := k.cfg.Runs()
	for _, id := range k.cfg.Leftovers {
		runs = append(runs, Run{ID: id, Ended: true})
	}
	known := map[string]bool{}
	for _, r := range runs {
		if known[r.ID] { // a leftover that this worker has adopted
			continue
		}
		known[r.ID] = true
		p := k.progress[r.ID]
		if p.done || time.Now().Before(p.retry) || ctx.Err() != nil {
			continue
		}
		err := k.withLogs(r, func(root *os.Root, logs []eventLog) error { return k.uploadRun(ctx, r, root, logs) })
		if err == nil {
			k.progress[r.ID] = progress{done: r.Ended}
			continue
		}
		if p.pause == 0 {
			k.cfg.Log.Warn("event log not uploaded, retrying", "run", r.ID, "error", err)
		}
		p.pause = delay.Backoff{First: interval, Max: longestPause}.After(p.pause)
		p.retry = time.Now().Add(p.pause)
		k.progress[r.ID] = p
	}
	maps.DeleteFunc(k.progress, func(id string, _ progress) bool { return !known[id] })
	maps.DeleteFunc(k.rejected, func(id logID, _ bool) bool { return !known[id.run] })
}

// uploadRun moves the logs that no longer grow. A JVM writes one log at a time, so an open log that is not
// the newest belongs to a supervised driver's process that has crashed.
func (k *Keeper) uploadRun(ctx context.Context, r Run, root *os.Root, logs []eventLog) (err error) {
	for i, l := range logs {
		if (r.Ended || l.complete || i < len(logs)-1) && !k.rejected[logID{r.ID, l.name}] {
			err = errors.Join(err, k.move(ctx, r, root, l))
		}
	}
	return err
}

func (k *Keeper) move(ctx context.Context, r Run, root *os.Root, l eventLog) error {
	packed, err := os.CreateTemp(k.cfg.WorkDir, ".event-log-")
	if err != nil {
		return err
	}
	defer packed.Close()
	if err := errors.Join(os.Remove(packed.Name()), l.pack(root, k.cfg.MaxBytes, packed)); err != nil {
		return err
	}
	size, err := packed.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	labels := map[string]string{}
	if r.Owner != nil {
		labels[eventlog.OwnerLabel] = *r.Owner
	}
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	err = k.cfg.Put(ctx, eventlog.StoredName(r.ID, l.name), labels, packed, size)
	if status.Code(err) == codes.InvalidArgument {
		k.cfg.Log.Warn("event log rejected, not retrying", "run", r.ID, "log", l.name, "error", err)
		k.rejected[logID{r.ID, l.name}] = true
		return nil
	} else if err != nil {
		return err
	}
	k.cfg.Log.Info("event log uploaded", "run", r.ID, "log", l.name, "bytes", size, "complete", l.complete)
	return root.RemoveAll(l.path)
}
