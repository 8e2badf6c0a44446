package settings

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
	"golang.org/x/sync/errgroup"
)

// examineAtOnce limits the workers that are examined at the same time.
const examineAtOnce = 64

// requirements are what a change newly requires of workers.
type requirements struct {
	before          map[string]string // the present settings
	storage, export bool              // the directory or the NFS export changes
	sets, sparks    []string          // the library sets and Spark versions that are added
}

func requirementsOf(before, after map[string]string) requirements {
	added := func(key string) []string {
		return slices.DeleteFunc(config.SplitList(after[key]), func(item string) bool {
			return slices.Contains(config.SplitList(before[key]), item)
		})
	}
	old, export := before[config.KeyNFSExport], after[config.KeyNFSExport]
	return requirements{before: before, storage: before[storage.Setting] != after[storage.Setting],
		export: old != "" && export != "" && old != export,
		sets:   added(config.KeyLibraries), sparks: added(config.KeySparkVersions)}
}

// addWorkers adds the workers that would fail the comparison of their host with the stored settings.
func (d Deps) addWorkers(ctx context.Context, found *effects, s *fsm.State, after map[string]string) {
	r := requirementsOf(s.Settings().Values, after)
	if !r.storage && !r.export && len(r.sets)+len(r.sparks) == 0 {
		return
	}
	workers := slices.DeleteFunc(slices.Collect(s.Workers()), func(w *fsm.Worker) bool { return !acceptsSparkWork(w) })
	for i, report := range d.examineAll(ctx, workers) {
		r.compare(found, &clusterpb.Dependent{Kind: "worker", Id: workers[i].ID}, report)
	}
}

// acceptsSparkWork reports whether a Firesteel worker has a usable Spark home. Stock Spark Workers ignore the stored
// settings.
func acceptsSparkWork(w *fsm.Worker) bool {
	isUsable := func(build string) bool { return !strings.HasPrefix(build, releases.Tasks) && w.CanStart(build) }
	return w.Kind == fsm.WorkerFiresteel && w.State == fsm.WorkerAlive && slices.ContainsFunc(w.Releases, isUsable)
}

// examineAll returns the report of each worker, which is nil if the worker has not responded in time.
func (d Deps) examineAll(ctx context.Context, workers []*fsm.Worker) []*clusterpb.MachineReport {
	ctx, cancel := context.WithTimeout(ctx, timeLimit)
	defer cancel()
	reports := make([]*clusterpb.MachineReport, len(workers))
	var all errgroup.Group
	all.SetLimit(examineAtOnce)
	for i, w := range workers {
		all.Go(func() error {
			reports[i], _ = d.Examine(ctx, w.ID)
			return nil
		})
	}
	_ = all.Wait() // no function returns an error
	return reports
}

// compare adds a worker to the effects that it would suffer. report may be nil.
func (r requirements) compare(found *effects, worker *clusterpb.Dependent, report *clusterpb.MachineReport) {
	const stops = "These workers would get no new Spark work until "
	current := report.GetStorage()
	isOfCluster := filepath.Clean(current.GetDir()) == filepath.Clean(r.before[storage.Setting])
	switch {
	case current.GetShared() && !isOfCluster: // the host's own value takes precedence
	case r.storage:
		found.add(worker, stops+"they have the new storage directory: run clusterd setup on their hosts.")
	case r.export:
		found.add(worker, stops+"clusterd setup has mounted the new export, if it has mounted the present one.")
	}
	if len(r.sets)+len(r.sparks) > 0 && report.GetLibraries() == nil {
		found.add(worker, "The effect on these workers is unknown, because they have not reported their software.")
		return
	}
	if sets := missingSets(report, r.sets); len(sets) > 0 {
		found.add(worker, stops+"clusterd setup has added these library sets to their Spark homes: %s",
			strings.Join(sets, ", "))
	}
	for _, version := range r.sparks {
		isInstalled := func(home *clusterpb.InstalledSpark) bool {
			return strings.HasPrefix(home.GetVersion()+".", version+".")
		}
		if !slices.ContainsFunc(report.GetHomes(), isInstalled) {
			found.add(worker, "These workers would lack the cluster's Spark %s until clusterd setup has installed it.",
				version)
		}
	}
}

// missingSets returns those of some library sets that exist for one of a worker's Spark homes, and are not in it.
func missingSets(report *clusterpb.MachineReport, sets []string) []string {
	missing := map[string]bool{}
	for _, home := range report.GetLibraries().GetHomes() {
		for _, name := range libraries.Available(sets, home.GetSpark().GetVersion(), home.GetSpark().GetScala()) {
			if home.GetVersions()[name] == "" {
				missing[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(missing))
}
