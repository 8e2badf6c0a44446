package view

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
)

func TestExecutorMemoryAdvice(t *testing.T) {
	t.Parallel()
	light := fsm.MemoryPeaks{ResidentMB: 4096, LiveMB: 256, Worked: true}
	const less = "executors needed far less than the requested 4 GiB: set spark.executor.memory="
	for name, c := range map[string]struct {
		peaks      fsm.MemoryPeaks
		end        fsm.AppState // 0: it is running
		age        time.Duration
		exit       int
		message    string
		nonHeap    fsm.NonHeap
		unmeasured bool // it has another executor, without peaks
		want       string
	}{
		"never measured": {end: fsm.AppFinished},
		"far too much":   {peaks: light, end: fsm.AppFinished, want: less + "1g"},
		"with Python": {peaks: fsm.MemoryPeaks{LiveMB: 256, ChildrenMB: 640, Worked: true}, end: fsm.AppFinished,
			want: less + "1536m"},
		"about right":          {peaks: fsm.MemoryPeaks{LiveMB: 1024, Worked: true}, end: fsm.AppFinished},
		"too idle":             {peaks: fsm.MemoryPeaks{ResidentMB: 400, LiveMB: 96}, end: fsm.AppFinished},
		"no live heap":         {peaks: fsm.MemoryPeaks{ResidentMB: 400, Worked: true}, end: fsm.AppFinished},
		"partly measured":      {peaks: light, age: 2 * time.Hour, unmeasured: true},
		"still running":        {peaks: light, age: 10 * time.Minute},
		"running for long":     {peaks: light, age: 2 * time.Hour, want: less + "1g"},
		"heap covers off-heap": {peaks: light, end: fsm.AppFinished, nonHeap: fsm.NonHeap{OffHeapMB: 3072}},
		"counted off-heap": {peaks: light, end: fsm.AppFinished, nonHeap: fsm.NonHeap{OffHeapMB: 3072, Counted: true},
			want: less + "1g"},
		"killed early": {peaks: light, end: fsm.AppKilled},
		"failed":       {peaks: light, end: fsm.AppFailed},
		"borrowed": {peaks: fsm.MemoryPeaks{BorrowedMB: 640},
			want: "executors borrowed 640 MiB, which a full worker cannot lend: set spark.executor.memory=9g"},
		"heap above the loan": {peaks: fsm.MemoryPeaks{ResidentMB: 6656, LiveMB: 6400, BorrowedMB: 640},
			want: "set spark.executor.memory=10g"},
		"stock worker": {exit: 52, message: "Command exited with code 52",
			want: "executors ran out of heap: set spark.executor.memory=8g"},
		"at the ceiling": {peaks: fsm.MemoryPeaks{BorrowedMB: 11264}, exit: 52,
			message: "ran out of memory (Java heap space)", want: "ran out of heap: set spark.executor.memory=24g; " +
				"that fits no worker (the largest has 16 GiB), so add one or use less memory"},
		"not the heap": {peaks: light, end: fsm.AppFinished, exit: 52,
			message: "ran out of memory (direct buffer memory)"},
		"no threads": {exit: 52, message: "Command exited with code 52: process limit reached: it may have 9"},
		"overhead": {exit: 137, message: "ran out of memory (killed by the OOM killer) at the limit of 5120 MiB, " +
			"4096 MiB of heap plus 1024 MiB of overhead", want: "raise spark.firesteel.worker.memoryOverhead"},
	} {
		m := fsmtest.New(t)
		m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
		w := *m.Worker("small")
		w.ID, w.Port, w.MemoryMB = "w", w.Port+1, 1<<14
		m.Do(&fsm.RegisterWorker{Worker: w}, nil)
		request := m.AppRequest(1)
		request.App.Profiles[0].MemoryMB, request.App.Profiles[0].NonHeap = 4096, c.nonHeap
		m.Do(request, nil)
		a := Lookup(m.State()).Apps()[0]
		if m.Place(a, "w"); c.unmeasured {
			m.Place(a, "w")
		}
		m.Report(a, 0, fsm.ExecutorRunning)
		if c.peaks != (fsm.MemoryPeaks{}) {
			m.Do(&fsm.RecordMemoryPeaks{Processes: []fsm.ProcessPeaks{{AppSeq: a.Seq, Peaks: c.peaks}}}, nil)
		}
		if c.exit != 0 {
			m.Do(&fsm.ExecutorStateChanged{AppID: a.ID, State: fsm.ExecutorExited, ExitStatus: &c.exit,
				Message: c.message, MaxRetries: -1, At: time.Now().UnixMilli()}, nil)
		}
		if c.end != 0 {
			m.Finish(a, c.end)
		}
		r := NewReader(m.State(), scheduler.Settings{}, time.Now().Add(c.age))
		if got := r.executorAdvice(r.Apps()[0]); !strings.HasSuffix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: advice %q, want %q", name, got, c.want)
		}
	}
}

func TestAdviceOnMemoryPerCore(t *testing.T) {
	t.Parallel()
	busy := fsm.MemoryPeaks{LiveMB: 256, Worked: true}
	for name, c := range map[string]struct {
		cores, taskCPUs, heapMB, offHeapMB int
		peaks                              fsm.MemoryPeaks
		want                               string
	}{
		"default heap on a large worker": {cores: 32, heapMB: 1024, peaks: busy, want: "executors have only 13 MiB " +
			"of execution memory per task (32 at a time), so tasks may spill: set spark.executor.memory=7g"},
		"advice followed": {cores: 32, heapMB: 7168, peaks: busy},
		"few cores":       {cores: 4, heapMB: 1024, peaks: busy},
		"mostly idle":     {cores: 32, heapMB: 1024, peaks: fsm.MemoryPeaks{LiveMB: 256}},
		"off-heap":        {cores: 32, heapMB: 1024, offHeapMB: 2048, peaks: busy},
		"small off-heap size beside a large heap": {cores: 32, heapMB: 7168, offHeapMB: 512, peaks: busy,
			want: "executors have only 16 MiB of execution memory per task (32 at a time), so tasks may spill: " +
				"set spark.memory.offHeap.size=4g"},
		"tasks with several cores": {cores: 32, taskCPUs: 8, heapMB: 1024, peaks: busy},
		"a smaller request keeps enough": {cores: 32, heapMB: 16384, peaks: busy,
			want: "executors needed far less than the requested 16 GiB: set spark.executor.memory=7g"},
	} {
		m := fsmtest.New(t)
		m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
		w := *m.Worker("small")
		w.ID, w.Port, w.Cores, w.MemoryMB = "w", w.Port+1, 32, 1<<15
		m.Do(&fsm.RegisterWorker{Worker: w}, nil)
		request := m.AppRequest(1)
		profile := &request.App.Profiles[0]
		profile.Cores, profile.MemoryMB, profile.NonHeap.OffHeapMB = c.cores, c.heapMB, c.offHeapMB
		profile.TaskCPUs = c.taskCPUs
		m.Do(request, nil)
		a := Lookup(m.State()).Apps()[0]
		m.Do(&fsm.ApplyPlan{Executors: []fsm.ExecutorPlacement{{AppSeq: a.Seq, WorkerID: "w", Cores: c.cores}}}, nil)
		m.Report(a, 0, fsm.ExecutorRunning)
		m.Do(&fsm.RecordMemoryPeaks{Processes: []fsm.ProcessPeaks{{AppSeq: a.Seq, Peaks: c.peaks}}}, nil)
		m.Finish(a, fsm.AppFinished)
		r := NewReader(m.State(), scheduler.Settings{}, time.Now())
		if got := r.executorAdvice(r.Apps()[0]); got != c.want {
			t.Errorf("%s: advice %q, want %q", name, got, c.want)
		}
	}
}

func TestDriverMemoryAdvice(t *testing.T) {
	t.Parallel()
	service := func(kind fsm.ServerKind) *fsm.Server { return &fsm.Server{Key: fsm.ServerKey{Kind: kind}} }
	loan := &fsm.MemoryPeaks{BorrowedMB: 512}
	const borrowed = "the driver borrowed 512 MiB, which a full worker cannot lend: "
	for want, d := range map[string]fsm.Driver{
		"":                                      {Peaks: loan, Server: service(fsm.HistoryServer)},
		borrowed + "set spark.driver.memory=5g": {Peaks: loan},
		borrowed + "add ;spark.driver.memory=5g to the Connect URL of the server's next start": {Peaks: loan,
			Server: service(fsm.ConnectServer)},
		"the driver ran out of heap: set spark.driver.memory=4g": {State: fsm.DriverFailed,
			Exception: "ran out of memory (Java heap space)"},
		"the driver needed far less than the requested 2 GiB: set spark.driver.memory=1g": {State: fsm.DriverFinished,
			Peaks: &fsm.MemoryPeaks{LiveMB: 128, Worked: true}},
	} {
		d.MemoryMB = 2048
		if got := Lookup(fsmtest.New(t).State()).driverAdvice(&d); got != want {
			t.Errorf("advice %q, want %q", got, want)
		}
	}
}

// Advice can reveal why an executor failed.
func TestMemoryAdviceIsPrivate(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	m.Worker("w")
	request := m.AppRequest(1)
	request.App.Owner = "ana"
	m.Do(request, nil)
	a := Lookup(m.State()).Apps()[0]
	m.Place(a, "w")
	m.Report(a, 0, fsm.ExecutorExited, sparkOutOfMemory)
	d := &fsm.Driver{Owner: "ana", MemoryMB: 1024, Peaks: &fsm.MemoryPeaks{BorrowedMB: 512}}
	for user, want := range map[string]bool{"ana": true, "ben": false} {
		caller := &access.Caller{User: user, Role: fsm.RoleSubmitter, Managed: true}
		r := Lookup(m.State()).For(access.WithCaller(t.Context(), caller))
		app, driver := r.App(a).GetMemoryAdvice(), r.Driver(d).GetMemoryAdvice()
		if (app != "") != want || (driver != "") != want {
			t.Errorf("%s reads %q and %q", user, app, driver)
		}
	}
}
