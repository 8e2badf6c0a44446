package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

func overhead(mb int) fsm.NonHeap { return fsm.NonHeap{OverheadMB: mb, Counted: true} }

func withOverhead(mb int) func(*fsm.App) {
	return func(a *fsm.App) { a.Profiles[0].Cores, a.Profiles[0].NonHeap = 1, overhead(mb) }
}

// waiveAndPlace does what the leader does, and checks that the waivers then stay as they are.
func (c *shared) waiveAndPlace() {
	c.t.Helper()
	c.apply(&fsm.WaiveNonHeap{Waivers: scheduler.WaiversAt(c.state(), 1)}, nil)
	c.place()
	if more, err := scheduler.WaiversAt(c.state(), 1), c.state().Invariants(); len(more) > 0 || err != nil {
		c.t.Fatalf("further waivers %+v, %v", more, err)
	}
}

func (c *shared) limitUsers(memoryMB int) {
	c.configure(func(config *fsm.QueueConfig) {
		config.Queues = []fsm.QueueSpec{queue("default", func(q *fsm.QueueSpec) { q.MaxPerUser.MemoryMB = &memoryMB })}
	})
}

func TestNonHeapMemoryTakesCapacity(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		ana := c.submit("ana", withOverhead(11<<10))
		c.waiveAndPlace()
		ben := c.submit("ben", withOverhead(1024))
		c.waiveAndPlace()
		c.wantCores([]string{ana, ben}, 2, 0)
		c.wantExplained(ben, scheduler.WaitsForRoom, "2048 MiB", "includes 1024 MiB of off-heap")
		if c.state().QueueConfig() != nil {
			if c.round(); c.mustApp(ana).Cores != 1 || c.mustApp(ben).Cores == 0 {
				t.Errorf("after preemption: %+v", c.coresOn())
			}
		}
	})
}

func TestNonHeapMemoryNeverKeepsWorkFromRunning(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct{ driver, executor, allocated int }{
		"both fit":                   {1024, 2048, 5120},
		"executor too large":         {1024, 100 << 10, 3072},
		"driver too large":           {100 << 10, 2048, 4096},
		"executor beside its driver": {0, 7168, 2048},
		"driver fills the worker":    {7168, 0, 2048},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 1, 2)
			c.worker("other version", 8, 1<<20, func(w *fsm.Worker) { w.Releases = []string{"other"} })
			driver := c.driver(fsm.Driver{Cores: 1, MemoryMB: 1024, NonHeap: overhead(x.driver)})
			c.waiveAndPlace()
			app := c.submit("", withOverhead(x.executor), func(a *fsm.App) { a.DriverID = driver })
			c.waiveAndPlace()
			if c.wantCores([]string{app}, 1); c.state().AllHoldings().Used.MemoryMB != x.allocated {
				t.Errorf("the queue holds %+v, want %d MiB", c.state().AllHoldings().Used, x.allocated)
			}
		})
	}
}

func TestNonHeapMemoryCausesNoDeadlock(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		driver    int
		executors [2]int
		want      []int // cores
	}{
		"executors fit beside one driver only": {0, [2]int{6144, 6144}, []int{1, 1}},
		"drivers fill the worker":              {2700, [2]int{0, 0}, []int{1, 1}},
		"one can complete first":               {0, [2]int{6144, 1024}, []int{0, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.apply(&fsm.ConfigureQueues{Disable: true}, nil) // their driver share would hold back the second driver
			c.worker("w", 8, 8192)
			var drivers, apps []string
			for range x.executors {
				drivers = append(drivers, c.driver(fsm.Driver{Cores: 1, MemoryMB: 1024, NonHeap: overhead(x.driver)}))
			}
			c.place()
			for i, mb := range x.executors {
				apps = append(apps,
					c.submit("", withOverhead(mb), func(a *fsm.App) { a.DriverID, a.MaxCores = drivers[i], 1 }))
			}
			c.waiveAndPlace()
			c.wantCores(apps, x.want...)
		})
	}
}

func TestExecutorFitsBesideItsDriversLoan(t *testing.T) {
	c := newShared(t, 0, 0)
	c.worker("w", 8, 8192)
	id := c.submitDriver("ana", 1024, nil)
	c.place()
	c.apply(&fsm.SetLoans{Workers: []fsm.WorkerLoans{{WorkerID: "w",
		Loans: []fsm.Loan{{Borrower: fsm.Borrower{DriverID: id}, MemoryMB: 512}}}}}, nil)
	app := c.submit("ana", withOverhead(6144), func(a *fsm.App) { a.DriverID, a.MaxCores = id, 1 })
	c.waiveAndPlace()
	c.wantCores([]string{app}, 1)
}

func TestWaiverFollowsTheWorkers(t *testing.T) {
	c := newShared(t, 0, 0)
	app := c.submit("ana", withOverhead(8192), func(a *fsm.App) { a.MaxCores = 1 })
	c.waiveAndPlace()
	for _, x := range []struct {
		worker            string
		memory, allocated int
	}{{"small", 4096, 1024}, {"large", 16384, 9216}} {
		c.report(fsm.ExecutorKilled, func(*fsm.Executor) bool { return true })
		c.worker(x.worker, 1, x.memory)
		c.waiveAndPlace()
		if e := c.live(app); len(e) != 1 || e[0].MemoryMB != x.allocated || e[0].HeapMB() != 1024 {
			t.Fatalf("%+v: executors %+v", x, e)
		}
	}
}

func TestPoolGrowsForNonHeapMemory(t *testing.T) {
	t.Parallel()
	for mb, want := range map[int]int{3000: 2, 5000: 1} {
		c := newPooled(t, pool("p", 4))
		for range 2 {
			c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-", Width: 4}, Driver: fsm.Driver{Cores: 1,
				MemoryMB: 128, Release: pool("p", 4).Worker.Releases[0], NonHeap: overhead(mb)}}, nil)
		}
		c.Do(&fsm.WaiveNonHeap{Waivers: scheduler.WaiversAt(c.State(), 1)}, nil)
		if c.after(1); len(c.State().Instances()) != want || c.State().WaitingDriverCount() > 0 {
			t.Errorf("overhead of %d MiB: instances %+v, want %d", mb, c.State().Instances(), want)
		}
	}
}

func TestDriverLoanCountsAgainstLimits(t *testing.T) {
	c := newShared(t, 1, 4)
	c.limitUsers(2048)
	id := c.submitDriver("ana", 1024, nil)
	c.place()
	d, _ := c.state().Driver(id)
	c.apply(&fsm.SetLoans{Workers: []fsm.WorkerLoans{{WorkerID: d.WorkerID,
		Loans: []fsm.Loan{{Borrower: fsm.Borrower{DriverID: id}, MemoryMB: 1152}}}}}, nil)
	app := c.submit("ana")
	c.round()
	c.wantExplained(app, scheduler.UserMax, "holds 2176 of at most 2048 MiB", "drivers have borrowed 1152 MiB")
}

func TestIdleExecutorOnAnotherWorkerYieldsToALimit(t *testing.T) {
	c := newShared(t, 1, 6)
	c.limitUsers(2048)
	ben, bensApp := c.notebook("ben", 1024)
	ana, anasApp := c.notebook("ana", 1024)
	c.setIdle(true, ben, ana)
	c.worker("labelled", 2, 4096, func(w *fsm.Worker) { w.Labels = []string{"a"} })
	job := c.submit("ana", func(a *fsm.App) { a.Admission.Labels = []string{"a"} })
	c.wantStopped()
	c.round()
	c.wantCores([]string{bensApp, anasApp, job}, 1, 0, 1)
	c.wantStopped()
}

func TestNonHeapMemoryIsWaivedUnlessASuitableWorkerHasIt(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		large  func(*fsm.Worker) // the worker that has just enough memory
		then   fsm.Command
		waived bool
	}{
		{name: "suitable"},
		{name: "broken for now", then: &fsm.SetInstallations{ID: "large", Releases: []string{build},
			BrokenReleases: []string{build}, Reason: "no java", At: 1}},
		{name: "a MiB short", large: func(w *fsm.Worker) { w.MemoryMB-- }, waived: true},
		{name: "too few cores", large: func(w *fsm.Worker) { w.Cores = 1 }, waived: true},
		{name: "no GPU", large: func(w *fsm.Worker) { w.Resources = nil }, waived: true},
		{name: "other label", large: labelled("other"), waived: true},
		{name: "drained", then: &fsm.DecommissionWorker{ID: "large"}, waived: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.worker("heap only", 2, 1024, labelled("ssd"), accelerated(1, 0))
			c.worker("large", 2, 4096, labelled("ssd"), accelerated(1, 0), func(w *fsm.Worker) {
				if tt.large != nil {
					tt.large(w)
				}
			})
			if tt.then != nil {
				c.apply(tt.then, nil)
			}
			app := c.submit("ana", withOverhead(3072), executorsOf(2, 1024), withLabel("ssd"), withGPU)
			c.submit("ana", withOverhead(3072), executorsOf(2, 8192)) // not even its heap fits
			c.submit("ana", withOverhead(8192), withTarget(0))
			var want []fsm.Waiver
			if tt.waived {
				want = []fsm.Waiver{{AppSeq: c.mustApp(app).Seq, Waived: true}}
			}
			wantEqual(t, "waivers", scheduler.WaiversAt(c.state(), 1), want)
		})
	}
}

func TestWaiverOfADriverEndsWhenALargerWorkerJoins(t *testing.T) {
	c := newShared(t, 1, 1)
	driver := c.driverOf("ana", 1, func(d *fsm.Driver) { d.NonHeap = overhead(8192) })
	waivers := scheduler.WaiversAt(c.state(), 1)
	wantEqual(t, "waivers", waivers, []fsm.Waiver{{DriverID: driver, Waived: true}})
	c.apply(&fsm.WaiveNonHeap{Waivers: waivers}, nil)
	c.worker("large", 1, 16<<10)
	wantEqual(t, "waivers with a larger worker", scheduler.WaiversAt(c.state(), 1), []fsm.Waiver{{DriverID: driver}})
}

func TestProfileWithAnExecutorKeepsItsNonHeapMemory(t *testing.T) {
	c := newShared(t, 1, 1)
	c.submit("ana", withOverhead(8192))
	c.waiveAndPlace()
	c.worker("large", 1, 16<<10)
	wantEqual(t, "waivers", scheduler.WaiversAt(c.state(), 1), nil)
}

func TestOnlyPoolsThatCanGrowSpareAWaiver(t *testing.T) {
	t.Parallel()
	for most, want := range map[int]int{1: 0, 0: 1} {
		t.Run(fmt.Sprint("max ", most), func(t *testing.T) {
			c := newShared(t, 1, 1)
			c.apply(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "a", Max: most,
				Worker: fsm.PoolWorker{Cores: 4, MemoryMB: 16 << 10, Releases: []string{build}}}}}, nil)
			c.submit("ana", withOverhead(8192))
			wantEqual(t, "waivers", len(scheduler.WaiversAt(c.state(), 1)), want)
		})
	}
}

func TestWaiverConsidersWhereTheOwnDriverRuns(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                string
		cores, memoryMB     int // of the driver's worker
		otherMB, wantWaived int
	}{
		{name: "driver has the only core of the large worker", cores: 1, memoryMB: 8192, otherMB: 2048, wantWaived: 1},
		{name: "another worker has exactly the memory", cores: 2, memoryMB: 2048, otherMB: 4096},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newShared(t, 0, 0)
			c.worker("of driver", tt.cores, tt.memoryMB)
			driver := c.driverOf("ana", 1)
			c.place()
			c.worker("other", 1, tt.otherMB)
			c.submit("ana", withOverhead(3072), withDriver(driver))
			wantEqual(t, "waivers", len(scheduler.WaiversAt(c.state(), 1)), tt.wantWaived)
		})
	}
}

func TestSecondProfileFitsBesideItsOwnDriver(t *testing.T) {
	c := newShared(t, 1, 4)
	driver := c.driverOf("ana", 1)
	c.place()
	app := c.running("ana", 1, 1, withDriver(driver))
	c.request(app, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 1},
		fsm.Profile{ID: 1, Cores: 1, MemoryMB: 1024, NonHeap: overhead(15 << 10), Target: 1})
	wantEqual(t, "waivers", scheduler.WaiversAt(c.state(), 1),
		[]fsm.Waiver{{AppSeq: c.mustApp(app).Seq, Profile: 1, Waived: true}})
}

func TestNothingIsWaivedForADriverThatHasAnExecutor(t *testing.T) {
	c := newShared(t, 1, 4, queue("default", noDriverShare))
	busy, waiting := c.driverOf("ana", 1), c.driverOf("ben", 1)
	c.place()
	c.wanting("ana", 2, 1, withDriver(busy), executorsOf(1, 14<<10))
	c.place()
	c.submit("ben", withOverhead(14<<10), withDriver(waiting))
	wantEqual(t, "waivers", scheduler.WaiversAt(c.state(), 1), nil)
}
