package scheduler_test

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

func (c *shared) wantUnreachable(appID string, at int64, want string) {
	c.t.Helper()
	wantEqual(c.t, "unreachable driver", scheduler.UnreachableDriver(c.state(), c.mustApp(appID), at), want)
}

func TestDriverCountsAsUnreachableForTwoMinutes(t *testing.T) {
	c := newShared(t, 1, 4)
	app := c.running("ana", 2, 1)
	c.wantUnreachable(app, c.at, "")
	c.cutOff(app, 1) // the older executor proves nothing
	c.wantUnreachable(app, c.at+2*minute, "worker w1: connection refused")
	c.wantUnreachable(app, c.at+2*minute+1, "")

	x := scheduler.Explainer{State: c.state(), Settings: c.set, At: c.at}
	want := []scheduler.Wait{{AppID: app, Release: build, Cause: scheduler.DriverUnreachable,
		Reason: "worker w1: connection refused"}}
	wantEqual(t, "Waiting", x.Waiting(), want)
	wantEqual(t, "WaitingByID", x.WaitingByID()(app), want)
	explained, _ := x.Explain(app)
	wantEqual(t, "Explain", explained[0].Wait, want[0])
}

func TestLaterExecutorProvesThatTheDriverIsReachable(t *testing.T) {
	c := newShared(t, 1, 4)
	app := c.running("ana", 1, 1)
	c.cutOff(app, 0)
	c.pass()
	c.wantUnreachable(app, minute, "worker w1: connection refused")
	c.apply(&fsm.ExecutorStateChanged{AppID: app, ID: 1, State: fsm.ExecutorRunning, At: minute}, nil)
	c.wantUnreachable(app, minute+15_000, "worker w1: connection refused")
	c.wantUnreachable(app, minute+15_001, "")
}

func TestDriverIsUnreachableWhileAnExecutorKeepsTrying(t *testing.T) {
	c := newShared(t, 1, 4)
	app := c.running("ana", 1, 1)
	c.apply(&fsm.ExecutorStateChanged{AppID: app, State: fsm.ExecutorRunning, DriverUnreachable: true,
		Message: "timeout"}, nil)
	c.wantUnreachable(app, 10*minute, "worker w1: timeout")
}

func TestNothingYieldsToAnApplicationWithAnUnreachableDriver(t *testing.T) {
	t.Parallel()
	for name, fill := range map[string]func(c *shared){
		"executors": func(c *shared) { c.running("ana", 4, 1) },
		"loan":      func(c *shared) { c.lend(c.loan(c.running("ana", 1, 1), 0, 15<<10)) },
		"idle server": func(c *shared) {
			server := c.submitHistoryServer(16 << 10)
			c.place()
			c.setIdle(true, server)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			app := c.running("ben", 1, 1)
			c.cutOff(app, 0)
			c.apply(&fsm.HoldWork{ID: app}, nil)
			fill(c)
			c.apply(&fsm.HoldWork{ID: app, Resume: true}, nil)
			c.wantVictims()
			c.wantStopped()
		})
	}
}
