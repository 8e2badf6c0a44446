package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// A run continues in the directory of the earlier runs of its driver, or of the earlier attempts of its scheduled run.
// Only a host's own disk shows what was written there, so workers report the first output to the masters. A later run
// of a supervised driver, or of a schedule with a lasting directory, starts only where it can reach that output. A job
// that has written nothing can run anywhere.

// How often a running driver's directory is searched for its first output, at most. The loss of a host matters only
// for its local storage.
const (
	localOutputInterval  = 500 * time.Millisecond
	sharedOutputInterval = 10 * time.Second
)

// freshDirOfDriver gives a fresh directory its path in the storage. It has the name of the driver, unless an earlier
// run has another: a worker of 0.8.0 uses the run's ID, and a retry is a new driver. noStorage is why the directory
// is not in a storage directory.
func (p *preparation) freshDirOfDriver(dir jobDir, noStorage error) (jobDir, error) {
	spec := p.driver.spec
	if earlier := spec.EarlierOutput; noStorage != nil && earlier.Dir != "" && !earlier.Lasting {
		return jobDir{}, fmt.Errorf("%w: %w", errEarlierOutput, noStorage)
	} else if noStorage != nil {
		return dir, nil
	}
	parent := filepath.Join(dir.Storage, spec.UserDir, storage.Runs)
	names := slices.Clone(spec.EarlierRuns)
	if earlier := spec.EarlierOutput; earlier.Dir != "" && !earlier.Lasting { // the list of runs is bounded
		names = append(names, path.Base(earlier.Dir))
	}
	found, err := mountcall.GetAsCaller(p.ctx, parent, storageTimeout, func() (string, error) {
		for _, name := range names {
			_, err := os.Stat(filepath.Join(parent, name))
			if workdir.ValidName(name) && !errors.Is(err, fs.ErrNotExist) {
				return name, err
			}
		}
		return "", nil
	})
	dir.Path, dir.continued = filepath.Join(parent, cmp.Or(found, spec.ID, spec.RunID)), found != ""
	return dir, err
}

var errEarlierOutput = errors.New("files of earlier runs not reachable")

// checkOutputReachable returns an error if earlier runs have written to their directory in another storage, and it has
// not been copied. If it is missing from the same storage, its user has removed it in order to start over.
func (p *preparation) checkOutputReachable(dir jobDir) error {
	earlier := p.driver.spec.EarlierOutput
	if earlier == (fsm.JobOutput{}) || earlier.Lasting != dir.Lasting {
		return nil
	}
	here, err := p.outputIn(dir)
	isOtherDir := dir.Lasting && here.Dir != earlier.Dir
	isReplaced := earlier.SharedStorage != "" && here.SharedStorage != earlier.SharedStorage
	isSameStorage := here.Dir != "" && earlier.Dir != "" && here.LocalStorage == earlier.LocalStorage && !isReplaced
	if err != nil || isOtherDir || isSameStorage {
		return err
	}
	isCopied, err := mountcall.GetAsCaller(p.ctx, dir.Path, installTimeout, dir.HasOutput)
	if err != nil || isCopied {
		return err
	}
	place, remedy := placeOf(earlier), "submit the job again"
	if isReplaced {
		place = earlier.Dir + " in another shared storage, which " + earlier.Host + " has used"
	}
	if dir.Lasting {
		remedy = "use another --job-dir; " + useFreshJobDir
	}
	err = fmt.Errorf("%w: they are in %s. To continue, copy them to shared storage that all workers have as %s; to "+
		"start over, %s", errEarlierOutput, place, storage.Setting, remedy)
	if dir.Unshared { // the leader then tries the other workers
		return userError{err}
	}
	return err
}

func placeOf(o fsm.JobOutput) string {
	switch {
	case o.Dir == "":
		return "a work directory on " + o.Host
	case o.LocalStorage == "":
		return o.Dir + " in the shared storage"
	}
	return o.Dir + " in the local storage of " + o.Host
}

// inStorage returns the path of the directory in its storage directory.
func (d jobDir) inStorage() string { return strings.TrimPrefix(d.Path, filepath.Clean(d.Storage)+"/") }

// outputIn describes a directory of this worker for the masters.
func (p *preparation) outputIn(dir jobDir) (fsm.JobOutput, error) {
	output := fsm.JobOutput{Host: p.cfg.Identity.Host, Lasting: dir.Lasting}
	if dir.Storage == "" {
		return output, nil
	}
	output.Dir = dir.inStorage()
	var err error
	if filepath.Clean(dir.Storage) == filepath.Clean(p.cfg.StorageDir) {
		output.SharedStorage, err = p.sharedStorageID()
		return output, err
	} else if p.cfg.LocalStorage == nil {
		return output, nil
	}
	err = account.AsWorker(func() error {
		root, err := p.cfg.LocalStorage() // the driver can have changed dir.Storage
		if err == nil {
			output.LocalStorage, err = storage.ID(root)
		}
		return err
	})
	return output, err
}

// sharedStorageID returns "" if the storage has no ID, which the worker need not be able to create. A cleanup after a
// stop calls it too.
func (p *preparation) sharedStorageID() (string, error) {
	return mountcall.Get(context.WithoutCancel(p.ctx), p.cfg.StorageDir, storageTimeout, func() (string, error) {
		id, _ := storage.ID(p.cfg.StorageDir)
		return id, nil
	})
}

// tracksOutput reports whether a later run must fail if it cannot reach a directory. A retry in a fresh directory only
// logs that.
func (p *preparation) tracksOutput(dir jobDir) bool {
	return p.driver.spec.Supervise || p.driver.spec.Scheduled && dir.Lasting
}

// needsManifest reports whether another run can follow the one that has ended, and must find a fresh directory as this
// one has left it. The masters decide that. They also repeat a successful run whose report is lost with its worker.
func (p *preparation) needsManifest(dir jobDir) bool {
	isRepeatable := p.driver.spec.Supervise || p.driver.spec.Retried
	if p.endState != fsm.DriverFinished {
		notStarted := p.endState == fsm.DriverRelaunching || p.endState == fsm.DriverError
		return isRepeatable || notStarted
	}
	if !isRepeatable {
		return false
	}
	hasConsumed, err := dir.HasConsumedInput()
	return hasConsumed || err != nil // Suspend reports the error
}

// watchOutput reports the first output of a running driver, until stop is called.
func (p *preparation) watchOutput() (stop func()) {
	dir, ok := p.recordedJobDir()
	if !ok || !p.tracksOutput(dir) {
		return func() {}
	}
	interval := localOutputInterval
	if p.cfg.StorageDir != "" {
		interval = sharedOutputInterval
	}
	ctx, cancel := context.WithCancel(p.ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for pause := interval; delay.For(ctx, pause); {
			began := time.Now()
			if p.findOutput(ctx, dir) {
				return
			}
			pause = max(interval, 100*time.Since(began)) // a large project takes a hundredth of a core
		}
	})
	return func() { cancel(); watcher.Wait() }
}

// findOutput tells the masters if a directory has output, and reports whether it has.
func (p *preparation) findOutput(ctx context.Context, dir jobDir) bool {
	hasOutput, err := inJobDir(ctx, p, dir, dir.HasOutput)
	if err != nil && ctx.Err() == nil {
		p.log.Warn("job directory not searched for output", "dir", dir.Path, "error", err)
	}
	return hasOutput && p.reportOutput(dir)
}

func (p *preparation) reportOutput(dir jobDir) (reported bool) {
	output, err := p.outputIn(dir)
	if err != nil {
		p.log.Warn("output in job directory not reported", "dir", dir.Path, "error", err)
		return false
	}
	if amend := p.driver.amendReport; amend != nil {
		_ = account.AsWorker(func() error { // it returns nil
			amend(func(r *DriverReport) bool {
				isNew := r.Output != output
				r.Output = output
				return isNew
			})
			return nil
		})
	}
	return true
}
