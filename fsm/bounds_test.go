package fsm

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// Whatever arrives over the network, the state fits into a snapshot that can be read.
func TestRecordsStaySmall(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	h := newHarness(t)
	huge := strings.Repeat("x", 14<<20)
	h.refused(CodeInvalid, &RegisterWorker{Worker: testWorker("w", func(w *Worker) {
		w.Resources = map[string][]string{"gpu": {huge}}
	})})
	h.refused(CodeInvalid, &RegisterWorker{Worker: testWorker(huge)})
	h.refused(CodeInvalid, &RegisterApplication{App: testApp(1, func(a *App) { a.Name = huge }), ID: appIDs})
	h.refused(CodeInvalid, &RegisterApplication{App: testApp(1), ID: IDPattern{Prefix: huge}})
	h.refused(CodeInvalid, &SubmitDriver{Driver: Driver{Cores: 1, MemoryMB: 1, MainClass: huge}, ID: driverIDs})
	h.refused(CodeInvalid, &SubmitDriver{Driver: Driver{Cores: 1, MemoryMB: 1}, ID: IDPattern{Suffix: huge}})
	a := h.app(1, func(a *App) { a.Description = []byte(huge) })
	for id := 1; id <= 5; id++ {
		h.refused(CodeInvalid, &RequestExecutors{AppID: a.ID,
			Targets: []Profile{{ID: id, Resources: []ResourceAmount{{huge, 1}}}}})
	}
	h.worker("w")
	h.do(&SuspectWorker{ID: "w", Since: 1, Reason: huge}, nil)
	h.do(&WorkerLost{ID: "w", Reason: huge}, nil)
	for i := range 5 { // what is remembered of a refusal names what was asked for
		if err := h.request(fmt.Sprint(i), &KillDriver{ID: huge}, nil); len(err.Error()) > maxRefusal {
			t.Fatalf("a refusal of %d bytes", len(err.Error()))
		}
	}
	var buf bytes.Buffer
	if err := h.m.State().Write(&buf); err != nil || buf.Len() > len(huge)+1<<20 {
		t.Errorf("a snapshot of %d bytes, %v", buf.Len(), err)
	}
	h.restored()
}

// A worker that no leader could contact is refused.
func TestUnreachableWorkersAreRefused(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for _, change := range []func(*Worker){
		func(w *Worker) { w.Kind, w.Releases = WorkerJVM, nil },
		func(w *Worker) { w.Kind = 77 },
		func(w *Worker) { w.Port = 70000 },
	} {
		h.refused(CodeInvalid, &RegisterWorker{Worker: testWorker("w", change)})
	}
}

// A snapshot with an unreadable record is not written, so the last good one is kept.
func TestNoUnreadableSnapshot(t *testing.T) {
	t.Parallel()
	tx := emptyState().begin()
	tx.putWorker(&Worker{ID: "w", Reason: strings.Repeat("x", maxRecord)})
	if err := tx.commit().Write(&bytes.Buffer{}); err == nil {
		t.Error("it is written")
	}
}

// If applications are named by their names, the second run of a job has the id of the first.
// Reports about the first must not affect it.
func TestReusedID(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	run := func(port int, ids IDPattern) (*App, int) {
		var out AppRegistered
		h.do(&RegisterApplication{App: testApp(port, func(a *App) { a.Submitted = int64(port) }), ID: ids}, &out)
		a := h.getApp(out.AppID)
		return a, h.place(a, "w")[0]
	}
	for name, ids := range map[string]IDPattern{"a name": {Exact: "etl"}, "a modulo": {Prefix: "app-", Modulo: 1}} {
		first, old := run(1, ids)
		h.do(&FinishApplication{AppID: first.ID, State: AppFinished, At: 5, Retained: 1}, nil)
		h.do(&ClearCompleted{}, nil)
		second, now := run(2, ids)
		if second.ID != first.ID || now <= old {
			t.Fatalf("%s: executor %s/%d comes after %s/%d", name, second.ID, now, first.ID, old)
		}
		h.refused(CodeUnknownExecutor, stateReport(first, old, ExecutorKilled))
		h.do(&WorkerReport{ID: "w", Executors: []ReportedExecutor{{first.ID, old, ExecutorRunning}}}, nil)
		h.refused(CodeUnknownApp, &FinishApplication{AppID: first.ID, State: AppFinished, DriverHost: "driver",
			DriverPort: 1})
		h.refused(CodeUnknownApp, &RequestExecutors{AppID: first.ID, DriverHost: "driver", DriverPort: 1})
		if e := h.executor(second, now); e.State != ExecutorLaunching {
			t.Errorf("%s: the second run's executor is %s", name, e.State)
		}
		h.do(&FinishApplication{AppID: second.ID, State: AppFinished, At: 6}, nil)
	}
}

// A name that is too long for a directory is shortened, not refused.
func TestLongNameAsID(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	var ids []string
	for port := 1; port <= 2; port++ {
		var out AppRegistered
		h.do(&RegisterApplication{App: testApp(port), ID: IDPattern{Exact: strings.Repeat("ä", 1000)}}, &out)
		ids = append(ids, out.AppID)
	}
	if len(ids[0]) > maxID || len(ids[1]) > maxID || ids[0] == ids[1] {
		t.Errorf("ids of %d and %d bytes", len(ids[0]), len(ids[1]))
	}
}

func TestOversizedNamesAreRefused(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	longName := func(a *App) { a.Name = textOf(maxAppText) }
	for _, c := range []Command{
		&RegisterWorker{Worker: testWorker(textOf(maxWorkerID + 1))},
		&RegisterWorker{Worker: testWorker("w", func(w *Worker) { w.Version = textOf(maxWorkerRecord) })},
		&RegisterApplication{App: testApp(1, longName)},
		&RegisterTaskApp{App: testNative("session", longName)},
		&SetCluster{ID: textOf(maxID + 1)},
		&NoteConnectUse{ConnectUse{Owner: textOf(MaxServerText + 1)}},
	} {
		equal(t, fmt.Sprintf("code of %T", c), RefusalCode(h.try(c)), CodeInvalid)
	}
	h.worker(textOf(maxWorkerID), func(w *Worker) { w.Port = maxPort })
	h.do(&SetCluster{ID: textOf(maxID)}, nil)
}
