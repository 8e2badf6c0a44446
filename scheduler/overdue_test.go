package scheduler_test

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const minute = 60_000

// single submits an application with one executor now.
func (c *shared) single(who string, cores int) string {
	return c.submit(who, executorsOf(cores, 1024), func(a *fsm.App) { a.MaxCores, a.Submitted = cores, c.at })
}

func TestCapacityIsKeptOnlyBehindRecentWork(t *testing.T) {
	c := newShared(t, 1, 4)
	old := c.single("ana", 1)
	c.place()
	large := c.single("ben", 4)
	c.at += 10 * minute
	recent := c.single("cy", 1)
	c.round()
	c.wantCores([]string{large, recent}, 0, 1)

	c.apply(&fsm.FinishApplication{AppID: old, State: fsm.AppFinished}, nil)
	late := c.single("di", 1)
	c.round()
	c.wantCores([]string{large, late}, 0, 0)
	c.wantExplained(late, scheduler.WaitsForRoom, "worker w1 is kept for an overdue request")

	for again := c.place().Again; again != 0; again = c.place().Again {
		c.at = again
	}
	c.wantCores([]string{large, recent, late}, 0, 1, 1)
	if c.at > 21*minute {
		t.Errorf("capacity was kept until minute %d, want 20", c.at/minute)
	}
}

func TestUserExchangesExecutorsForTheOnlyGPU(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("gpu", 4, 16<<10, accelerated(1, 0))
	apps := []string{c.submit("ana", executorsOf(1, 1024))}
	c.place()
	c.worker("plain", 4, 16<<10)
	apps = append(apps, c.submit("ben", executorsOf(1, 1024)))
	c.place()
	apps = append(apps, c.submit("ben", executorsOf(1, 1024), func(a *fsm.App) {
		a.Profiles[0].Resources = []fsm.ResourceAmount{{Name: "gpu", Amount: 1}}
	}))
	c.round()
	c.wantCores(apps, 4, 4, 0)
	for range 3 {
		c.at += minute
		c.round()
		c.wantCores(apps[2:], 1)
	}
}
