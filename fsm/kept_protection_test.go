package fsm

import "testing"

// keptLosses returns a log in which an executor with cached data lends its cores and defers its kill, a task executor
// is preempted while it starts, and a drain stops an idle server.
func keptLosses(t *testing.T) keptLog {
	h := newHarness(t)
	h.worker("w")
	a := h.app(1)
	id := h.place(a, "w")[0]
	h.report(a, id, ExecutorRunning)
	h.setLoss(a, id, LossBlocks)
	h.do(&SetActivity{AppID: a.ID, Activity: AppIdle}, nil)
	h.do(&SetActivity{AppID: a.ID}, nil)
	h.preempt(5, Claim{WorkerID: "w", Victims: []Victim{{AppID: a.ID, ID: id, Reason: PreemptLoan}}})
	h.do(&StopPreempted{Executors: []ExecutorKey{{AppID: a.ID, ID: id}}}, nil)
	h.setLoss(a, id, LossNone)

	tasks := h.getApp(h.native("session").AppID)
	starting := h.place(tasks, "w")[0]
	h.preempt(6, Claim{WorkerID: "w", Victims: []Victim{{AppID: tasks.ID, ID: starting, Reason: PreemptLoan}}})

	server, _ := h.idleServer("idle", 4002, 2000)
	h.do(&DecommissionWorker{ID: "w"}, nil)
	h.do(&StopDrainedServer{ID: server, At: 3000, Retained: 10}, nil)
	return h.keptLog("losses")
}

// keptBackfill returns a log in which a backfill misses two times, and repeats one of them.
func keptBackfill(t *testing.T) keptLog {
	h := withSchedule(t, 0)
	h.backfill([]int64{10, 20, 30}, DriverFinished, DriverFailed, DriverFailed)
	h.backfill([]int64{30}, DriverFinished)
	h.do(&PauseSchedule{Key: nightly, At: 200}, nil)
	return h.keptLog("backfill")
}

// keptAccounts returns a log in which the raise to SameDefaultsFormat changes a live Connect client and a worker that
// has one account.
func keptAccounts(t *testing.T) keptLog {
	h := firstFormat(t)
	h.do(&SetCluster{ID: "c", Format: jobBaseFormat - 1}, nil)
	h.do(&RaiseFormat{To: SameDefaultsFormat - 1}, nil)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.worker("w1", underAccount("1000"))
	h.driver(clientOf(anaKey))
	h.do(&RaiseFormat{To: NewestFormat()}, nil)
	h.do(addUser("bob", RoleSubmitter, "t2"), nil)
	h.worker("w2", underAccount("1001"))
	h.places("bob", "w1")
	h.places("ana", "w1")
	h.do(&RemoveUser{Name: "ana", At: 20}, nil)
	l := keptLog{Name: "shared accounts"}
	l.add(h.log)
	return l
}
