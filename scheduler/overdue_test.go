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

// behindRecentWork submits a large request that has to wait for small work, and returns it when it becomes
// overdue. The only other work is then a small request that was placed 15 s earlier.
func (c *shared) behindRecentWork(small func(user string) string, large func() string) (overdue, recent string) {
	old := small("ana")
	c.place()
	overdue = large()
	submitted := c.at
	c.at += 45_000
	recent = small("cy")
	c.place()
	c.end(old)
	c.at = submitted + minute
	return overdue, recent
}

func (c *shared) oneCore(user string) string { return c.single(user, 1) }

func (c *shared) fourCores() string { return c.wanting("ben", 1, 4) }

func TestRequestIsOverdueAfterAMinute(t *testing.T) {
	t.Parallel()
	oneCoreDriver := func(c *shared, user string) string { return c.driverOf(user, 1) }
	for _, tt := range []struct {
		name  string
		cores int
		limit func(*fsm.QueueSpec)
		small func(c *shared, user string) string
		large func(c *shared) string
	}{
		{name: "executor", cores: 4, small: (*shared).oneCore, large: (*shared).fourCores},
		{name: "driver", cores: 4, small: (*shared).oneCore,
			large: func(c *shared) string { return c.driverOf("ben", 4) }},
		{name: "behind drivers", cores: 4, small: oneCoreDriver, large: (*shared).fourCores},
		{name: "max", cores: 16, limit: queueMax(4), small: (*shared).oneCore, large: (*shared).fourCores},
		{name: "maxPerUser", cores: 16, limit: userMax(4), large: (*shared).fourCores,
			small: func(c *shared, _ string) string { return c.oneCore("ben") }},
		{name: "driverShare", cores: 8, small: oneCoreDriver,
			large: func(c *shared) string { return c.driverOf("ben", 6) }},
		{name: "memory of Connect clients", cores: 4,
			small: (*shared).submitClientNow,
			large: func(c *shared) string { return c.wanting("ben", 1, 1, executorsOf(1, 16<<10)) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, tt.cores, queue("default", tt.limit))
			large, recent := c.behindRecentWork(func(user string) string { return tt.small(c, user) },
				func() string { return tt.large(c) })
			due := c.at
			late := tt.small(c, "di")
			if out := scheduler.Plan(c.state(), c.set, scheduler.Input{At: due - 1}); out.KeptFor != "" || out.Empty() {
				t.Errorf("a millisecond earlier: got %+v, want a placement of %s", out, late)
			}
			c.at = due
			out := c.place()
			wantEqual(t, "capacity is kept for", out.KeptFor, large)
			wantEqual(t, "time of the next pass", out.Again, due+10_000)
			c.wantOn(late)
			c.wantVictims()
			c.end(recent)
			c.place()
			c.wantOn(large, "w1")
		})
	}
}

func (c *shared) submitClientNow(user string) string {
	return c.driverOf(user, 0, func(d *fsm.Driver) { d.Client = &fsm.ConnectClient{User: user, Server: "default"} })
}

func TestRecentDriverGetsItsFirstExecutorFromKeptCapacity(t *testing.T) {
	c := newShared(t, 1, 4)
	large, driver := c.behindRecentWork(func(user string) string { return c.driverOf(user, 1) }, c.fourCores)
	late, app := c.oneCore("di"), c.wanting("cy", 2, 1, withDriver(driver))
	for range 2 {
		c.round()
		c.wantCores([]string{large, late, app}, 0, 0, 1)
	}
}

func TestRecentClientGetsItsServerFromKeptCapacity(t *testing.T) {
	c := newShared(t, 1, 4)
	large, _ := c.behindRecentWork(c.submitClientNow,
		func() string { return c.wanting("ben", 1, 1, executorsOf(1, 16<<10)) })
	serverOf := func(user string) string {
		return c.driverOf(user, 1, func(d *fsm.Driver) {
			d.Server = &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: user, Name: "default"}}
		})
	}
	unrelated, server := serverOf("di"), serverOf("cy")
	c.place()
	c.wantOn(server, "w1")
	app := c.wanting("cy", 1, 1, withDriver(server))
	c.place()
	c.wantCores([]string{large, app}, 0, 1)
	c.wantOn(unrelated)
}

func TestEarlierRequestsAvoidTheKeptWorker(t *testing.T) {
	c := newShared(t, 1, 4, queue("default", nil), queue("etl", guaranteed(4)))
	c.set.SpreadOutDrivers = false
	c.behindRecentWork(c.oneCore, c.fourCores)
	c.worker("w2", 2, 8192)
	driver, app := c.driverOf("di@etl", 1), c.wanting("di@etl", 1, 1)
	c.place()
	c.wantOn(driver, "w2")
	c.wantOn(app, "w2")
}

func TestWorkerThatLacksLeastIsKept(t *testing.T) {
	c := newShared(t, 0, 0)
	large := c.fourCores()
	c.apply(&fsm.HoldWork{ID: large}, nil)
	c.at += 10 * minute
	for _, w := range []struct {
		id   string
		used int
	}{{id: "a", used: 3}, {id: "b", used: 1}, {id: "c", used: 2}} {
		c.worker(w.id, 4, 16<<10, labelled(w.id))
		c.running("user-"+w.id, 1, w.used, withLabel(w.id))
	}
	c.apply(&fsm.HoldWork{ID: large, Resume: true}, nil)
	late := c.wanting("di", 9, 1)
	c.place()
	c.wantOn(late, "c", "a", "c")
}

func TestCapacityIsKeptBehindOldWorkOnlyIfThatIsPreempted(t *testing.T) {
	t.Parallel()
	for mode, wantKept := range map[fsm.PreemptionMode]bool{fsm.PreemptionEnforce: true, fsm.PreemptionObserve: false} {
		t.Run(mode.String(), func(t *testing.T) {
			c := newShared(t, 1, 4)
			c.setMode(mode)
			c.worker("w2", 1, 4096)
			c.wantOn(c.running("eve", 2, 1), "w1", "w2")
			large, _ := c.behindRecentWork(c.oneCore, c.fourCores)
			wantEqual(t, "capacity is kept", c.place().KeptFor == large, wantKept)
		})
	}
}

func TestNoCapacityIsKeptForAHistoryServerOrASecondExecutor(t *testing.T) {
	t.Parallel()
	for name, large := range map[string]func(c *shared) string{
		"History Server": func(c *shared) string { return c.submitHistoryServer(16 << 10) },
		"second executor": func(c *shared) string {
			c.worker("w2", 4, 16<<10)
			return c.wanting("ben", 2, 4)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			c.behindRecentWork(c.oneCore, func() string { return large(c) })
			late := c.oneCore("di")
			wantEqual(t, "capacity is kept for", c.place().KeptFor, "")
			c.wantOn(late, "w1")
		})
	}
}

func TestWaitForAnExecutorBeginsAgain(t *testing.T) {
	c := newShared(t, 1, 4)
	c.at = 1000
	app := c.single("ana", 1)
	wantEqual(t, "after the registration", c.explain(app).Since, 1000)
	c.place()
	c.apply(&fsm.ExecutorStateChanged{AppID: app, State: fsm.ExecutorKilled, At: 2000, MaxRetries: -1}, nil)
	wantEqual(t, "after the exit of an executor", c.explain(app).Since, 2000)
	c.at = 3000
	c.setActivity(app, fsm.AppIdleUnobserved)
	wantEqual(t, "while it is idle", c.explain(app).Since, 2000)
	c.at = 4000
	c.setActivity(app, fsm.AppActive)
	wantEqual(t, "after it has resumed", c.explain(app).Since, 4000)
}

func TestLaterClaimantDoesNotCountOnKeptCapacity(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("small", 1, 4096)
	eve := c.wanting("eve", 2, 1)
	c.place()
	c.worker("large", 4, 16<<10)
	c.behindRecentWork(c.oneCore, c.fourCores)
	c.wantOn(eve, "small", "large")
	c.oneCore("di")
	c.wantVictims(fairShare(eve, 0))
}

func TestUserWithoutSurplusExchangesNothing(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("gpu", 4, 16<<10, accelerated(1, 0))
	c.running("ana", 4, 1)
	c.worker("plain", 4, 16<<10)
	c.running("ben", 1, 4)
	c.wanting("ben", 1, 1, withGPU)
	c.at += minute
	c.wantVictims()
}

func TestNoCapacityIsKeptBehindWorkThatStays(t *testing.T) {
	t.Parallel()
	// Each case returns a request for the whole worker, and has something there that will not leave.
	for name, submit := range map[string]func(c *shared) string{
		"old driver": func(c *shared) string {
			c.driverOf("ana", 1)
			c.place()
			return c.fourCores()
		},
		"its own driver": func(c *shared) string {
			driver := c.driverOf("ben", 1)
			c.at += 45_000
			c.place()
			return c.submit("ben", executorsOf(4, 1024), withDriver(driver))
		},
		"executor of its other profile": func(c *shared) string {
			app := c.wanting("ben", 1, 1)
			c.at += 45_000
			c.place()
			c.request(app, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 1},
				fsm.Profile{ID: 1, Cores: 4, MemoryMB: 1024, Target: 1})
			return app
		},
		"notebook that has paused briefly": func(c *shared) string {
			server, _ := c.notebook("ana", 1024)
			c.setIdle(true, server)
			return c.wanting("ben", 1, 1, executorsOf(1, 16<<10))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			large := submit(c)
			c.at = c.mustApp(large).Submitted + minute
			wantEqual(t, "capacity is kept for", c.place().KeptFor, "")
		})
	}
}

func TestCapacityIsKeptBesideALongIdleNotebook(t *testing.T) {
	c := newShared(t, 1, 4)
	server, _ := c.notebook("ana", 1024)
	c.setIdle(true, server)
	large := c.wanting("ben", 1, 1, executorsOf(1, 16<<10))
	c.at += 10 * minute
	wantEqual(t, "capacity is kept for", c.place().KeptFor, large)
}

func TestCapacityIsKeptForOneRequestAtATime(t *testing.T) {
	c := newShared(t, 1, 4)
	first, _ := c.behindRecentWork(c.oneCore, func() string {
		id := c.fourCores()
		c.single("eve", 4)
		return id
	})
	wantEqual(t, "capacity is kept for", c.place().KeptFor, first)
}

func TestLimitIsKeptBehindRecentWorkOnAnotherWorker(t *testing.T) {
	t.Parallel()
	for name, small := range map[string]func(c *shared, user string) string{
		"executors": func(c *shared, user string) string {
			return c.submit(user, executorsOf(1, 1024), withTarget(1), withLabel("small"),
				func(a *fsm.App) { a.Submitted = c.at })
		},
		"drivers": func(c *shared, user string) string {
			return c.driverOf(user, 1, func(d *fsm.Driver) { d.Admission.Labels = []string{"small"} })
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 4, queue("default", queueMax(4)))
			c.worker("small", 3, 16<<10, labelled("small"))
			large, recent := c.behindRecentWork(func(user string) string { return small(c, user) }, c.fourCores)
			late := small(c, "di")
			wantEqual(t, "capacity is kept for", c.place().KeptFor, large)
			c.wantOn(late)
			c.end(recent)
			c.place()
			c.wantOn(large, "w1")
		})
	}
}

func TestOldServerOfARecentClientGetsAnExecutorFromKeptCapacity(t *testing.T) {
	c := newShared(t, 1, 4)
	server := c.submitDriver("cy", 1024,
		&fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "cy", Name: "default"}})
	large, _ := c.behindRecentWork(c.submitClientNow,
		func() string { return c.wanting("ben", 1, 1, executorsOf(1, 15<<10), withPriority(5)) })
	c.configure(func(config *fsm.QueueConfig) { config.Queues = []fsm.QueueSpec{queue("default", fifo)} })
	app := c.wanting("cy", 1, 1, withDriver(server))
	wantEqual(t, "capacity is kept for", c.place().KeptFor, large)
	c.wantCores([]string{large, app}, 0, 1)
}

func TestRecentDriverPreemptsForItsFirstExecutorBesideKeptCapacity(t *testing.T) {
	c := newShared(t, 1, 4)
	_, driver := c.behindRecentWork(func(user string) string { return c.driverOf(user, 1) }, c.fourCores)
	c.worker("w2", 1, 4096)
	eve := c.wanting("eve", 3, 1)
	taken := fsm.ExecutorPlacement{AppSeq: c.mustApp(eve).Seq, WorkerID: "w1", Cores: 1}
	elsewhere := taken
	elsewhere.WorkerID = "w2"
	c.apply(&fsm.ApplyPlan{Executors: []fsm.ExecutorPlacement{taken, taken, elsewhere}, At: c.at}, nil)
	app := c.wanting("cy", 1, 2, withDriver(driver))
	c.round()
	c.wantOn(app, "w1")
}

func TestWorkerThatLacksLeastMemoryIsKept(t *testing.T) {
	c := newShared(t, 0, 0)
	large := c.wanting("ben", 1, 4, executorsOf(4, 16<<10))
	c.apply(&fsm.HoldWork{ID: large}, nil)
	c.at += 10 * minute
	c.worker("a", 4, 16<<10)
	c.running("ana", 1, 1, executorsOf(1, 12<<10))
	c.worker("b", 4, 16<<10, labelled("b"))
	c.running("cy", 1, 2, withLabel("b"))
	c.apply(&fsm.HoldWork{ID: large, Resume: true}, nil)
	late := c.wanting("di", 9, 1)
	c.place()
	c.wantOn(late, "a", "a", "a")
}

func TestOldServersThatLeaveForAnOverdueRequest(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(c *shared, server string)
		want   bool
	}{
		{name: "being stopped", want: true,
			change: func(c *shared, server string) { c.apply(&fsm.KillDriver{ID: server}, nil) }},
		{name: "idle, but protected", change: func(c *shared, server string) {
			c.setIdle(true, server)
			c.setMode(fsm.PreemptionObserve)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 4)
			server := c.submitDriver("ana", 1024,
				&fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ana", Name: "default"}})
			c.place()
			tt.change(c, server)
			large := c.wanting("ben", 1, 1, executorsOf(1, 16<<10))
			c.at += 10 * minute
			wantEqual(t, "capacity is kept", c.place().KeptFor == large, tt.want)
		})
	}
}

func TestNoCapacityIsKeptForARequestWithAReservation(t *testing.T) {
	c := newShared(t, 1, 4)
	c.running("ana", 2, 1, executorsOf(1, 8<<10))
	driver := c.driverOf("ben", 1)
	c.preempt()
	c.at += 10 * minute
	wantEqual(t, "capacity is kept for", c.place().KeptFor, "")
	c.wantExplained(driver, scheduler.Reserved)
}

func TestUserExchangesAnIdleExecutorForTheOnlyGPU(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("gpu", 4, 16<<10, accelerated(1, 0))
	ana := c.running("ana", 4, 1)
	c.worker("plain", 4, 16<<10)
	c.setActivity(c.running("ben", 1, 4), fsm.AppIdle)
	c.wanting("ben", 1, 1, withGPU)
	c.wantVictims()
	c.at += minute
	c.wantVictims(fairShare(ana, 3))
}

func TestApplicationExchangesItsOwnExecutorsForTheOnlyGPU(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("gpu", 4, 16<<10, accelerated(1, 0))
	ana := c.running("ana", 4, 1)
	c.worker("plain", 4, 16<<10)
	ben := c.running("ben", 4, 1)
	c.request(ben, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 4},
		fsm.Profile{ID: 1, Cores: 1, MemoryMB: 1024, Resources: gpus(1), Target: 1})
	c.wantVictims()
	c.at += minute
	if claims := c.claims(minute); len(claims) == 0 || claims[0].Victims[0] != fairShare(ana, 3) {
		t.Errorf("claims: got %+v, want executor 3 of %s first", claims, ana)
	}
}
