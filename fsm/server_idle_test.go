package fsm

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

// idleServer returns an idle server of ana on worker w, and its application, which has no executor.
func (h *harness) idleServer(name string, port int, at int64) (string, *App) {
	h.t.Helper()
	id := h.driver(serving(ServerKey{ConnectServer, "ana", name}), func(d *Driver) { d.Admission.Principal = "ana" })
	h.do(&ApplyPlan{Drivers: []DriverPlacement{{id, "w"}}, At: 1000}, nil)
	a := h.app(port, func(a *App) { a.DriverID = id })
	h.do(&SetServerIdle{ID: id, Idle: true, At: at}, nil)
	return id, a
}

// stopIdleServer carries out the commands of idle servers, for the kept logs.
func (h *harness) stopIdleServer() {
	h.t.Helper()
	id, _ := h.idleServer("idle", 4002, 2000)
	h.do(&StopIdleServer{ID: id, At: 3000, Retained: 10}, nil)
}

func TestIdleServerHoldsOnlyMemory(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	queues := queuesNamed(DefaultQueueName)
	queues.Queues[0].MaxAppsPerUser = 1
	h.do(&ConfigureQueues{Config: queues}, nil)
	id, a := h.idleServer("a", 1, 2000)
	h.do(&SetServerIdle{ID: id, Idle: true, At: 2500}, nil)
	h = h.restored()
	d := h.getDriver(id)
	held := func() Holdings { return h.m.State().UserHoldings(DefaultQueueName, "ana") }
	if held() != (Holdings{Used: Amount{MemoryMB: d.MemoryMB}}) || h.getWorker("w").CoresUsed != 0 ||
		d.Server.IdleSince != 2000 || !h.getApp(a.ID).Resting() {
		t.Fatalf("idle: holds %+v, is %+v", held(), d.Server)
	}
	h.placeDriver(h.driver(func(d *Driver) { d.Admission.Principal = "ana" }), "w")
	h.do(&SetServerIdle{ID: id, At: 9000}, nil)
	if held().Apps != 2 || held().Drivers.Cores != 2 || h.getWorker("w").CoresUsed != 2 || h.getApp(a.ID).Resting() {
		t.Fatalf("awake: holds %+v", held())
	}
	h.place(a, "w") // although ana is above maxAppsPerUser
	h.refused(CodeInvalid, &StopIdleServer{ID: id})
	h.do(&DriverStateChanged{ID: id, State: DriverFinished, At: 10_000}, nil)
	var coreMS, memoryMS uint64
	_ = h.m.State().records(func(_ byte, record any) error {
		if r, ok := record.(*usageRecord); ok {
			coreMS, memoryMS = coreMS+r.CoreMS, memoryMS+r.MemoryMS
		}
		return nil
	})
	// The executor was placed without a time, and is not charged.
	if coreMS != 2000 || memoryMS != 9000*uint64(d.MemoryMB) {
		t.Errorf("charged %d core-ms and %d MiB-ms", coreMS, memoryMS)
	}
}

func TestWakingLeavesCoresForAnExecutor(t *testing.T) {
	t.Parallel()
	for name, limit := range map[string]func(*harness){
		"worker": func(h *harness) { h.worker("w", func(w *Worker) { w.Cores = 2 }) },
		"maxPerUser": func(h *harness) {
			h.worker("w")
			queues := queuesNamed(DefaultQueueName)
			queues.Queues[0].MaxPerUser.Cores = new(2)
			h.do(&ConfigureQueues{Config: queues}, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			limit(h)
			first, _ := h.idleServer("a", 1, 2000)
			second, a := h.idleServer("b", 2, 2000)
			h.do(&SetServerIdle{ID: first}, nil)
			h.do(&SetServerIdle{ID: second}, nil)
			h.place(a, "w")
			if d := h.getDriver(second); d.Idle() || d.CoresHeld() != 0 || h.getDriver(first).CoresHeld() != 1 ||
				len(h.m.State().ReclaimingServers()) != 0 {
				t.Fatalf("the second server: %+v", d.Server)
			}
			h.do(&SetServerIdle{ID: first, Idle: true, At: 3000}, nil)
			if got := h.m.State().ReclaimingServers(); len(got) != 1 || got[0].ID != second {
				t.Fatalf("reclaiming: %v", got)
			}
			if h.do(&SetServerIdle{ID: second}, nil); h.getDriver(second).CoresHeld() != 1 {
				t.Error("the core was not reclaimed")
			}
		})
	}
}

func TestAssumeLeavesTheStateAlone(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id, _ := h.idleServer("a", 1, 2000)
	s := h.m.State()
	before := s.Digest()
	assumed := s.Assume(&KillDriver{ID: "unknown"}, &DriverStateChanged{ID: id, State: DriverKilled, At: 3000})
	if err := assumed.Invariants(); err != nil || assumed.Live(id) || !s.Live(id) || s.Digest() != before {
		t.Errorf("live in the assumed state: %v; %v", assumed.Live(id), err)
	}
}

func TestEventsSayWhyAnIdleServerWasStopped(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id, _ := h.idleServer("a", 1, 2000)
	h.do(&StopIdleServer{ID: id, At: 3000}, nil)
	h.do(&DriverStateChanged{ID: id, State: DriverKilled, Exception: "asked by the master", At: 4000}, nil)
	for _, kind := range []history.Kind{history.DriverKillRequested, history.DriverEnded} {
		events := h.restored().m.State().History().Events(history.EventFilter{Kinds: []history.Kind{kind}})
		if len(events) != 1 || !strings.HasSuffix(events[0].Text(), "idle, and pending work needed its memory") {
			t.Errorf("%v: %+v", kind, events)
		}
	}
}

func TestRelaunchedIdleServerRequestsItsCoresAgain(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id, a := h.idleServer("etl", 1, 2000)
	equal(t, "of an idle server", h.state().OfIdleServer(a), true)
	equal(t, "of an idle server in client mode", h.state().OfIdleServer(h.app(2)), false)
	h.do(&DriverLost{ID: id, NeverStarted: true}, nil)
	equal(t, "service", *h.getDriver(id).Server, Server{Key: anaKey})
	equal(t, "of an idle server after the loss", h.state().OfIdleServer(a), false)
}

func TestKilledIdleServerIsNotWithdrawn(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id, _ := h.idleServer("etl", 1, 2000)
	h.ignored(&SetServerIdle{ID: id, Idle: true, At: 3000})
	h.do(&KillDriver{ID: id}, nil)
	h.ignored(&StopIdleServer{ID: id})
}
