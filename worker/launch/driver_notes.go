package launch

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// notesInterval is how often the libraries and the failed streams of a running driver are read.
const notesInterval = 2 * time.Second

// homeLibraries describes the jars of a Spark home at one time.
type homeLibraries struct {
	Home   string // as configured, so it may be a link that is switched later
	Digest string // of their names; "" if they are unknown
}

// librariesOf returns when ctx ends, so that a home on a hung mount does not delay the report of a driver's exit.
func librariesOf(ctx context.Context, sparkHome string) homeLibraries {
	jars := filepath.Join(sparkHome, "jars")
	names, err := mountcall.Get(ctx, jars, storageTimeout, func() ([]string, error) { return libraries.Files(jars) })
	if err != nil {
		return homeLibraries{Home: sparkHome}
	}
	return homeLibraries{Home: sparkHome, Digest: fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, names)))}
}

// watchNotes reports the fsm.RunNotes of the driver's process until stop is called.
func (r *driverRun) watchNotes(dir string) (stop func()) {
	if r.prep.kind != sparkDriver && r.prep.kind != server {
		return func() {}
	}
	ctx, cancel := context.WithCancel(r.ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for delay.For(ctx, notesInterval) {
			r.reportLibraries(ctx)
			r.reportFailedStreams(dir)
		}
	})
	return func() {
		cancel()
		watcher.Wait()
		r.reportFailedStreams(dir)
	}
}

func (r *driverRun) reportLibraries(ctx context.Context) {
	if r.libraries.Digest == "" {
		return
	}
	if current := librariesOf(ctx, r.libraries.Home); current.Digest != "" && current != r.libraries {
		r.amendReport(func(report *DriverReport) bool {
			isNew := !report.LibrariesChanged
			report.LibrariesChanged = true
			return isNew
		})
	}
}

// reportFailedStreams sends a report for each new failure in a server.
func (r *driverRun) reportFailedStreams(dir string) {
	if r.prep.kind != server {
		return
	}
	for _, failure := range serverjar.ReadFailedStreams(dir) {
		r.amendReport(func(report *DriverReport) bool {
			if failure.Number <= report.FailedStreams {
				return false
			}
			report.FailedStreams, report.StreamFailure = failure.Number, failure.Text
			return true
		})
	}
}
