package master

import (
	"context"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/quorum/progress"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

type hookedMachine struct {
	raftnode.Machine
	before func(progress.Cause)
}

func (m hookedMachine) Apply(index, term uint64, cmds [][]byte) [][]byte {
	m.before(progress.Apply)
	return m.Machine.Apply(index, term, cmds)
}

// withFault gives the master whose ID is in victim a fault, until the test ends.
func withFault(t *testing.T, cause progress.Cause, victim *atomic.Value) func(*Config) {
	return func(cfg *Config) {
		id := cfg.ID
		has := func(c progress.Cause) bool { return c == cause && victim.Load() == id }
		hang := func(c progress.Cause) {
			for has(c) && delay.For(t.Context(), 10*time.Millisecond) {
			}
		}
		cfg.beforeStep = hang
		cfg.wrapMachine = func(m raftnode.Machine) raftnode.Machine { return hookedMachine{m, hang} }
		cfg.progressDeps = func(d *progress.Deps) {
			ignoreLockout(d)
			d.CPUWait = func() time.Duration { return 0 } // other tests share this process
			d.OutOfDescriptors = func() bool { return has(progress.Descriptors) }
		}
	}
}

func TestLeaderWithoutProgressHandsOver(t *testing.T) {
	t.Parallel()
	for cause, text := range map[progress.Cause]string{
		progress.Apply: "state machine is stalled", progress.Dispatch: "event dispatch is stalled",
		progress.Schedule: "scheduler is stalled", progress.Descriptors: "out of file descriptors",
	} {
		t.Run(string(cause), func(t *testing.T) {
			t.Parallel()
			var victim atomic.Value
			masters, side := openThree(t, withFault(t, cause, &victim)), workerSide(t)
			m := leaderOf(t, masters)
			others := slices.DeleteFunc(slices.Clone(masters), func(o *Master) bool { return o == m })
			session(t, m, side, helloOf(side, "w1")).welcome()
			victim.Store(m.cfg.ID)
			began := time.Now()
			restOf(t, others[0]).ask("POST", "create", submissionBody())
			next := leaderOf(t, others)
			nextOf(session(t, next, side, helloOf(side, "w1")), (*clusterpb.MasterMessage).GetLaunchDriver)
			t.Logf("launched after %s", time.Since(began))

			eventually(t, next, "the status has the cause", func(*fsm.State) bool {
				return !m.Leading() && slices.ContainsFunc(next.quorum.Masters().Masters, func(o view.MasterInfo) bool {
					return o.ID == m.cfg.ID && strings.Contains(o.Problem, text)
				})
			})
			if err := m.ready(t.Context()); !strings.Contains(fmt.Sprint(err), text) {
				t.Errorf("readiness: %v", err)
			}
			if next.node.TransferLeadershipTo(t.Context(), m.cfg.ID) == nil {
				t.Error("it took the leadership back")
			}
		})
	}
}

func TestMasterWhoseLastTermHangsDoesNotKeepTheLeadership(t *testing.T) {
	t.Parallel()
	masters := openThree(t, withFault(t, progress.Term, new(atomic.Value)))
	m := leaderOf(t, masters)
	others := slices.DeleteFunc(slices.Clone(masters), func(o *Master) bool { return o == m })
	m.leader.Load().tasks.Go(func() { <-t.Context().Done() })
	if err := m.node.TransferLeadership(t.Context()); err != nil {
		t.Fatal(err)
	}
	// It accepts the leadership unless the check has failed by now.
	_ = leaderOf(t, others).node.TransferLeadershipTo(t.Context(), m.cfg.ID)
	eventually(t, m, "it reports the cause and follows", func(*fsm.State) bool {
		f := m.progress.Fault()
		return f != nil && f.Cause == progress.Term && !m.node.IsLeader()
	})
	if err := leaderOf(t, others).quorum.Propose(t.Context(), &fsm.RecordAction{Action: "test"}, nil); err != nil {
		t.Error(err)
	}
}

// The worker responds to probes, and nothing more arrives in its session.
func TestLeaderThatWorkersCannotConnectToHandsOver(t *testing.T) {
	t.Parallel()
	masters, side := openThree(t, func(cfg *Config) { cfg.progressDeps = nil }), workerSide(t)
	m := leaderOf(t, masters)
	worker := session(t, m, side, helloOf(side, "w1"))
	worker.silent.Store(true)
	worker.welcome()
	began := time.Now()
	next := leaderOf(t, slices.DeleteFunc(slices.Clone(masters), func(o *Master) bool { return o == m }))
	t.Logf("replaced after %s", time.Since(began))
	eventually(t, m, "it reports the cause", func(*fsm.State) bool {
		return strings.Contains(m.progress.Report().Problem, "workers cannot connect")
	})
	if w, ok := next.fsm.State().Worker("w1"); !ok || w.State == fsm.WorkerDead {
		t.Error("the worker was lost")
	}
}

func TestOnlyMasterReportsThatItMakesNoProgress(t *testing.T) {
	t.Parallel()
	const text = "scheduler is stalled on master m1"
	var victim atomic.Value
	m, side := openOne(t, withFault(t, progress.Schedule, &victim)), workerSide(t)
	victim.Store("m1")
	w := session(t, m, side, helloOf(side, "w1"))
	w.welcome()
	id := restOf(t, m).ask("POST", "create", submissionBody()).SubmissionID
	ready := func(want bool) func(*fsm.State) bool {
		return func(*fsm.State) bool { return (m.ready(context.Background()) == nil) == want }
	}
	eventually(t, m, "the check fails", func(*fsm.State) bool { return m.progress.Fault() != nil })
	eventually(t, m, "it is not ready", ready(false))

	status, err := m.admin.Status(t.Context(), &clusterpb.ClusterStatusRequest{})
	if status.GetHealthy() || !strings.Contains(status.GetProblem(), text) {
		t.Errorf("status: %v, %v", status, err)
	}
	x, err := m.admin.Explain(t.Context(), &clusterpb.ExplainRequest{Id: id})
	if err != nil || !strings.Contains(x.GetExplanations()[0].GetWaiting().GetReason(), text) {
		t.Errorf("explanation: %v, %v", x, err)
	}
	scraped := httptest.NewRecorder()
	m.metrics.Handler(nil).ServeHTTP(scraped, httptest.NewRequest("GET", "/metrics", nil))
	if want := `firesteel_progress_check_failing{cause="schedule"} 1`; !strings.Contains(scraped.Body.String(), want) {
		t.Errorf("the metrics lack %s", want)
	}

	victim.Store("")
	nextOf(w, (*clusterpb.MasterMessage).GetLaunchDriver)
	eventually(t, m, "it is ready", ready(true))
}
