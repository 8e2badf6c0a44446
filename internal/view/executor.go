package view

import (
	"iter"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Executor is an executor in JSON.
type Executor struct {
	ID          int32        `json:"id"`
	Profile     int32        `json:"profile"` // resource profile
	Worker      string       `json:"worker"`
	Host        string       `json:"host"`
	Cores       int32        `json:"cores"`
	MemoryMB    int32        `json:"memoryMb"`
	State       string       `json:"state"`
	Launched    Time         `json:"launched"`
	Changed     Time         `json:"changed"` // when it entered its state
	Message     string       `json:"message"`
	ExitStatus  *int32       `json:"exitStatus"`
	ExitReason  string       `json:"exitReason"`  // the usual cause of the exit status; or empty
	Preempted   string       `json:"preempted"`   // fair_share, guarantee, priority, idle, hold or loan; or empty
	MemoryPeaks *MemoryPeaks `json:"memoryPeaks"` // null unless it was measured
	// ProtectedWork is what its loss would destroy, such as "cached data"; or empty.
	ProtectedWork string `json:"protectedWork"`
}

// Executors returns the known executors of an active or retained application, without the failure
// reasons that the caller may not read.
func (r *Reader) Executors(a *fsm.App) []*fsm.Executor {
	all := slices.Collect(r.executorsOf(a))
	if !r.MayReadApp(a) {
		for i, e := range all {
			public := *e
			public.Message = withhold(e.State.String(), e.Message)
			all[i] = &public
		}
	}
	return all
}

func (r *Reader) executorsOf(a *fsm.App) iter.Seq[*fsm.Executor] {
	if !a.State.Ended() {
		return r.state.Executors(a)
	}
	r.indexCompleted()
	return slices.Values(r.executors[a.Seq])
}

// ExecutorView returns the view of an executor.
func ExecutorView(e *fsm.Executor) *clusterpb.ExecutorView {
	v := &clusterpb.ExecutorView{
		Id: int32(e.ID), Profile: int32(e.Profile), WorkerId: e.WorkerID, Host: e.WorkerHost, Cores: int32(e.Cores),
		MemoryMb: int32(e.MemoryMB), State: e.State.String(), LaunchedMs: e.Launched, ChangedMs: e.Changed,
		Message: e.Reason(), MemoryPeaks: peaksView(e.Peaks),
	}
	if e.Preemption != nil {
		v.Preempted = e.Preemption.Cause().Reason.String()
	}
	if e.Protected() {
		v.ProtectedWork = e.Loss.String()
	}
	if e.ExitStatus != nil {
		status := int32(*e.ExitStatus)
		v.ExitStatus = &status
	}
	return v
}

// ExecutorOf converts a view to JSON.
func ExecutorOf(e *clusterpb.ExecutorView) Executor {
	_, cause := ExplainExit(e)
	return Executor{
		ID: e.GetId(), Profile: e.GetProfile(), Worker: e.GetWorkerId(), Host: e.GetHost(), Cores: e.GetCores(),
		MemoryMB: e.GetMemoryMb(), State: e.GetState(), Launched: Time(e.GetLaunchedMs()),
		Changed: Time(e.GetChangedMs()), Message: e.GetMessage(), ExitStatus: e.ExitStatus, Preempted: e.GetPreempted(),
		ExitReason: cause, MemoryPeaks: peaksOf(e.GetMemoryPeaks()), ProtectedWork: e.GetProtectedWork(),
	}
}

// Condition returns the state, and whether preemption caused it: "DECOMMISSIONED (preempted)".
func (e Executor) Condition() string {
	return condition(e.State, qualifier{"preempted", e.Preempted != ""})
}

// Active reports whether the executor still holds resources, as a decommissioned one does until it exits.
func (e Executor) Active() bool {
	for s := fsm.ExecutorLaunching; s <= fsm.ExecutorDecommissioned; s++ {
		if s.String() == e.State {
			return !s.Finished()
		}
	}
	return true // do not hide a state of a newer master
}

// ExecutorList is the executors of one application.
type ExecutorList struct {
	Index     uint64     `json:"index"`
	App       string     `json:"app"`
	Executors []Executor `json:"executors"`
	NotListed int        `json:"notListed"` // removed executors that were omitted
}

// ExecutorList returns the active executors of the application, or all of them.
func (a *AppDetail) ExecutorList(all bool) *ExecutorList {
	listed := slices.DeleteFunc(slices.Clone(a.Executors), func(e Executor) bool { return !all && !e.Active() })
	return &ExecutorList{Index: a.Index, App: a.ID, Executors: listed, NotListed: len(a.Executors) - len(listed)}
}
