package view

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/releases"
)

// Waiting is the response of GET /v1/waiting.
type Waiting struct {
	Index   uint64 `json:"index"`
	Waiting []Wait `json:"waiting"` // drivers first, then applications in the order of their registration
}

// Wait is a pending driver, or an application that wants executors and has none that it can use.
type Wait struct {
	App     string `json:"app,omitempty"`
	Name    string `json:"name,omitempty"` // of the application or driver
	Profile int    `json:"profile"`        // the resource profile of the missing executors
	Driver  string `json:"driver,omitempty"`
	Release string `json:"release"` // the required Spark version
	Needs   string `json:"-"`       // the required resources, as text
	Cause   string `json:"cause"`   // a name of scheduler.Cause: NO_RELEASE, TOO_LARGE, ...
	Nowhere bool   `json:"nowhere"` // no worker could run it, even if it were empty
	Reason  string `json:"reason"`
}

// Waits returns all pending drivers and applications.
func (r *Reader) Waits() []Wait {
	if r.waits == nil {
		r.waits = r.waitsOf(r.explainer(r.unavailable).Waiting())
	}
	return r.waits
}

// WaitKinds is like Waits, but returns only the first of the drivers with the same needs, and is fast
// enough to call every second. exclude reports whether a worker accepts no new work; nil means the
// unhealthy ones.
func (r *Reader) WaitKinds(exclude func(workerID string) bool) []Wait {
	if exclude == nil {
		exclude = r.unavailable
	}
	return r.waitsOf(r.explainer(exclude).WaitingKinds())
}

// DriverWait returns why one pending driver is pending.
func (r *Reader) DriverWait(d *fsm.Driver) Wait {
	return r.waitsOf([]scheduler.Wait{r.explainer(r.unavailable).Driver(d)})[0]
}

// DriverReason returns why a driver is pending, or is waiting for its Connect server; otherwise "".
func (r *Reader) DriverReason(d *fsm.Driver) string {
	if d.Workload() == fsm.WorkloadConnectJob && d.State == fsm.DriverRunning {
		return r.clientReason(d)
	}
	if !d.Waiting() {
		return ""
	}
	for _, w := range r.waitsFor(d.ID) {
		if w.Driver == d.ID {
			return w.Reason
		}
	}
	return ""
}

func (r *Reader) clientReason(d *fsm.Driver) string {
	server, live := r.state.Driver(d.Client.ServerID)
	hasOwnServer := live && !server.Ending() && server.Server.Role().StartedFor == d.Process()
	switch wait := d.Client.Wait; {
	case wait != 0 && hasOwnServer:
		return "waiting for its catalog: " + CatalogWaitText + "; see clusterctl connect list"
	case wait != 0:
		return "waiting for a server: " + ServerWaitText(wait)
	case live && server.Waiting():
		return strings.TrimSuffix("waiting for its server "+server.ID+": "+r.DriverReason(server), ": ")
	}
	return ""
}

// waitsFor returns the entries of Waits for one application or driver, without computing the others.
func (r *Reader) waitsFor(id string) []Wait {
	if r.waitsByID == nil {
		r.waitsByID = r.explainer(r.unavailable).WaitingByID()
	}
	return r.waitsOf(r.waitsByID(id))
}

func (r *Reader) explainer(exclude func(workerID string) bool) scheduler.Explainer {
	return scheduler.Explainer{State: r.state, Settings: r.settings, Exclude: exclude, At: r.now}
}

func (r *Reader) unavailable(workerID string) bool {
	return scheduler.Obstructed(r.state, r.now)(workerID)
}

// leaderFault returns the fault of the leader that keeps a request pending, or "".
func (r *Reader) leaderFault(w scheduler.Wait) string {
	if r.noProgress == nil || w.Reason != scheduler.ReasonNotPlacedYet && w.Cause != scheduler.WorkersUnconfirmed {
		return ""
	}
	return r.noProgress()
}

func (r *Reader) waitsOf(all []scheduler.Wait) []Wait {
	return each(all, func(u scheduler.Wait) Wait {
		w := Wait{App: u.AppID, Profile: u.Profile, Driver: u.DriverID, Release: releases.DescribeLabel(u.Release),
			Needs: u.Needs, Cause: u.Cause.String(), Nowhere: u.Cause.NeedsOtherWorkers(), Reason: u.Reason}
		if a, ok := r.state.App(u.AppID); ok {
			w.Name = a.Name
		}
		if d, ok := r.state.Driver(u.DriverID); ok {
			w.Name, w.Reason = cmp.Or(d.AppName, d.Program, d.MainClass), r.WithStartError(d, w.Reason)
		}
		if fault := r.leaderFault(u); fault != "" {
			w.Reason = "the leader makes no progress: " + fault
		}
		if u.Cause == scheduler.NoRelease {
			if r.available == "" {
				r.available = r.availableReleases()
			}
			w.Reason = "no worker runs " + w.Release + "; ALIVE workers run " + r.available
		}
		return w
	})
}

// availableReleases lists the Spark versions of the ALIVE workers.
func (r *Reader) availableReleases() string {
	names := map[string]bool{}
	var last []string
	for w := range r.state.Workers() {
		if w.State != fsm.WorkerAlive || slices.Equal(w.Releases, last) { // most workers are alike
			continue
		}
		last = w.Releases
		for _, name := range r.releasesOf(w) {
			names[name] = true
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(names)), ", ")
}

func waitingView(w Wait) *clusterpb.WaitingView {
	return &clusterpb.WaitingView{AppId: w.App, AppName: w.Name, Profile: int32(w.Profile), DriverId: w.Driver,
		Cause: w.Cause, Nowhere: w.Nowhere, Reason: w.Reason}
}

// Pending is a Wait with the keys of clusterctl.
type Pending struct {
	App     string `json:"app"`
	AppName string `json:"appName"`
	Profile int32  `json:"profile"`
	Driver  string `json:"driver"`
	Cause   string `json:"cause"`
	Nowhere bool   `json:"nowhere"` // no worker could run it, even if it were empty
	Reason  string `json:"reason"`
}

// PendingOf converts views to JSON.
func PendingOf(in []*clusterpb.WaitingView) []Pending {
	return each(in, func(w *clusterpb.WaitingView) Pending {
		return Pending{App: w.GetAppId(), AppName: w.GetAppName(), Profile: w.GetProfile(), Driver: w.GetDriverId(),
			Cause: w.GetCause(), Nowhere: w.GetNowhere(), Reason: w.GetReason()}
	})
}
