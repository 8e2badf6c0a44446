package launch

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

// A client-mode driver is outside the private view, so it finds nothing of what its executors write
// to /tmp. The worker reports such files. The leader, which knows the deploy mode, tells the owner.

const (
	// The pause between two searches for private files doubles from the first to the last of these.
	firstSearchPause, lastSearchPause = time.Second, 30 * time.Second
	// searchTimeout bounds a search, which precedes the final report; see cleanUpTimeout.
	searchTimeout = time.Second
)

func (r *executorRun) mayLeavePrivateFiles() bool {
	return r.spec.Tasks == nil && r.cfg.Temporary.useOf(r.prep.name).InView
}

// privateFiles returns what the executor's account has written since the executor's start.
func (r *executorRun) privateFiles(ctx context.Context) []string {
	use := r.cfg.Temporary.useOf(r.prep.name)
	if !use.InView {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	return use.Dir.Output(ctx, use.Since)
}

// watchPrivateFiles reports the first output that outlasts a pause, until stop is called.
func (r *executorRun) watchPrivateFiles() (stop func()) {
	ctx, stop := context.WithCancel(r.entry.ctx)
	if !r.mayLeavePrivateFiles() {
		return stop
	}
	r.cleaning.Go(func() {
		var before []string
		for pause := (delay.Backoff{First: firstSearchPause, Max: lastSearchPause}); delay.For(ctx, pause.Next()); {
			found := r.privateFiles(ctx)
			if i := slices.IndexFunc(found, func(path string) bool { return slices.Contains(before, path) }); i >= 0 {
				r.notePrivateFile(found[i], true)
				return
			}
			before = found
		}
	})
	return stop
}

func (r *executorRun) notePrivateFile(path string, send bool) {
	r.report(r.entry, func(rep *ExecutorReport) bool {
		rep.PrivateFile, rep.DeniedAccount = strings.ToValidUTF8(path, "?"), ""
		return send && rep.State == fsm.ExecutorRunning
	})
}

// notePrivateFiles adds the output that is left to the final report.
func (r *executorRun) notePrivateFiles() {
	if !r.mayLeavePrivateFiles() {
		return
	}
	if found := r.privateFiles(context.Background()); len(found) > 0 {
		r.notePrivateFile(found[0], false)
		r.log.Info("files left in the private view", "first", found[0], "entries", len(found),
			"dir", r.cfg.Temporary.useOf(r.prep.name).Dir)
	}
}
