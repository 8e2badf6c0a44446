package view

import (
	"cmp"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/releases"
)

// App is an application in JSON.
type App struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Admission
	State              string  `json:"state"`
	Submitted          Time    `json:"submitted"`
	Started            Time    `json:"started"` // when its first executor was running
	Ended              Time    `json:"ended"`
	EndedBy            *Origin `json:"endedBy"` // null unless a client killed it
	Message            string  `json:"message"` // why it ended, or why it cannot work
	Release            string  `json:"release"` // Spark version
	Cores              int32   `json:"cores"`
	MaxCores           *int32  `json:"maxCores"` // null: no limit
	MemoryMB           int32   `json:"memoryPerExecutorMb"`
	RunningExecutors   int32   `json:"runningExecutors"`
	Driver             string  `json:"driver"`             // host:port
	UI                 string  `json:"ui"`                 // empty if the caller may not open it
	DriverID           string  `json:"driverId"`           // the cluster-mode driver that started it
	Idle               bool    `json:"idle"`               // it has run no task for a while
	Preempting         bool    `json:"preempting"`         // preempted executors have not exited yet
	PreemptedExecutors int32   `json:"preemptedExecutors"` // among its known executors
	// MemoryPeaks are the highest among its executors of the default profile; null if none was measured.
	MemoryPeaks  *MemoryPeaks `json:"memoryPeaks"`
	MemoryAdvice string       `json:"memoryAdvice"` // which executor memory to request instead
	// NonHeap is requested in addition to MemoryMB; null if there is none.
	NonHeap *NonHeap `json:"nonHeap"`
}

// Condition returns the state with what restricts the application: "RUNNING", "RUNNING (idle, preempting)".
func (a App) Condition() string {
	return condition(a.State, qualifier{"held", a.HeldBy != ""}, qualifier{"idle", a.Idle},
		qualifier{"preempting", a.Preempting})
}

// Attributes returns the attributes that do not have their default value.
func (a App) Attributes() []Attribute {
	all := addAttributes(a.Admission.Attributes(), Attribute{"idle", "Idle", a.Idle},
		Attribute{"preempting", "Preempting", a.Preempting},
		Attribute{"preemptedexecutors", "Preemptions", int(a.PreemptedExecutors)})
	all = a.NonHeap.addTo(all, " per executor")
	return memoryAttributes(all, a.MemoryPeaks, a.MemoryMB, " per executor", a.MemoryAdvice)
}

// App returns the view of an application.
func (r *Reader) App(a *fsm.App) *clusterpb.AppView {
	v := &clusterpb.AppView{
		Id: a.ID, Name: a.Name, User: a.User, Owner: r.appOwner(a),
		Queue: a.Admission.Queue, Priority: int32(a.Admission.Priority), Labels: a.Admission.Labels,
		State: a.State.String(), SubmittedMs: a.Submitted, StartedMs: a.Started, EndedMs: a.Ended,
		EndedBy: OriginView(a.EndedBy), Message: a.Message,
		Release: releases.DescribeLabel(a.Release), Cores: int32(a.Cores), RunningExecutors: int32(a.Running),
		Driver: config.HostPort(a.DriverHost, a.DriverPort), UiUrl: a.UIURL, DriverId: a.DriverID,
		MemoryPeaks: peaksView(a.Peaks),
	}
	if !a.State.Ended() {
		v.Message = scheduler.UnreachableDriver(r.state, a, r.now)
		v.HeldBy, v.Idle = holders[a.Admission.Hold], a.Activity != fsm.AppActive
	}
	for e := range r.executorsOf(a) {
		if e.Preemption != nil {
			v.PreemptedExecutors++
			v.Preempting = v.GetPreempting() || e.Preempting() && !a.State.Ended()
		}
	}
	if r.MayReadApp(a) {
		v.Message = withPrivateFiles(v.GetMessage(), a)
		v.MemoryAdvice = r.executorAdvice(a)
	} else {
		v.UiUrl, v.Message = "", withhold(v.GetState(), v.GetMessage())
	}
	if a.MaxCores < fsm.Unlimited {
		v.MaxCores = int32(a.MaxCores)
	}
	if def, ok := a.Profile(0); ok {
		v.MemoryMb, v.NonHeap = int32(def.HeapMB()), convert.ToProtoNonHeap(def.NonHeap)
	}
	return v
}

// AppOf converts a view to JSON.
func AppOf(a *clusterpb.AppView) App {
	out := App{
		ID: a.GetId(), Name: a.GetName(), Admission: admissionOf(a),
		State: a.GetState(), Submitted: Time(a.GetSubmittedMs()), Started: Time(a.GetStartedMs()),
		Ended: Time(a.GetEndedMs()), EndedBy: OriginOf(a.GetEndedBy()), Message: a.GetMessage(),
		Release: a.GetRelease(), Cores: a.GetCores(), MemoryMB: a.GetMemoryMb(),
		RunningExecutors: a.GetRunningExecutors(),
		Driver:           a.GetDriver(), UI: a.GetUiUrl(), DriverID: a.GetDriverId(),
		Idle: a.GetIdle(), Preempting: a.GetPreempting(), PreemptedExecutors: a.GetPreemptedExecutors(),
		MemoryPeaks: peaksOf(a.GetMemoryPeaks()), MemoryAdvice: a.GetMemoryAdvice(), NonHeap: nonHeapOf(a.GetNonHeap()),
	}
	if limit := a.GetMaxCores(); limit > 0 {
		out.MaxCores = &limit
	}
	return out
}

// Duration returns the milliseconds from the application's submission until it ended, or until now.
func (a App) Duration(now int64) int64 { return cmp.Or(int64(a.Ended), now) - int64(a.Submitted) }

// Requested returns how many executors and cores an application wants; 0 if it has set no limit.
func Requested(a *fsm.App) (executors, cores int) {
	for i := range a.Profiles {
		p := &a.Profiles[i]
		n := p.Target
		if p.Cores > 0 && a.MaxCores < fsm.Unlimited {
			n = min(n, a.MaxCores/p.Cores)
		}
		if n >= fsm.Unlimited {
			return 0, 0
		}
		executors += n
		cores += n * p.Cores
	}
	return executors, min(cores, a.MaxCores)
}

// appOwner returns the principal of an application. Records from before state format 4 have none, but
// may have the account of a secret, or a cluster-mode driver with an owner.
func (r *Reader) appOwner(a *fsm.App) string {
	owner := cmp.Or(a.Admission.Principal, a.Owner)
	if owner == "" && a.DriverID != "" {
		if d, ok := r.FindDriver(a.DriverID); ok {
			return driverOwner(d)
		}
	}
	return owner
}

// AppList is a list of applications: the active ones, then the completed ones, each oldest first.
type AppList struct {
	Index     uint64 `json:"index"`
	Apps      []App  `json:"apps"`
	NotListed int    `json:"notListed"` // completed applications that were omitted
}

// ListApps returns all active and retained applications.
func (r *Reader) ListApps() *clusterpb.ListAppsReply {
	out := &clusterpb.ListAppsReply{Index: r.state.Index()}
	for _, a := range r.Apps() {
		out.Apps = append(out.Apps, r.App(a))
	}
	return out
}

// AppListOf converts the applications that a filter selects to JSON.
func AppListOf(reply *clusterpb.ListAppsReply, f Filter) *AppList {
	out := &AppList{Index: reply.GetIndex(), Apps: []App{}}
	for _, v := range reply.GetApps() {
		switch a := AppOf(v); {
		case !f.selectsApp(&a):
		case a.Ended != 0 && f.HidesCompleted():
			out.NotListed++
		default:
			out.Apps = append(out.Apps, a)
		}
	}
	return out
}

func (f Filter) selectsApp(a *App) bool {
	return f.matches(a.State, a.ID, a.Name, a.Driver) && f.admits(a.Admission)
}

// SelectApp is SelectDriver for an application.
func (r *Reader) SelectApp(a *fsm.App, f Filter) (out App, selected bool) {
	if !f.mayMatch(a.State.String(), a.Admission.Queue) {
		return App{}, false
	}
	out = AppOf(r.App(a))
	return out, f.selectsApp(&out)
}

// AppDetail is an application with its executors, and the reasons why it is pending.
type AppDetail struct {
	Index uint64 `json:"index"`
	App
	Executors []Executor `json:"executors"` // including the most recently removed ones
	Waiting   []Pending  `json:"waiting"`
	DiskBytes int64      `json:"diskBytes"` // work and scratch space of its executors
}

// ShowApp returns an active or retained application with its executors.
func (r *Reader) ShowApp(id string) (*clusterpb.ShowAppReply, bool) {
	a, ok := r.FindApp(id)
	if !ok {
		return nil, false
	}
	out := &clusterpb.ShowAppReply{Index: r.state.Index(), App: r.App(a), Executors: each(r.Executors(a), ExecutorView)}
	if !a.State.Ended() {
		for _, w := range r.waitsFor(a.ID) {
			if w.App == a.ID {
				out.Waiting = append(out.Waiting, waitingView(w))
			}
		}
	}
	return out, true
}

// AppDetailOf converts a reply to JSON.
func AppDetailOf(reply *clusterpb.ShowAppReply) *AppDetail {
	return &AppDetail{Index: reply.GetIndex(), App: AppOf(reply.GetApp()),
		Executors: each(reply.GetExecutors(), ExecutorOf), Waiting: PendingOf(reply.GetWaiting()),
		DiskBytes: reply.GetDiskBytes()}
}
