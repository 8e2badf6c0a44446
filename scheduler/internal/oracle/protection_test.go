package oracle

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// migration is the time that blocks take to reach another executor.
const migration = 10

// reportLoss does what the worker of an executor and the leader do when its job has started a task there.
func (c *cluster) reportLoss(e *fsm.Executor) {
	i := slices.IndexFunc(c.runs, func(r *run) bool { return r.app == e.AppID })
	if loss := c.runs[i].loss; loss != fsm.LossNone {
		c.apply(&fsm.SetLosses{Executors: []fsm.ExecutorLoss{{AppID: e.AppID, ID: e.ID, Loss: loss}}, At: c.at()}, nil)
	}
}

// checkNothingIsLost checks the executors that preemption or a pool has just decommissioned.
func (c *cluster) checkNothingIsLost() {
	s := c.state()
	for _, e := range c.executors() {
		instance := s.Instance(e.WorkerID)
		isTaken := e.Preemption != nil || instance != nil && instance.State == fsm.InstanceDraining
		if !isTaken || e.Loss == fsm.LossNone {
			continue
		}
		a, _ := s.App(e.AppID)
		isStranded := e.Loss == fsm.LossBlocks && a.Running == 0 && c.faults == nil
		if e.Stopping() || e.Loss == fsm.LossBarrier || e.Loss == fsm.LossFixedBlocks || isStranded {
			c.violate("loss", "%s is taken with %s", e.Key(), e.Loss)
		}
	}
}

func TestIncidentsWithProtectedWork(t *testing.T) {
	short := job{kind: array, user: "B", executor: oneCore, executors: 1, arrives: 100, work: 5}
	for name, w := range map[string]workload{
		"a barrier stage": {workers: []size{tiny}, jobs: []job{short,
			{kind: client, user: "A", executor: oneCore, work: 900, loss: fsm.LossBarrier}}},
		"commands without retries": {workers: []size{tiny}, jobs: []job{short,
			{kind: array, user: "A", executor: oneCore, work: 900, loss: fsm.LossCommand}}},
		"the cores of a paused notebook": {workers: []size{tiny}, jobs: []job{
			{kind: notebook, user: "A", executor: oneCore, executors: 1, work: 10, loss: fsm.LossBlocks},
			{kind: array, user: "B", executor: size{cores: 2, gib: 1}, executors: 1, arrives: 100, work: 5}}},
		"the memory of a paused notebook": {workers: []size{tiny}, jobs: []job{
			{kind: notebook, user: "A", executor: oneCore, executors: 1, work: 10, loss: fsm.LossBlocks},
			{kind: array, user: "B", executor: size{cores: 1, gib: 3}, executors: 1, arrives: 100, work: 5}}},
	} {
		t.Run(name, func(t *testing.T) { checkAll(t, 1, func(int) workload { return w }) })
	}
}

func TestProtectedWork(t *testing.T) {
	checkSeeded(t, 3200, func(choose choices) workload { return withProtectedJobs(choose, largerCase(choose)) })
}

func TestProtectedWorkWithPools(t *testing.T) {
	checkSeeded(t, 1600, func(choose choices) workload {
		w := workload{workers: someWorkers(choose, choose(3)), pools: []pool{somePool(choose)}}
		return withProtectedJobs(choose, withJobs(choose, w))
	})
}

// withProtectedJobs gives about half of the jobs work that cannot be repeated.
func withProtectedJobs(choose choices, w workload) workload {
	for i := range w.jobs {
		j := &w.jobs[i]
		switch {
		case choose(2) == 0:
		case j.kind == array || j.kind == detached:
			j.loss = fsm.LossCommand
		case j.kind == notebook:
			j.loss = pick(choose, fsm.LossBlocks, fsm.LossBlocks, fsm.LossFixedBlocks)
		default:
			j.loss = pick(choose, fsm.LossBlocks, fsm.LossBarrier, fsm.LossFixedBlocks)
		}
	}
	return w
}
