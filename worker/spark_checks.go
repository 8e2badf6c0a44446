package worker

import (
	"context"
	"maps"
	"os"
	"slices"

	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/account"
)

// checkSparkHomes logs at startup what would make every Spark application fail on this worker: a
// version that is too old, or an account without a name. The worker can still run native programs.
func (w *Worker) checkSparkHomes(ctx context.Context) {
	usable := false
	for _, home := range w.homes.List() {
		if releases.Supported(home.Version) {
			usable = true
			continue
		}
		w.log.Error("Spark home ignored", "dir", home.Dir, "error", &releases.UnsupportedError{Version: home.Version})
	}
	if !usable {
		return
	}
	runAs := w.cfg.Spark.Isolation.RunAs
	if !runAs.Set() {
		if err := account.CheckName(ctx, uint32(os.Geteuid()), w.cfg.Env.List()); err != nil {
			w.log.Error("the worker's account cannot run Spark", "error", err)
		}
		return
	}
	for _, name := range append(slices.Collect(maps.Values(runAs.Accounts)), runAs.Others) {
		if a, err := account.Lookup(name); err == nil && a.Name == "" {
			if err := account.CheckName(ctx, a.UID, w.cfg.Env.List()); err != nil {
				w.log.Error("account in spark.firesteel.worker.runAs cannot run Spark", "error", err)
			}
		}
	}
}
