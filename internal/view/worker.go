package view

import (
	"cmp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
)

// Worker is a worker in JSON.
type Worker struct {
	ID           string              `json:"id"`
	Host         string              `json:"host"`
	Port         int32               `json:"port"`
	WebUI        string              `json:"webUi"`
	Kind         string              `json:"kind"` // go or jvm
	State        string              `json:"state"`
	Since        Time                `json:"since"` // when it entered its state
	Reason       string              `json:"reason"`
	Cores        int32               `json:"cores"`
	CoresUsed    int32               `json:"coresUsed"`
	MemoryMB     int32               `json:"memoryMb"`
	MemoryUsedMB int32               `json:"memoryUsedMb"`
	BorrowedMB   int32               `json:"memoryBorrowedMb"` // not part of MemoryUsedMB
	Releases     []string            `json:"releases"`         // Spark versions
	Executors    int32               `json:"executors"`
	Drivers      int32               `json:"drivers"`
	ShuffleApps  int32               `json:"shuffleApps"` // live applications with files in its shuffle service
	Pool         string              `json:"pool"`        // empty for a static worker
	Suspected    Time                `json:"suspectedSince"`
	Quarantined  Time                `json:"quarantinedUntil"`
	Restarting   Time                `json:"restartingSince"`
	DiskFull     Time                `json:"diskFullSince"`
	Broken       Time                `json:"brokenInstallationSince"`
	Problem      string              `json:"problem"` // why it gets no new work
	Agent        *Agent              `json:"agent"`   // null for a worker without a supervisor
	Resources    map[string][]string `json:"resources"`
	Used         map[string][]string `json:"resourcesUsed"`
	Version      string              `json:"version"`
	Labels       []string            `json:"labels"`
}

var workerKinds = map[fsm.WorkerKind]string{fsm.WorkerFiresteel: "go", fsm.WorkerJVM: "jvm"}

// Worker returns the view of a worker.
func (r *Reader) Worker(w *fsm.Worker) *clusterpb.WorkerView {
	v := &clusterpb.WorkerView{
		Id: w.ID, Host: w.Host, Port: int32(w.Port), WebUiUrl: w.WebUIURL, Kind: workerKinds[w.Kind],
		State: w.State.String(), SinceMs: w.Since, Reason: w.Reason, Health: r.Health(w),
		Cores: int32(w.Cores), CoresUsed: int32(w.CoresUsed),
		MemoryMb: int32(w.MemoryMB), MemoryUsedMb: int32(w.MemoryUsedMB),
		MemoryBorrowedMb: int32(w.MemoryBorrowedMB()),
		Resources:        convert.ToProtoResources(w.Resources),
		ResourcesUsed:    convert.ToProtoResources(w.ResourcesUsed),
		Version:          r.workerVersion(w),
		Releases:         r.releasesOf(w), Labels: w.Labels, Agent: agentView(w.Agent),
		Pool: w.Pool, ShuffleApps: int32(len(r.state.ShuffleUsers(w))),
	}
	for range r.state.ExecutorsOn(w.ID) {
		v.Executors++
	}
	for range r.state.DriversOn(w.ID) {
		v.Drivers++
	}
	for range r.state.DriversFencedFor(w.ID) { // they may still be running
		v.Drivers++
	}
	return v
}

// Health returns why a worker is suspected, quarantined, restarting, low on disk space or has a broken
// installation. It is nil for a healthy or DEAD worker.
func (r *Reader) Health(w *fsm.Worker) *clusterpb.WorkerHealth {
	health := w.Health()
	impaired := w.Restarting() || w.DiskFull() || w.Broken.Since != 0
	healthy := health.SuspectedSince == 0 && health.QuarantinedUntil <= r.now && !impaired
	if w.State == fsm.WorkerDead || healthy {
		return nil
	}
	v := &clusterpb.WorkerHealth{WorkerId: w.ID, SuspectedMs: health.SuspectedSince, Reason: health.SuspectReason}
	if v.RestartingMs = w.Agent.RestartingSince; v.Reason == "" && w.Restarting() {
		v.Reason = restartingReason
	}
	if v.DiskFullMs = w.Disk.Since; v.Reason == "" {
		v.Reason = w.Disk.Reason
	}
	v.BrokenInstallationMs, v.Reason = w.Broken.Since, cmp.Or(v.Reason, w.Broken.Reason)
	if v.Reason == "" && health.FailedStarts > 0 {
		v.Reason = "executors or drivers fail to start there: " + health.FailedStartReason
	}
	if health.QuarantinedUntil > r.now {
		v.QuarantinedUntilMs = health.QuarantinedUntil
	}
	return v
}

// WorkerOf converts a view to JSON.
func WorkerOf(w *clusterpb.WorkerView) Worker {
	h := w.GetHealth()
	return Worker{
		ID: w.GetId(), Host: w.GetHost(), Port: w.GetPort(), WebUI: w.GetWebUiUrl(), Kind: w.GetKind(),
		State: w.GetState(), Since: Time(w.GetSinceMs()), Reason: w.GetReason(),
		Cores: w.GetCores(), CoresUsed: w.GetCoresUsed(), MemoryMB: w.GetMemoryMb(), MemoryUsedMB: w.GetMemoryUsedMb(),
		Releases: list(w.GetReleases()), Executors: w.GetExecutors(), Drivers: w.GetDrivers(),
		ShuffleApps: w.GetShuffleApps(), Pool: w.GetPool(),
		Suspected: Time(h.GetSuspectedMs()), Quarantined: Time(h.GetQuarantinedUntilMs()), Problem: h.GetReason(),
		Resources: addresses(w.GetResources()), Used: addresses(w.GetResourcesUsed()), Version: w.GetVersion(),
		Labels:     list(w.GetLabels()),
		Restarting: Time(h.GetRestartingMs()), Agent: agentOf(w.GetAgent()), DiskFull: Time(h.GetDiskFullMs()),
		BorrowedMB: w.GetMemoryBorrowedMb(), Broken: Time(h.GetBrokenInstallationMs()),
	}
}

// Condition returns the state with the health of the worker: "ALIVE", "ALIVE (suspect)".
func (w Worker) Condition() string {
	return condition(w.State, qualifier{"suspect", w.Suspected != 0},
		qualifier{"restarting", w.Suspected == 0 && w.Restarting != 0},
		qualifier{"quarantined", w.Suspected == 0 && w.Restarting == 0 && w.Quarantined != 0},
		qualifier{"disk full", w.DiskFull != 0}, qualifier{"broken installation", w.Broken != 0})
}

// ConditionSince returns when the worker entered its Condition, as far as that is recorded.
func (w Worker) ConditionSince() Time {
	return cmp.Or(w.Suspected, w.Restarting, w.DiskFull, w.Broken, w.Since)
}

func addresses(in map[string]*clusterpb.Addresses) map[string][]string {
	out := map[string][]string{}
	for name, a := range in {
		out[name] = list(a.GetAddresses())
	}
	return out
}

// workerVersion returns the version of Firesteel, or of Spark for a stock Spark worker.
func (r *Reader) workerVersion(w *fsm.Worker) string {
	if w.Kind != fsm.WorkerJVM {
		return w.Version
	}
	return "Spark " + strings.Join(r.releasesOf(w), " or ")
}

// releasesOf returns a worker's Spark versions. Most workers of a cluster have the same, so the last
// result is reused; callers must not change it.
func (r *Reader) releasesOf(w *fsm.Worker) []string {
	if !slices.Equal(w.Releases, r.lastReleases) {
		r.lastReleases = w.Releases
		r.lastNames = releaseNames(w.Releases)
	}
	return r.lastNames
}

// releaseNames returns the Spark versions of build labels, as exactly as they are known.
func releaseNames(builds []string) []string {
	return each(releases.MostExact(builds), releases.DescribeLabel)
}

// WorkerList is a list of workers, sorted by ID.
type WorkerList struct {
	Index   uint64   `json:"index"`
	Workers []Worker `json:"workers"`
}

// ListWorkers returns all workers, including retained DEAD ones.
func (r *Reader) ListWorkers() *clusterpb.ListWorkersReply {
	out := &clusterpb.ListWorkersReply{Index: r.state.Index()}
	for w := range r.state.Workers() {
		out.Workers = append(out.Workers, r.Worker(w))
	}
	return out
}

// Workers returns all workers by ID, including retained DEAD ones.
func (r *Reader) Workers() []*fsm.Worker { return slices.Collect(r.state.Workers()) }

// FindWorker returns the worker with an ID.
func (r *Reader) FindWorker(id string) (*fsm.Worker, bool) { return r.state.Worker(id) }

// SelectWorker is SelectDriver for a worker.
func (r *Reader) SelectWorker(w *fsm.Worker, f Filter) (out Worker, selected bool) {
	if !f.matches(w.State.String(), w.ID, w.Host) {
		return Worker{}, false
	}
	return WorkerOf(r.Worker(w)), true
}

// WorkerListOf converts the workers that a filter selects to JSON.
func WorkerListOf(reply *clusterpb.ListWorkersReply, f Filter) *WorkerList {
	out := &WorkerList{Index: reply.GetIndex(), Workers: []Worker{}}
	for _, w := range reply.GetWorkers() {
		if f.matches(w.GetState(), w.GetId(), w.GetHost()) {
			out.Workers = append(out.Workers, WorkerOf(w))
		}
	}
	return out
}
