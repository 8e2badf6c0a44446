package scheduler_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

func TestObstaclesOfWorkers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		worker fsm.Worker
		want   string
	}{
		{want: ""},
		{worker: fsm.Worker{State: fsm.WorkerDecommissioned}, want: "DECOMMISSIONED"},
		{worker: fsm.Worker{HealthRecord: &fsm.WorkerHealth{SuspectedSince: 1}}, want: "SUSPECT"},
		{worker: fsm.Worker{Agent: fsm.WorkerAgent{RestartingSince: 1}}, want: "RESTARTING"},
		{worker: fsm.Worker{HealthRecord: &fsm.WorkerHealth{QuarantinedUntil: 1001}}, want: "QUARANTINED"},
		{worker: fsm.Worker{HealthRecord: &fsm.WorkerHealth{QuarantinedUntil: 1000}}, want: ""},
		{worker: fsm.Worker{Disk: fsm.DiskPressure{Since: 1, Reason: "full"}}, want: "DISK_FULL"},
	} {
		obstacle := scheduler.ObstacleOf(&tt.worker, 1000)
		text, _ := obstacle.MarshalText()
		wantEqual(t, "obstacle", string(text), tt.want)
		var parsed scheduler.Obstacle
		if err := parsed.UnmarshalText(text); err != nil || parsed != obstacle {
			t.Errorf("parsing %q: got %v and %v, want %v", text, parsed, err, obstacle)
		}
	}
	if err := new(scheduler.Obstacle).UnmarshalText([]byte("ASLEEP")); err == nil {
		t.Error("parsing an unknown obstacle: got no error, want one")
	}
}

func TestCausesThatWaitingDoesNotEnd(t *testing.T) {
	t.Parallel()
	got := slices.DeleteFunc(scheduler.Causes(), func(c scheduler.Cause) bool { return !c.NeedsOtherWorkers() })
	wantEqual(t, "causes", got,
		[]scheduler.Cause{scheduler.NoWorkers, scheduler.NoRelease, scheduler.TooLarge, scheduler.NoLabels,
			scheduler.OtherUsersAccount})
	unknown := len(scheduler.Causes())
	wantEqual(t, "unknown cause", scheduler.Cause(unknown).String(), fmt.Sprintf("Cause(%d)", unknown))
	wantEqual(t, "unknown policy", (scheduler.WorkerID + 1).String(), "Policy(5)")
}

func TestUnusableWorkerIsExplained(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name          string
		damage        fsm.Command
		cause         scheduler.Cause
		alone, beside string // the reasons without and with another worker that is in use
	}{
		{name: "disk", damage: &fsm.SetDiskPressure{ID: "w1", Reason: "/work is full", At: 1},
			cause:  scheduler.DiskFull,
			alone:  "insufficient disk space on 1 suitable worker; worker w1: /work is full",
			beside: "; worker w1 has the capacity, but is low on disk space"},
		{name: "installation", cause: scheduler.WorkersUnconfirmed,
			damage: &fsm.SetInstallations{ID: "w1", Releases: []string{build}, BrokenReleases: []string{build},
				Reason: "no java", At: 1},
			alone:  "broken installation on 1 suitable worker; worker w1: no java\nrepair Spark or Java",
			beside: "; worker w1 has a broken installation"},
		{name: "suspect", damage: &fsm.SuspectWorker{ID: "w1", Since: 1, Reason: "silent", At: 1},
			cause: scheduler.WorkersUnconfirmed, alone: "still reconnecting (1 worker)",
			beside: "; worker w1 has the capacity, but is SUSPECT"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 1, 2)
			c.apply(tt.damage, nil)
			first := c.wanting("ana", 1, 2)
			c.wantExplained(first, tt.cause, tt.alone)
			c.finish(first)
			c.worker("w2", 2, 4096, labelled("ssd"))
			c.running("ana", 1, 2, withLabel("ssd"))
			c.wantExplained(c.wanting("ana", 1, 2), scheduler.WaitsForRoom,
				"2 of 2 ALIVE workers are large enough"+tt.beside)
		})
	}
}

func TestReasons(t *testing.T) {
	t.Parallel()
	hold := func(c *shared, id string, operator bool) string {
		c.apply(&fsm.HoldWork{ID: id, Operator: operator}, nil)
		return id
	}
	borrow := func(c *shared, user string, memoryMB int) fsm.Loan {
		id := c.driverOf(user, 1)
		c.place()
		return fsm.Loan{Borrower: fsm.Borrower{DriverID: id}, MemoryMB: memoryMB}
	}
	for _, tt := range []struct {
		name   string
		queue  func(*fsm.QueueSpec)
		submit func(c *shared) string
		cause  scheduler.Cause
		want   string
	}{
		{name: "about to be placed", submit: func(c *shared) string { return c.wanting("ana", 1, 1) },
			want: scheduler.ReasonNotPlacedYet},
		{name: "no room", submit: func(c *shared) string {
			c.running("ben", 1, 8)
			c.worker("small", 1, 1024)
			return c.wanting("ana", 1, 2, withGPU)
		}, want: "insufficient free capacity: needs 2 cores and 1024 MiB, 1 of gpu on one worker; " +
			"1 of 2 ALIVE workers are large enough"},
		{name: "too large with a label", cause: scheduler.TooLarge, submit: func(c *shared) string {
			c.worker("ssd", 2, 2048, labelled("ssd"))
			return c.wanting("ana", 1, 4, withLabel("ssd"))
		}, want: "asks for 4 cores and 1024 MiB, with the labels ssd on one worker; no worker has that " +
			"(most cores 2, most memory 2048 MiB)"},
		{name: "too large for the limit and the workers", queue: queueMax(4), cause: scheduler.TooLarge,
			submit: func(c *shared) string {
				return c.driverOf("ana", 9, func(d *fsm.Driver) { d.NonHeap = overhead(100) })
			}, want: "asks for 9 cores and 1124 MiB on one worker; no worker has that (most cores 8, most memory " +
				"32768 MiB); the request includes 100 MiB of off-heap, overhead and PySpark memory"},
		{name: "application held by its owner", cause: scheduler.Held, want: "put on hold by its owner",
			submit: func(c *shared) string { return hold(c, c.wanting("ana", 1, 9, withOverhead(100)), false) }},
		{name: "application held by an operator", cause: scheduler.Held, want: "put on hold by an operator",
			submit: func(c *shared) string { return hold(c, c.wanting("ana", 1, 9), true) }},
		{name: "driver held by its owner", cause: scheduler.Held, want: "put on hold by its owner",
			submit: func(c *shared) string { return hold(c, c.driverOf("ana", 1), false) }},
		{name: "driver held by an operator", cause: scheduler.Held, want: "put on hold by an operator",
			submit: func(c *shared) string { return hold(c, c.driverOf("ana", 1), true) }},
		{name: "spark.executor.cores", cause: scheduler.CoresMaxTooSmall, submit: func(c *shared) string {
			return c.wanting("ana", 1, 9, func(a *fsm.App) { a.MaxCores = 2 })
		}, want: "an executor takes 9 cores (spark.executor.cores), and the application may have 2 at most " +
			"(spark.cores.max)"},
		{name: "spark.task.cpus", cause: scheduler.CoresMaxTooSmall, submit: func(c *shared) string {
			return c.submit("ana", func(a *fsm.App) { a.MaxCores, a.Profiles[0].TaskCPUs = 2, 3 })
		}, want: "an executor takes 3 cores (spark.task.cpus), and the application may have 2 at most " +
			"(spark.cores.max)"},
		{name: "max of GPUs", queue: func(q *fsm.QueueSpec) { q.Max.GPUs = new(1) }, cause: scheduler.QueueMax,
			submit: func(c *shared) string {
				c.running("ben", 1, 2, withGPU)
				return c.wanting("ana", 1, 3, withGPU)
			}, want: "queue default holds 1 of at most 1 GPUs (max), and this needs 1 more"},
		{name: "max of cores with GPUs left", cause: scheduler.QueueMax,
			queue: func(q *fsm.QueueSpec) { q.Max.Cores, q.Max.GPUs = new(2), new(1) },
			submit: func(c *shared) string {
				c.lend(borrow(c, "ben", 128))
				return c.wanting("ana", 1, 2, withGPU)
			}, want: "queue default holds 1 of at most 2 cores (max), and this needs 2 more"},
		{name: "max of memory with loans", cause: scheduler.QueueMax,
			queue: func(q *fsm.QueueSpec) { q.Max.Cores, q.Max.MemoryMB, q.DriverShare = new(3), new(3072), 100 },
			submit: func(c *shared) string {
				c.lend(borrow(c, "ana", 128), borrow(c, "ben", 256), borrow(c, "ana@other", 512))
				return c.wanting("ana", 1, 1)
			}, want: "queue default holds 2432 of at most 3072 MiB (max), and this needs 1024 more; " +
				"its drivers have borrowed 384 MiB of what it holds"},
		{name: "maxPerUser with loans", cause: scheduler.UserMax,
			queue: func(q *fsm.QueueSpec) { q.MaxPerUser.MemoryMB = new(2048) },
			submit: func(c *shared) string {
				c.lend(borrow(c, "ana", 128), borrow(c, "ben", 256))
				return c.wanting("ana", 1, 1)
			}, want: "user ana in queue default holds 1152 of at most 2048 MiB (maxPerUser), and this needs 1024 " +
				"more; its drivers have borrowed 128 MiB of what it holds"},
		{name: "max of memory without loans", cause: scheduler.QueueMax,
			queue: func(q *fsm.QueueSpec) { q.Max.MemoryMB = new(1024) },
			submit: func(c *shared) string {
				c.running("ben", 1, 1)
				return c.wanting("ana", 1, 1)
			}, want: "queue default holds 1024 of at most 1024 MiB (max), and this needs 1024 more"},
		{name: "Connect client above the max", cause: scheduler.QueueMax,
			queue:  func(q *fsm.QueueSpec) { q.Max.MemoryMB = new(512) },
			submit: func(c *shared) string { return c.submitClient("ana", 1024) },
			want:   "it requests more than the max of queue default"},
		{name: "failed start of an executor", want: "retrying after a failed start", submit: func(c *shared) string {
			id := c.wanting("ana", 1, 1)
			c.failToStart(id)
			return id
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 0, 0, queue("default", tt.queue), queue("other", nil))
			c.worker("w", 8, 32<<10, accelerated(2, 0))
			got := c.explain(tt.submit(c))
			wantEqual(t, "cause", got.Cause, tt.cause)
			wantEqual(t, "reason", got.Reason, tt.want)
		})
	}
}

func TestDriverWhoseLastRunMayLiveIsExplained(t *testing.T) {
	t.Parallel()
	const unresponsive = "on worker w, which is unresponsive and stops the run by itself "
	for _, tt := range []struct {
		name   string
		change func(c *shared, d *fsm.Driver)
		want   string
	}{
		{name: "supervised", want: "it is not restarted before then, so that it never runs twice"},
		{name: "killed", want: "it does not end before then, unless the worker returns",
			change: func(c *shared, d *fsm.Driver) { c.apply(&fsm.KillDriver{ID: d.ID}, nil) }},
		{name: "end is unknown", want: unresponsive + "within 60 s; "},
		{name: "end is known", want: unresponsive + "within 13 s; ", change: func(c *shared, d *fsm.Driver) {
			c.apply(&fsm.NoteFenceEnd{Run: d.RunID, Fence: d.Fences, Until: c.at + 12_001}, nil)
		}},
		{name: "worker is on another host", want: "worker w has registered again from another address",
			change: func(c *shared, _ *fsm.Driver) {
				c.apply(&fsm.RegisterWorker{PreviousMayRun: true, Worker: fsm.Worker{ID: "w", Host: "elsewhere",
					Port: 7000, Cores: 4, MemoryMB: 4096, Releases: []string{build}, Kind: fsm.WorkerFiresteel,
					Incarnation: "2"}}, nil)
			}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.worker("w", 4, 4096, func(w *fsm.Worker) { w.DriverLeaseMS = minute })
			id := c.driverOf("ana", 1, func(d *fsm.Driver) { d.Supervise = true })
			c.place()
			c.apply(&fsm.WorkerLost{ID: "w", At: c.at, Reason: "silent", MayStillRun: true}, nil)
			if d, _ := c.state().Driver(id); tt.change != nil {
				tt.change(c, d)
			}
			c.wantExplained(id, scheduler.LastRunMayLive, tt.want, "clusterctl worker confirm-down w")
		})
	}
}

func TestOthersWithTheSameNeedsAreCounted(t *testing.T) {
	c := newShared(t, 0, 0)
	app := c.wanting("ana", 1, 1)
	c.wanting("ben", 1, 1)
	for _, change := range []func(*fsm.App){executorsOf(2, 1024), executorsOf(1, 2048), withGPU, withLabel("ssd"),
		func(a *fsm.App) { a.Release = "other" }} {
		c.wanting("ben", 1, 1, change)
	}
	c.request(c.wanting("ben", 0, 1), fsm.Profile{Cores: 1, MemoryMB: 1024},
		fsm.Profile{ID: 1, Cores: 3, MemoryMB: 1024, Target: 1})
	driver := c.driverOf("ana", 1)
	for _, cores := range []int{1, 1, 2} {
		c.driverOf("ben", cores)
	}
	wantEqual(t, "other applications", c.explain(app).Same, 1)
	wantEqual(t, "other drivers", c.explain(driver).Same, 2)
}

func TestHoldersOfWhatAWorkerLacks(t *testing.T) {
	c := newShared(t, 1, 8)
	driver := c.driverOf("ben", 1, func(d *fsm.Driver) { d.AppName, d.User = "etl", "ben" })
	app := c.running("ana", 2, 2, func(a *fsm.App) { a.User = "ana" })
	c.lend(c.loan(app, 0, 512), fsm.Loan{Borrower: fsm.Borrower{DriverID: driver}, MemoryMB: 4096})
	wantEqual(t, "nearest workers", c.explain(c.wanting("cy", 1, 1, executorsOf(1, 32<<10))).Nearest,
		[]scheduler.NearbyWorker{{WorkerID: "w1", Lacks: scheduler.Capacity{MemoryMB: 7680},
			Holders: []scheduler.Holder{
				{DriverID: driver, Name: "etl", User: "ben", Uses: scheduler.Capacity{Cores: 1, MemoryMB: 5120}},
				{AppID: app, Name: "app", User: "ana", Uses: scheduler.Capacity{Cores: 4, MemoryMB: 2560}},
			}}})
}

func TestNearestWorkersLackLeast(t *testing.T) {
	c := newShared(t, 0, 0)
	var withTheGPU string
	for i, used := range []int{4, 2, 3, 1} {
		id := fmt.Sprint("w", i+1)
		c.worker(id, 4, 16<<10, labelled(id), accelerated(1, 0))
		withTheGPU = c.running("ana", 1, used, withLabel(id), withGPU)
	}
	c.worker("dead", 4, 16<<10, accelerated(1, 0))
	c.apply(&fsm.WorkerLost{ID: "dead"}, nil)
	large := c.wanting("ben", 1, 4)
	var got []string
	for _, w := range c.explain(large).Nearest {
		got = append(got, w.WorkerID)
	}
	wantEqual(t, "nearest workers", got, []string{"w4", "w2", "w3"})

	c.finish(large)
	c.running("cy", 1, 1, withLabel("w4"))
	holders := c.explain(c.wanting("ben", 1, 1, withLabel("w4"), withGPU)).Nearest[0].Holders
	if len(holders) != 1 || holders[0].AppID != withTheGPU {
		t.Errorf("holders of the GPU: got %+v, want %s", holders, withTheGPU)
	}
}

func TestMissingExecutorsAreCounted(t *testing.T) {
	c := newShared(t, 1, 4)
	app := c.wanting("ana", 9, 2, func(a *fsm.App) { a.MaxCores = 11 })
	c.place()
	wantEqual(t, "missing within spark.cores.max", c.explain(app).Missing, 3)
	wantEqual(t, "missing slices", c.explain(c.submit("ben", withTarget(3))).Missing, 0)
}

func TestIdleApplicationIsWaitingOnlyOnHold(t *testing.T) {
	c := newShared(t, 0, 0)
	app := c.wanting("ana", 1, 1)
	c.setActivity(app, fsm.AppIdle)
	wantEqual(t, "waits", scheduler.Waiting(c.state(), nil, c.at), nil)
	c.wantExplained(app, scheduler.Idle, "no action is needed")
	c.apply(&fsm.HoldWork{ID: app}, nil)
	wantEqual(t, "waits on hold", len(scheduler.Waiting(c.state(), nil, c.at)), 1)
}

func TestNoWorkersAreListedIfTheyAreNotTheCause(t *testing.T) {
	c := newShared(t, 1, 2)
	held, idle := c.wanting("ana", 1, 1), c.wanting("ana", 1, 1)
	c.apply(&fsm.HoldWork{ID: held}, nil)
	c.setActivity(idle, fsm.AppIdle)
	for _, id := range []string{held, idle, c.wanting("ana", 1, 2, func(a *fsm.App) { a.MaxCores = 1 })} {
		got := c.explain(id)
		wantEqual(t, "nearest workers with "+got.Cause.String(), got.Nearest, nil)
	}
}

func TestEachProfileWaitsSinceItsOwnLastExit(t *testing.T) {
	c := newShared(t, 1, 2)
	app := c.running("ana", 1, 1)
	c.request(app, fsm.Profile{Cores: 1, MemoryMB: 1024}, fsm.Profile{ID: 1, Cores: 3, MemoryMB: 1024, Target: 1})
	c.apply(&fsm.ExecutorStateChanged{AppID: app, State: fsm.ExecutorKilled, At: 2000, MaxRetries: -1}, nil)
	wantEqual(t, "start of the wait", c.explain(app).Since, c.mustApp(app).Submitted)
}

func TestReasonMentionsOnlyWorkersThatWouldHelp(t *testing.T) {
	c := newShared(t, 1, 2)
	c.worker("w2", 2, 8192)
	c.running("ana", 2, 2)
	c.apply(&fsm.SuspectWorker{ID: "w2", Since: 1, Reason: "silent", At: 1}, nil)
	c.worker("other version", 2, 8192, func(w *fsm.Worker) { w.Releases = []string{"other"} })
	c.apply(&fsm.DecommissionWorker{ID: "other version"}, nil)
	wantEqual(t, "reason", c.explain(c.wanting("ben", 1, 2)).Reason,
		"insufficient free capacity: needs 2 cores and 1024 MiB on one worker; 2 of 2 ALIVE workers are large enough")
}

func TestEachResourceOfAHolderIsListed(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("w", 2, 8192, accelerated(1, 2))
	both := []fsm.ResourceAmount{{Name: "fpga", Amount: 2}, {Name: "gpu", Amount: 1}}
	c.running("ana", 1, 1, func(a *fsm.App) { a.Profiles[0].Resources = both })
	wantEqual(t, "resources", c.explain(c.wanting("ben", 1, 1, withGPU)).Nearest[0].Holders[0].Uses.Resources, both)
}

func TestOnlyDeadlockedDriversAreExplainedAsSuch(t *testing.T) {
	c := newShared(t, 1, 8)
	stuck, other := c.driverOf("ana", 1), c.driverOf("ana", 1)
	c.place()
	c.wantExplained(c.register(stuck, 8), scheduler.Deadlocked)
	c.wantExplained(c.register(other, 1), scheduler.WaitsForRoom)
}

func TestMaximumIsExplainedForAnApplicationWithoutAnExecutorSize(t *testing.T) {
	t.Parallel()
	for cause, limit := range map[scheduler.Cause]func(*fsm.QueueSpec){
		scheduler.QueueMax: queueMax(1), scheduler.UserMax: userMax(1),
	} {
		t.Run(cause.String(), func(t *testing.T) {
			c := newShared(t, 1, 4, queue("default", limit))
			app := c.submit("ana", func(a *fsm.App) { a.MaxCores = 2 })
			c.place()
			c.wantExplained(app, cause, "holds 1 of at most 1 cores")
			c.finish(app)
			unlimited := c.submit("ana")
			c.place()
			all, _ := scheduler.Explain(c.state(), c.set, unlimited, c.at)
			wantEqual(t, "explanations without spark.cores.max", all, nil)
		})
	}
}
