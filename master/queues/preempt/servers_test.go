package preempt

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

// withServer runs a test in a world whose giver is the application of a server, with one executor.
func withServer(t *testing.T, queues bool, f func(w *world, server func() *fsm.Driver)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{Machine: fsmtest.New(t), t: t, endTerm: func() {}, shows: busy, jobs: noJobs,
			counted: map[Action]int{}}
		w.Worker("w")
		if queues {
			w.configure(func(*fsm.QueueConfig) {})
		}
		id := w.submitDriver("ana", 1024, &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, Name: "a"}})
		w.servers = map[string]bool{id: false}
		w.failOver()
		defer func() { w.endTerm() }()
		w.pass(time.Second)
		r := w.AppRequest(1)
		r.App.DriverID, r.App.Profiles[0].Target = id, 1
		var done fsm.AppRegistered
		w.Do(r, &done)
		w.giver, _ = w.State().App(done.AppID)
		w.pass(maxReportLag)
		f(w, func() *fsm.Driver { d, _ := w.State().Driver(id); return d })
		if err := w.State().Invariants(); err != nil {
			t.Error(err)
		}
	})
}

func (w *world) submitDriver(user string, memoryMB int, service *fsm.Server) string {
	var done fsm.DriverSubmittedResult
	w.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{Cores: 1, MemoryMB: memoryMB,
		Release: fsmtest.Release, User: user, Server: service}}, &done)
	return done.DriverID
}

func TestIdleServerYieldsAcrossFailovers(t *testing.T) {
	t.Parallel()
	for _, queues := range []bool{false, true} {
		withServer(t, queues, func(w *world, server func() *fsm.Driver) {
			w.servers[server().ID] = true
			w.pass(time.Second)
			since := server().Server.IdleSince
			w.failOver()
			w.pass(time.Minute)
			w.expectActivity("idle", fsm.AppIdle)
			if since == 0 || server().Server.IdleSince != since || w.commits != 1 {
				w.t.Fatalf("idle since %d, then %+v, after %d commits", since, server().Server, w.commits)
			}
			job := w.submit("ben")
			w.pass(time.Second)
			w.expect("claimed", w.giver, 0, 0, 1)
			w.failOver()
			w.exit()
			w.pass(time.Second)
			w.expect("yielded", job, 8, 0, 0)

			w.Do(&fsm.SetServerIdle{ID: server().ID}, nil) // by a gateway
			w.pass(3 * time.Second)
			w.expectActivity("woken, with an outdated report", fsm.AppActive)
		})
	}
}

// A streaming query with a long trigger interval runs neither tasks nor jobs.
func TestServerInUseIsNeverIdle(t *testing.T) {
	t.Parallel()
	withServer(t, true, func(w *world, server func() *fsm.Driver) {
		w.shows = idle
		w.pass(2 * time.Minute)
		if w.expectActivity("streaming", fsm.AppActive); server().Idle() || w.commits != 0 {
			t.Errorf("%+v after %d commits", server().Server, w.commits)
		}
	})
}

func TestIdleServerIsStoppedForItsMemory(t *testing.T) {
	t.Parallel()
	withServer(t, false, func(w *world, server func() *fsm.Driver) {
		w.submitDriver("ben", w.State().Capacity().MemoryMB, nil)
		if w.pass(time.Minute); server().Ending() {
			w.t.Fatal("a server in use was stopped")
		}
		w.servers[server().ID] = true
		w.pass(maxReportLag + time.Second)
		if !server().Ending() || server().Server.Withdrawn != fsm.WithdrawnIdle {
			t.Errorf("%+v", server().Server)
		}
	})
}

// A query that begins just before the server is recorded as idle has nothing to wake. Only a later report
// shows it.
func TestServerIsNotStoppedOnAnOutdatedReport(t *testing.T) {
	t.Parallel()
	withServer(t, false, func(w *world, server func() *fsm.Driver) {
		w.submitDriver("ben", w.State().Capacity().MemoryMB, nil)
		w.servers[server().ID] = true
		w.pass(3 * time.Second)
		w.servers[server().ID] = false
		if w.pass(time.Minute); server().Ending() {
			t.Error("a server was stopped during its query")
		}
	})
}

func TestServerIsNotStoppedWithoutReports(t *testing.T) {
	t.Parallel()
	withServer(t, false, func(w *world, server func() *fsm.Driver) {
		w.servers[server().ID] = true
		w.pass(time.Minute)
		delete(w.servers, server().ID)
		w.failOver()
		w.submitDriver("ben", w.State().Capacity().MemoryMB, nil)
		if w.pass(time.Minute); server().Ending() {
			w.t.Fatal("a server was stopped, although this leader does not know whether it is still idle")
		}
		w.servers[server().ID] = true
		if w.pass(time.Second); !server().Ending() {
			t.Error("the server was not stopped after a report")
		}
	})
}
