package scheduler_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// withAndWithoutQueues runs a test on one worker of 6 cores and 24 GiB, with the default queue and without.
func withAndWithoutQueues(t *testing.T, test func(*testing.T, *shared)) {
	t.Parallel()
	for name, disable := range map[string]bool{"queues": false, "no queues": true} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 6)
			if disable {
				c.apply(&fsm.ConfigureQueues{Disable: true}, nil)
			}
			test(t, c)
		})
	}
}

func (c *shared) submitDriver(user string, memoryMB int, service *fsm.Server) string {
	return c.driver(fsm.Driver{Cores: 1, MemoryMB: memoryMB, Admission: fsm.Admission{Principal: user},
		Server: service})
}

func (c *shared) submitHistoryServer(memoryMB int) string {
	return c.submitDriver("", memoryMB, &fsm.Server{Key: fsm.ServerKey{Kind: fsm.HistoryServer, Name: "4.3"}})
}

// notebook starts a user's Spark Connect server with one executor, and returns its driver and application.
func (c *shared) notebook(user string, memoryMB int) (server, app string) {
	server = c.submitDriver(user, memoryMB,
		&fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: user, Name: "default"}})
	c.place()
	app = c.submit(user, executorsOf(1, 1024), func(a *fsm.App) { a.DriverID, a.Profiles[0].Target = server, 1 })
	c.place()
	return server, app
}

func (c *shared) setIdle(idle bool, servers ...string) {
	for _, id := range servers {
		c.at++
		c.apply(&fsm.SetServerIdle{ID: id, Idle: idle, At: c.at}, nil)
	}
}

func (c *shared) wantStopped(want ...string) {
	c.t.Helper()
	var got []string
	for _, d := range scheduler.ServersToStop(c.state(), c.set, scheduler.PreemptInput{At: c.at}) {
		got = append(got, d.ID)
	}
	if !slices.Equal(got, want) {
		c.t.Fatalf("servers to stop: %v, want %v", got, want)
	}
}

func TestJobGetsTheCoresOfIdleServers(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		var servers, apps []string
		for _, user := range []string{"ana", "ben", "cy"} {
			server, app := c.notebook(user, 1024)
			servers, apps = append(servers, server), append(apps, app)
		}
		c.setIdle(true, servers[1], servers[0], servers[2])
		small := c.submit("dan", func(a *fsm.App) { a.MaxCores = 4 })
		c.round()
		if total := c.mustApp(apps[0]).Cores + c.mustApp(apps[1]).Cores + c.mustApp(apps[2]).Cores; total != 2 ||
			c.state().QueueConfig() == nil && c.mustApp(apps[1]).Cores != 0 {
			t.Fatalf("the servers keep %d cores beside a job of 4", total)
		}
		c.apply(&fsm.FinishApplication{AppID: small, State: fsm.AppFinished}, nil)
		job := c.submit("dan")
		c.round()
		c.wantCores(append(apps, job), 0, 0, 0, 6)
		c.wantStopped()

		c.setIdle(false, servers...)
		if c.state().QueueConfig() == nil {
			c.apply(&fsm.FinishApplication{AppID: job, State: fsm.AppFinished}, nil)
		}
		c.round()
		c.wantCores(apps, 1, 1, 1)
	})
}

func TestLongestIdleServerIsStoppedForItsMemory(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		if c.state().QueueConfig() != nil {
			c.configure(func(config *fsm.QueueConfig) {
				config.Queues = []fsm.QueueSpec{queue("default", func(q *fsm.QueueSpec) { q.DriverShare = 100 })}
			})
		}
		ana, _ := c.notebook("ana", 10<<10)
		ben, _ := c.notebook("ben", 10<<10)
		c.setIdle(true, ben, ana)
		pending := c.submitDriver("cy", 25<<10, nil)
		c.wantStopped() // it fits nowhere
		c.apply(&fsm.KillDriver{ID: pending}, nil)
		pending = c.submitDriver("cy", 4<<10, nil)
		c.wantStopped() // the executors are enough
		c.apply(&fsm.KillDriver{ID: pending}, nil)
		pending = c.submitHistoryServer(8 << 10)
		c.wantStopped()
		c.apply(&fsm.KillDriver{ID: pending}, nil)

		pending = c.submitDriver("cy", 8<<10, nil)
		c.wantStopped(ben)
		c.wantExplained(pending, scheduler.WaitsForRoom, "no action is needed; idle servers are stopped")
		c.apply(&fsm.StopIdleServer{ID: ben}, nil)
		c.wantStopped()
		c.apply(&fsm.DriverStateChanged{ID: ben, State: fsm.DriverKilled}, nil)
		c.place()

		c.submitDriver("cy", 8<<10, nil) // cy has work running now
		c.wantStopped()
		c.at += (10 * time.Minute).Milliseconds()
		c.wantStopped(ana)
		c.setIdle(false, ana)
		c.wantStopped()
	})
}

func TestGrowingJobStopsOnlyHistoryServers(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		ana, _ := c.notebook("ana", 8<<10)
		history := c.submitHistoryServer(8 << 10)
		c.place()
		c.setIdle(true, ana, history)
		job := c.submit("ben", executorsOf(1, 6<<10))
		c.at += time.Hour.Milliseconds()
		c.wantStopped(history)
		c.apply(&fsm.DriverStateChanged{ID: history, State: fsm.DriverKilled}, nil)
		c.round()
		c.wantCores([]string{job}, 2)
		c.wantStopped()
		if c.state().QueueConfig() == nil {
			return
		}
		c.configure(func(config *fsm.QueueConfig) {
			config.Queues = []fsm.QueueSpec{queue("default", func(q *fsm.QueueSpec) { q.Guaranteed.Cores = new(4) })}
		})
		c.wantStopped(ana)
		c.configure(func(config *fsm.QueueConfig) { config.Preemption.Mode = fsm.PreemptionObserve })
		c.wantStopped()
	})
}

func TestHistoryServerPreemptsNoTask(t *testing.T) {
	c := newShared(t, 1, 6)
	job := c.submit("ana")
	c.place()
	history := c.submitHistoryServer(1024)
	if victims := c.round(); len(victims) > 0 {
		t.Fatalf("preempted for a History Server: %+v", victims)
	}
	c.wantExplained(history, scheduler.WaitsForRoom, "no task is preempted for a History Server")
	c.apply(&fsm.SetActivity{AppID: job, Activity: fsm.AppIdle}, nil)
	if victims := c.round(); len(victims) != 1 || c.state().WaitingDriverCount() != 0 {
		t.Fatalf("preempted of an idle application: %+v", victims)
	}
}

func TestPreemptionCountsOnTheCapacityOfSpares(t *testing.T) {
	for cores, want := range map[int]int{2: 0, 3: 1, 4: 2} { // of a driver, and its victims
		t.Run(strconv.Itoa(cores), func(t *testing.T) {
			c := newShared(t, 1, 4)
			c.configure(func(config *fsm.QueueConfig) {
				config.Queues = []fsm.QueueSpec{queue("default", func(q *fsm.QueueSpec) { q.DriverShare = 100 })}
			})
			spare := &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer}}
			c.driver(fsm.Driver{Cores: 2, MemoryMB: 1024, Server: spare})
			c.place()
			job := c.submit("ana", executorsOf(1, 1024))
			c.place()
			c.apply(&fsm.SetActivity{AppID: job, Activity: fsm.AppIdle}, nil)
			c.driver(fsm.Driver{Cores: cores, MemoryMB: 1024, Admission: fsm.Admission{Principal: "ben"}})
			if victims := c.round(); len(victims) != want {
				t.Errorf("got %+v, want %d victims", victims, want)
			}
		})
	}
}

func TestLimitsCountOnlyServersThatAreAwake(t *testing.T) {
	c := newShared(t, 1, 6)
	ana, _ := c.notebook("ana", 1024)
	ben, _ := c.notebook("ben", 1024)
	history := c.submitHistoryServer(1024)
	c.place()
	pending := c.submitDriver("ben", 1024, nil)
	c.place()
	c.wantExplained(pending, scheduler.DriverShare, "Spark Connect server default, user ben",
		"clusterctl connect stop "+ben)
	c.set.MaxDrivers = 1
	c.configure(func(config *fsm.QueueConfig) {
		config.Queues = []fsm.QueueSpec{queue("default", func(q *fsm.QueueSpec) { q.MaxAppsPerUser = 1 })}
	})
	c.setIdle(true, ana, ben, history)
	if c.place(); c.state().WaitingDriverCount() != 0 {
		t.Error("idle servers block a driver")
	}
}

func TestWithoutIdleExecutorsKeepsThoseOfActiveServers(t *testing.T) {
	c := newShared(t, 1, 6)
	idle, idleApp := c.notebook("ana", 1024)
	_, activeApp := c.notebook("ben", 1024)
	c.setIdle(true, idle)
	s := scheduler.WithoutIdleExecutors(c.state())
	for id, want := range map[string]int{idleApp: 0, activeApp: 1} {
		a, _ := s.App(id)
		wantEqual(t, "cores of "+id, a.Cores, want)
	}
}

func TestIdleServerIsStoppedAtOnceOnlyForAUserWithoutOtherWork(t *testing.T) {
	t.Parallel()
	driver := func(c *shared) { c.submitDriver("ben", 16<<10, nil) }
	executor := func(c *shared) { c.fixed("ben", 1, 16<<10) }
	for _, tt := range []struct {
		name            string
		running, submit func(c *shared)
		atOnce          bool
	}{
		{name: "only driver", submit: driver, atOnce: true},
		{name: "only application", submit: executor, atOnce: true},
		{name: "driver beside an application", submit: driver, running: func(c *shared) { c.running("ben", 1, 1) }},
		{name: "second application", submit: executor, running: func(c *shared) { c.running("ben", 1, 1) }},
		{name: "application beside a driver", submit: executor, atOnce: true,
			running: func(c *shared) { c.driverOf("ben", 1) }},
		{name: "beside an idle application", submit: driver, atOnce: true,
			running: func(c *shared) { c.setActivity(c.running("ben", 1, 1), fsm.AppIdle) }},
		{name: "beside an idle server", submit: driver, atOnce: true, running: func(c *shared) {
			server, _ := c.notebook("ben", 1024)
			c.setIdle(true, server)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 6)
			c.disableQueues()
			server, _ := c.notebook("ana", 12<<10)
			if tt.running != nil {
				tt.running(c)
				c.place()
			}
			c.setIdle(true, server)
			tt.submit(c)
			c.at += 10*minute - 1
			if !tt.atOnce {
				c.wantStopped()
				c.at++
			}
			c.wantStopped(server)
		})
	}
}

func TestIdleServerOfAProtectedQueueIsNotStopped(t *testing.T) {
	c := newShared(t, 1, 6, queue("default", func(q *fsm.QueueSpec) { q.Preemptible, q.Max.Percent = false, 100 }))
	server, _ := c.notebook("ana", 8<<10)
	history := c.submitHistoryServer(8 << 10)
	c.place()
	c.setIdle(true, server, history)
	large := c.fixed("ben", 1, 20<<10)
	c.wantStopped()
	c.finish(large)
	c.fixed("ben", 1, 12<<10)
	c.wantStopped(history)
}

func TestHistoryServerIsStoppedBeforeAnExecutorIsPreempted(t *testing.T) {
	c := newShared(t, 1, 6)
	history := c.submitHistoryServer(12 << 10)
	c.fixed("ana", 3, 4<<10)
	c.place()
	c.setIdle(true, history)
	c.fixed("ben", 1, 4<<10)
	c.wantStopped(history)
}

func TestIdleExecutorYieldsToADriverWithoutQueues(t *testing.T) {
	c := newShared(t, 1, 2)
	c.disableQueues()
	server, app := c.notebook("ana", 1024)
	c.setIdle(true, server)
	c.driverOf("ben", 1) // it gets the server's own core
	c.wantVictims()
	c.driverOf("ben", 1)
	c.wantVictims(fsm.Victim{AppID: app, Reason: fsm.PreemptIdle})
}

func TestServerIsNotStoppedTwice(t *testing.T) {
	c := newShared(t, 1, 6)
	first, _ := c.notebook("ana", 8<<10)
	second, _ := c.notebook("ben", 1024)
	c.setIdle(true, first, second)
	c.apply(&fsm.StopIdleServer{ID: first}, nil)
	c.fixed("cy", 1, 24<<10)
	c.wantStopped(second)
}

func TestHistoryServerIsStoppedTogetherWithAPreemption(t *testing.T) {
	c := newShared(t, 1, 6)
	history := c.submitHistoryServer(12 << 10)
	c.fixed("ana", 3, 4<<10)
	c.place()
	c.setIdle(true, history)
	c.fixed("ben", 1, 16<<10)
	c.wantStopped(history)
}

func TestNoServerIsStoppedForAnIdleApplication(t *testing.T) {
	c := newShared(t, 1, 6)
	server, _ := c.notebook("ana", 12<<10)
	c.setIdle(true, server)
	app := c.fixed("ben", 1, 16<<10)
	c.at += 10 * minute
	c.wantStopped(server)
	c.setActivity(app, fsm.AppIdleUnobserved)
	c.wantStopped()
}

func TestNoIdleExecutorYieldsWhileAnotherIsExiting(t *testing.T) {
	c := newShared(t, 1, 4)
	c.disableQueues()
	first, _ := c.notebook("ana", 1024)
	second, _ := c.notebook("ben", 1024)
	c.setIdle(true, first, second)
	c.wanting("cy", 1, 3)
	wantEqual(t, "victims", len(c.preempt()), 1)
	c.wantVictims()
}
