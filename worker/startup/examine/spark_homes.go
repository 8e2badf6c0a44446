package examine

import (
	"context"
	"maps"
	"os"
	"slices"

	"github.com/firesteel/firesteel/spark/jdk"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// CheckSparkHomes logs at startup what would make every Spark application fail on this worker: a
// version that is too old, an unsuitable Java, or an account without a name. The worker can still run
// native programs.
func (h Host) CheckSparkHomes(ctx context.Context) {
	usable := false
	for _, home := range h.Homes.List() {
		if releases.Supported(home.Version) {
			usable = true
			h.checkJava(ctx, home)
			continue
		}
		h.Log.Error("Spark home ignored", "dir", home.Dir, "error", &releases.UnsupportedError{Version: home.Version})
	}
	if !usable {
		return
	}
	runAs := h.Spark.Isolation.RunAs
	if !runAs.Set() {
		if err := account.CheckName(ctx, uint32(os.Geteuid()), h.Env.List()); err != nil {
			h.Log.Error("the worker's account cannot run Spark", "error", err)
		}
		return
	}
	for _, name := range append(slices.Collect(maps.Values(runAs.Accounts)), runAs.Others) {
		if a, err := account.Lookup(name); err == nil && a.Name == "" {
			if err := account.CheckName(ctx, a.UID, h.Env.List()); err != nil {
				h.Log.Error("account in spark.firesteel.worker.runAs cannot run Spark", "error", err)
			}
		}
	}
}

// javaOf returns the java of a Spark home's processes, or the worker's own for "".
func (h Host) javaOf(home string) (string, error) {
	if setup, ok := h.HomeSetups[home]; ok {
		return launch.FindJava(setup.Env)
	}
	return launch.FindJava(h.Env)
}

// checkJava warns if a home's Spark does not support its Java.
func (h Host) checkJava(ctx context.Context, home releases.Home) {
	path, _ := h.javaOf(home.Dir)   // the worker does not start without one
	java := jdk.Identify(ctx, path) // an unknown runtime has no problems
	if p := java.CheckSpark(path, home.Version); p != nil {
		h.Log.Warn("Java version not supported by Spark", "dir", home.Dir, "problem", p.Text, "advice", p.Advice)
	}
}
