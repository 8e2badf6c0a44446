package view

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
)

// Driver is a cluster-mode driver in JSON.
type Driver struct {
	ID            string   `json:"id"`
	Run           string   `json:"run"`  // ID of the current or last run
	Runs          []string `json:"runs"` // oldest first
	State         string   `json:"state"`
	Supervise     bool     `json:"supervise"`
	MainClass     string   `json:"mainClass"`
	Cores         int32    `json:"cores"`
	MemoryMB      int32    `json:"memoryMb"`
	Submitted     Time     `json:"submitted"`
	Started       Time     `json:"started"`
	Ended         Time     `json:"ended"`
	Worker        string   `json:"worker"`
	Host          string   `json:"host"`
	Exception     string   `json:"exception"` // why it ended
	KillRequested bool     `json:"killRequested"`
	WaitsFor      string   `json:"waitsFor"` // why it is pending
	Apps          []string `json:"apps"`     // its active applications
	Release       string   `json:"release"`  // Spark version
	Program       string   `json:"program"`  // the main class, or the file name of a Python or R script
	AppName       string   `json:"appName"`
	Admission
	SubmittedBy  *Origin      `json:"submittedBy"`  // null if unknown
	KilledBy     *Origin      `json:"killedBy"`     // null unless a client killed it
	EndedRuns    []DriverRun  `json:"endedRuns"`    // earlier runs, oldest first; at most 20
	Service      *Service     `json:"service"`      // null unless it is an on-demand server
	MemoryPeaks  *MemoryPeaks `json:"memoryPeaks"`  // the highest of all its runs; null if none was measured
	MemoryAdvice string       `json:"memoryAdvice"` // which memory to request instead, also for a job's executors
	// NonHeap is requested in addition to MemoryMB; null if there is none.
	NonHeap *NonHeap `json:"nonHeap"`
	// Restarts counts the failures after which a supervised driver was restarted in place.
	Restarts      int32  `json:"restarts"`
	RestartReason string `json:"restartReason"` // of the last one
	Restarted     Time   `json:"restarted"`
	// Schedule has submitted it: OWNER/NAME, or NAME without authentication.
	Schedule string `json:"schedule"`
	// Unreachable is since when the worker of a running driver has been suspect.
	Unreachable Time `json:"unreachableSince"`
	// Server is that of a Connect job, as USER/NAME. ServerID is its driver, once the job has had a session.
	Server   string `json:"server"`
	ServerID string `json:"serverId"`
	// Outdated names the catalogs, secrets and libraries that have changed since its start.
	Outdated []string `json:"outdated"`
	// StartRetry is null unless its last start has failed and is retried.
	StartRetry *StartRetry `json:"startRetry"`
}

// DriverRun is an earlier run of a driver.
type DriverRun struct {
	ID      string `json:"id"`
	Worker  string `json:"worker"`
	Host    string `json:"host"`
	Started Time   `json:"started"`
	Ended   Time   `json:"ended"`
	Reason  string `json:"reason"` // why it ended
}

// Driver returns the view of a driver without the reason why it is pending, which is expensive to
// compute; see DriverReason.
func (r *Reader) Driver(d *fsm.Driver) *clusterpb.DriverView {
	v := &clusterpb.DriverView{
		Id: d.ID, RunId: RunID(d), Runs: append([]string{d.ID}, d.Runs...), State: d.State.String(),
		Supervise: d.Supervise, MainClass: d.MainClass, Cores: int32(d.Cores), MemoryMb: int32(d.HeapMB()),
		SubmittedMs: d.Submitted, StartedMs: d.Started, EndedMs: d.Ended,
		WorkerId: d.WorkerID, WorkerHost: hostOf(d.WorkerAddr), Exception: driverException(d),
		KillRequested: d.KillRequested, Service: r.serviceView(d),
		Release: releases.DescribeLabel(d.Release), Program: cmp.Or(d.Program, d.MainClass), AppName: d.AppName,
		User: d.User, Owner: driverOwner(d), Queue: d.Admission.Queue, Priority: int32(d.Admission.Priority),
		SubmittedBy: OriginView(d.SubmittedBy), KilledBy: OriginView(d.KilledBy), Labels: d.Admission.Labels,
		MemoryPeaks: peaksView(d.Peaks), NonHeap: convert.ToProtoNonHeap(d.NonHeap), StartRetry: r.startRetry(d),
	}
	if !d.State.Ends() {
		v.HeldBy = holders[d.Admission.Hold]
	}
	if w, ok := r.state.Worker(d.WorkerID); ok && d.State == fsm.DriverRunning {
		v.UnreachableMs = w.Health().SuspectedSince
	}
	if d.Scheduled != nil {
		v.Schedule = d.Scheduled.Key.String()
		if r.reachedTimeLimit(d) {
			v.Exception = "killed at the time limit of its schedule"
		}
	}
	if c := d.Client; c != nil {
		v.Server, v.ServerId = ServerName(c.ServerKey()), c.ServerID
		if server, live := r.state.Driver(c.ServerID); live {
			v.Server = ServerName(server.Server.Key)
		}
	}
	if last := d.Restarts; last != nil {
		v.Restarts, v.RestartReason, v.RestartedMs = int32(last.Count), last.Reason, last.At
	}
	for _, run := range d.EndedRuns {
		v.EndedRuns = append(v.EndedRuns, &clusterpb.DriverRunView{Id: run.ID, WorkerId: run.WorkerID,
			WorkerHost: hostOf(run.WorkerAddr), StartedMs: run.Started, EndedMs: run.Ended, Reason: run.Reason})
	}
	if r.MayReadDriver(d) {
		v.MemoryAdvice = cmp.Or(r.driverAdvice(d), r.jobAdvice(d))
		v.Outdated = dependents.Outdated(r.state, d)
	} else {
		v.Exception = withhold(v.GetState(), v.GetException())
		v.RestartReason = withhold(fsm.DriverFailed.String(), v.GetRestartReason())
		for _, run := range v.GetEndedRuns() {
			run.Reason = withhold(fsm.DriverRelaunching.String(), run.GetReason())
		}
	}
	for _, a := range r.AppsOfDriver(d) {
		if !a.State.Ended() {
			v.Apps = append(v.Apps, a.ID)
		}
		v.AppName, v.User = cmp.Or(v.GetAppName(), a.Name), cmp.Or(v.GetUser(), a.User)
	}
	v.User = cmp.Or(v.GetUser(), v.GetSubmittedBy().GetUser()) // until its application registers
	return v
}

// reachedTimeLimit reports whether a scheduled driver was killed at the time limit.
func (r *Reader) reachedTimeLimit(d *fsm.Driver) bool {
	sc, ok := r.state.Schedule(d.Scheduled.Key)
	if !ok || d.State != fsm.DriverKilled || d.KilledBy != nil {
		return false
	}
	run := sc.Run(d.Scheduled.Run)
	return run != nil && run.Cause == fsm.CauseTimeLimit && run.DriverID() == d.ID
}

// DriverOf converts a view to JSON.
func DriverOf(d *clusterpb.DriverView) Driver {
	return Driver{
		ID: d.GetId(), Run: d.GetRunId(), Runs: list(d.GetRuns()), State: d.GetState(), Supervise: d.GetSupervise(),
		MainClass: d.GetMainClass(), Cores: d.GetCores(), MemoryMB: d.GetMemoryMb(),
		Submitted: Time(d.GetSubmittedMs()), Started: Time(d.GetStartedMs()), Ended: Time(d.GetEndedMs()),
		Worker: d.GetWorkerId(), Host: d.GetWorkerHost(), Exception: d.GetException(),
		KillRequested: d.GetKillRequested(),
		Restarts:      d.GetRestarts(), RestartReason: d.GetRestartReason(), Restarted: Time(d.GetRestartedMs()),
		WaitsFor: d.GetWaitsFor(), Service: serviceOf(d.GetService()), Schedule: d.GetSchedule(),
		Unreachable: Time(d.GetUnreachableMs()), Server: d.GetServer(), ServerID: d.GetServerId(),
		Apps: list(d.GetApps()), Release: d.GetRelease(), Program: d.GetProgram(), AppName: d.GetAppName(),
		Admission: admissionOf(d), SubmittedBy: OriginOf(d.GetSubmittedBy()), KilledBy: OriginOf(d.GetKilledBy()),
		MemoryPeaks: peaksOf(d.GetMemoryPeaks()), MemoryAdvice: d.GetMemoryAdvice(), NonHeap: nonHeapOf(d.GetNonHeap()),
		Outdated: list(d.GetOutdated()), StartRetry: startRetryOf(d.GetStartRetry()),
		EndedRuns: each(d.GetEndedRuns(), func(r *clusterpb.DriverRunView) DriverRun {
			return DriverRun{ID: r.GetId(), Worker: r.GetWorkerId(), Host: r.GetWorkerHost(),
				Started: Time(r.GetStartedMs()), Ended: Time(r.GetEndedMs()), Reason: r.GetReason()}
		}),
	}
}

// Condition returns the state with what restricts the driver: "SUBMITTED", "SUBMITTED (held)".
func (d Driver) Condition() string {
	return condition(d.State, qualifier{"held", d.HeldBy != ""}, qualifier{"unreachable", d.Unreachable != 0})
}

// Attributes returns the attributes that do not have their default value.
func (d Driver) Attributes() []Attribute {
	all := d.NonHeap.addTo(d.Admission.Attributes(), "")
	if d.Schedule != "" {
		all = append(all, Attribute{Label: "Schedule", Value: d.Schedule})
	}
	if d.Server != "" {
		all = append(all, Attribute{Label: "Server", Value: strings.TrimSpace(d.Server + " " + d.ServerID)})
	}
	if d.Service != nil && len(d.Service.Jobs) > 0 {
		all = append(all, Attribute{Label: "Jobs", Value: strings.Join(d.Service.Jobs, ", ")})
	}
	if len(d.Outdated) > 0 {
		all = append(all, Attribute{Label: "Outdated", Value: strings.Join(d.Outdated, ", ")})
	}
	if d.StartRetry != nil {
		all = append(all, Attribute{Label: "Retrying", Value: d.StartRetry.Text()})
	}
	if d.Restarts > 0 {
		all = append(all, Attribute{Label: "Restarts", Value: d.RestartText()})
	}
	return memoryAttributes(all, d.MemoryPeaks, d.MemoryMB, "", d.MemoryAdvice)
}

// RestartText returns the number of restarts with the last reason.
func (d Driver) RestartText() string {
	return fmt.Sprintf("%d, the last after: %s", d.Restarts, d.RestartReason)
}

// Name returns the name to show for the driver.
func (d Driver) Name() string { return cmp.Or(d.AppName, d.Program, d.ID) }

// Duration returns the milliseconds for which the driver has been pending, or its last run has been running.
func (d Driver) Duration(now int64) int64 {
	from := cmp.Or(d.Started, d.Submitted)
	if d.State == fsm.DriverRelaunching.String() {
		from = d.Submitted
	}
	return cmp.Or(int64(d.Ended), now) - int64(from)
}

// AppsOfDriver returns the applications that a driver has started: the active ones, then the retained ones.
func (r *Reader) AppsOfDriver(d *fsm.Driver) []*fsm.App {
	r.indexCompleted()
	return append(slices.Collect(r.state.AppsOfDriver(d)), r.completedOf[d.ID]...)
}

// RunID returns the ID of a driver's current or last run.
func RunID(d *fsm.Driver) string { return cmp.Or(d.RunID, d.ID) }

// driverOwner returns the principal of a driver. Records from before state format 4 have none, but may
// have an authenticated submitter or the account of a secret.
func driverOwner(d *fsm.Driver) string {
	if by := d.SubmittedBy; by != nil && by.Checked {
		return cmp.Or(d.Admission.Principal, d.Owner, by.User)
	}
	return cmp.Or(d.Admission.Principal, d.Owner)
}

// hostOf returns the host of host:port, or "" for an empty address.
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

// DriverList is a list of drivers: the active ones, then the completed ones, each oldest first.
type DriverList struct {
	Index     uint64   `json:"index"`
	Drivers   []Driver `json:"drivers"`
	NotListed int      `json:"notListed"` // completed drivers that were omitted
}

// ListDrivers returns all active and retained drivers.
func (r *Reader) ListDrivers() *clusterpb.ListDriversReply {
	out := &clusterpb.ListDriversReply{Index: r.state.Index()}
	for _, d := range r.Drivers() {
		v := r.Driver(d)
		v.WaitsFor = r.DriverReason(d)
		out.Drivers = append(out.Drivers, v)
	}
	return out
}

// DriverListOf converts the drivers that a filter selects to JSON.
func DriverListOf(reply *clusterpb.ListDriversReply, f Filter) *DriverList {
	out := &DriverList{Index: reply.GetIndex(), Drivers: []Driver{}}
	for _, v := range reply.GetDrivers() {
		switch d := DriverOf(v); {
		case !f.selectsDriver(&d):
		case d.Ended != 0 && f.HidesCompleted():
			out.NotListed++
		default:
			out.Drivers = append(out.Drivers, d)
		}
	}
	return out
}

func (f Filter) selectsDriver(d *Driver) bool {
	return f.matches(d.State, d.ID, d.AppName, d.Program, d.Host) && f.admits(d.Admission)
}

// SelectDriver returns a driver as in a DriverList, if a filter selects it; see also Filter.HidesCompleted.
func (r *Reader) SelectDriver(d *fsm.Driver, f Filter) (out Driver, selected bool) {
	if !f.mayMatch(d.State.String(), d.Admission.Queue) {
		return Driver{}, false
	}
	if out = DriverOf(r.Driver(d)); !f.selectsDriver(&out) {
		return Driver{}, false
	}
	out.WaitsFor = r.DriverReason(d)
	return out, true
}

// DriverDetail is one driver.
type DriverDetail struct {
	Index uint64 `json:"index"`
	Driver
	DiskBytes int64 `json:"diskBytes"` // work and scratch space
}

// ShowDriver returns an active or retained driver by its ID or the ID of one of its runs.
func (r *Reader) ShowDriver(id string) (*clusterpb.ShowDriverReply, bool) {
	d, ok := r.FindDriver(id)
	if !ok {
		return nil, false
	}
	v := r.Driver(d)
	v.WaitsFor = r.DriverReason(d)
	return &clusterpb.ShowDriverReply{Index: r.state.Index(), Driver: v}, true
}

// DriverDetailOf converts a reply to JSON.
func DriverDetailOf(reply *clusterpb.ShowDriverReply) *DriverDetail {
	return &DriverDetail{Index: reply.GetIndex(), Driver: DriverOf(reply.GetDriver()), DiskBytes: reply.GetDiskBytes()}
}
