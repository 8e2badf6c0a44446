package master

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/internal/preempt"
	"github.com/firesteel/firesteel/scheduler"
)

// preemption returns the part of a term that preempts executors.
func (d *leader) preemption(activity *preempt.Activity) component {
	c := preempt.NewController(d.preemptionDeps(activity))
	return component{handle: c.Handle, run: c.Run}
}

// idleDetection returns the part of a term that finds idle applications.
func (d *leader) idleDetection(activity *preempt.Activity) component {
	return component{run: preempt.NewIdleDetector(d.preemptionDeps(activity)).Run}
}

// preemptionDeps returns what the preemption controller and the idle detector need of this term.
func (d *leader) preemptionDeps(activity *preempt.Activity) preempt.Deps {
	return preempt.Deps{
		Log: d.log, State: d.m.fsm.State, Propose: d.m.quorum.ProposeLocal, Activity: activity,
		Plan: func(s *fsm.State, at int64, since func(string) int64) []fsm.Claim {
			in := scheduler.PreemptInput{At: at, Exclude: d.excluded, Since: since}
			return scheduler.Preempt(s, d.m.scheduling, in)
		},
		Reschedule: d.scheduling.trigger, HasRunningJobs: d.m.proxy.HasRunningJobs,
		Count: func(a preempt.Action, r fsm.PreemptReason) { d.m.metrics.Preempted(string(a), r.String()) },
	}
}
