package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

func (c *shared) finish(id string) {
	c.apply(&fsm.FinishApplication{AppID: id, State: fsm.AppFinished}, nil)
}

func TestOverdueRequestStartsBesideOtherObstacles(t *testing.T) {
	for name, prepare := range map[string]func(c *shared){
		"requests that fit no worker": func(c *shared) {
			for i := range 100 {
				c.single("cy", 100+i)
			}
		},
		"an idle server": func(c *shared) {
			server := c.submitHistoryServer(1024)
			c.place()
			c.setIdle(true, server)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			prepare(c)
			small := c.single("ana", 1)
			c.place()
			c.at++
			large := c.submit("ben", executorsOf(1, 16<<10), func(a *fsm.App) { a.Submitted = c.at })
			for i := range 5 {
				c.at += minute
				next := c.single(fmt.Sprint("user", i), 1)
				c.round()
				c.finish(small)
				for _, d := range scheduler.ServersToStop(c.state(), c.set, scheduler.PreemptInput{At: c.at}) {
					c.apply(&fsm.DriverStateChanged{ID: d.ID, State: fsm.DriverKilled}, nil)
				}
				c.round()
				small = next
			}
			c.wantCores([]string{large}, 1)
		})
	}
}

func TestPreemptedApplicationKeepsItsPriority(t *testing.T) {
	c := newShared(t, 1, 4)
	low := c.single("ana", 4)
	c.place()
	c.worker("gpu", 1, 4096, accelerated(1, 0))
	high := c.submit("ana", executorsOf(1, 1024), func(a *fsm.App) { a.Admission.Priority = 5 })
	c.place()
	ben := c.submit("ben", executorsOf(1, 1024), func(a *fsm.App) {
		a.Profiles[0].Resources = []fsm.ResourceAmount{{Name: "gpu", Amount: 1}}
	})
	c.apply(&fsm.PreemptExecutors{At: c.at, Claims: c.claims(minute)[:1]}, nil)
	c.wantCores([]string{high, low}, 0, 4)
	c.round()
	c.wantCores([]string{high, low, ben}, 4, 0, 1)
}

func TestClaimantGetsNewCapacityBeforeItsVictims(t *testing.T) {
	c := newShared(t, 1, 4)
	ana := c.submit("ana", executorsOf(1, 1024))
	c.place()
	ben := c.submit("ben", executorsOf(1, 1024), func(a *fsm.App) { a.Profiles[0].Target = 2 })
	victims := c.preempt()
	c.worker("added", 2, 4096)
	c.place()
	c.wantCores([]string{ana, ben}, 2, 2)

	c.lend(c.loan(ana, victims[0].ID, 1024))
	for i, want := range []bool{false, true} { // a loan could not be reclaimed from a spared executor
		e, _ := c.state().Executor(c.mustApp(ana), victims[i].ID)
		if got := scheduler.Spared(c.state())(e); got != want {
			t.Errorf("executor %d is spared: %v, want %v", e.ID, got, want)
		}
	}
}

func TestAdmissionDoesNotCountOnAFullDisk(t *testing.T) {
	c := newShared(t, 2, 8)
	c.apply(&fsm.SetDiskPressure{ID: "w2", Reason: "full", At: 1}, nil)
	c.batch(7)
	c.batch(7)
	in := scheduler.Input{At: c.at, Exclude: scheduler.Obstructed(c.state(), c.at)}
	if placed := scheduler.Plan(c.state(), c.set, in).Plan.Drivers; len(placed) != 1 {
		t.Errorf("placed %v, want one driver", placed)
	}
}
