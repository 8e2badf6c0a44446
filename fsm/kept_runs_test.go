package fsm

import "testing"

// keptLog returns the log of a harness from newHarness, after an entry that raises the format. That
// shifts the log indexes, so no command may refer to one.
func (h *harness) keptLog(name string) keptLog {
	l := keptLog{Name: name}
	l.add([][][]byte{{Encode(&RaiseFormat{NewestFormat()}, "")}})
	l.add(h.log)
	return l
}

// keptCleanRuns returns a log in which a Connect client is restarted and relaunched, and its server ends with its run.
func keptCleanRuns(t *testing.T) keptLog {
	h, server, client := withClient(t)
	h.app(1, func(a *App) { a.DriverID = server })
	h.do(&NoteServerWait{Run: client, Wait: WaitsForRoom}, nil)
	first, second := attach(server, client, "1"), attach(server, client, "2")
	h.do(first, nil)
	h.do(&NoteRestarts{ID: client, Count: 1}, nil)
	h.do(second, nil)
	h.do(&DriverLost{ID: client}, nil)
	h.placeDriver(client, "w")
	withdraw := &WithdrawServer{ID: server, Reason: WithdrawnRunEnded, Retained: 10}
	h.refusedFor(RefusalServerBusy, withdraw)
	h.do(&DetachSession{ServerID: server, Session: first.Session}, nil)
	h.do(&DetachSession{ServerID: server, Session: second.Session}, nil)
	h.do(withdraw, nil)
	h.do(&FinishApplication{AppID: "app-0000", State: AppFinished, Retained: 10}, nil)
	h.do(&DriverStateChanged{ID: server, State: DriverKilled, Retained: 10}, nil)
	return h.keptLog("clean runs")
}

// keptFixedCatalogs returns a log in which a catalog becomes the default, runs get their catalog, and their schedule
// gets another owner.
func keptFixedCatalogs(t *testing.T) keptLog {
	h := firstFormat(t)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.do(putCatalog("a", "etl", false, 0), nil)
	h.do(putCatalog("a", "etl", true, 10), nil)
	h.addSchedule(0)
	catalog := &FixedCatalog{Name: "a", Selected: true, Listed: true}
	run := h.runFor(100)
	run.Step.Catalog = catalog
	var submitted DriverSubmittedResult
	h.do(run, &submitted)
	h.do(&KillDriver{ID: submitted.DriverID, Retained: 10}, nil)
	h.do(&TransferSchedule{Key: nightly, Version: h.schedule().Version, Owner: "bob", At: 500,
		Schedule: NewSchedule{Name: nightly.Name, Spec: h.schedule().Spec, Catalog: catalog}}, nil)
	h.do(&RequestRuns{Key: ScheduleKey{"bob", nightly.Name}, Due: []int64{1, 2}, At: 600, Catalog: catalog}, nil)
	l := keptLog{Name: "fixed catalogs"}
	l.add(h.log)
	return l
}

// keptYielding returns logs in which an application is preempted for a claim on another worker, and its
// circumstances then change.
func keptYielding(t *testing.T) (logs []keptLog) {
	const giverID = "app-0000"
	for _, c := range []struct {
		name   string
		change Command
	}{
		{"higher target", &RequestExecutors{AppID: giverID, Targets: []Profile{{Target: 3}}}},
		{"new profile", &RequestExecutors{AppID: giverID, Targets: []Profile{{ID: 1, Target: 1}}}},
		{"activity", &SetActivity{AppID: giverID, Activity: AppIdle}},
		{"priority", &MoveWork{ID: giverID, Priority: new(1)}},
		{"executor killed", &KillExecutors{AppID: giverID, IDs: []int{1}}},
		{"queues", &ConfigureQueues{Config: DefaultQueueConfig()}},
	} {
		h, giver, claimant := contested(t)
		h.do(&ConfigureQueues{Config: DefaultQueueConfig()}, nil)
		h.do(&RequestExecutors{AppID: giver.ID, Targets: []Profile{{Target: 2}}}, nil)
		claim := claimOf(claimant, giver, 0, PreemptFairShare)
		claim.WorkerID = h.worker("other").ID
		h.preempt(10, claim)
		equal(t, c.name+": yielded before", h.getApp(giver.ID).Yielded, true)
		h.do(c.change, nil)
		equal(t, c.name+": yielded afterwards", h.getApp(giver.ID).Yielded, false)
		logs = append(logs, h.keptLog("yielding: "+c.name))
	}
	return logs
}

// keptUpgrade returns a log in which a cluster of format 8 with a worker of 0.6.0 is upgraded, stores settings, and
// is restored from a snapshot of a cluster that was created later.
func keptUpgrade(t *testing.T) keptLog {
	h := firstFormat(t)
	h.do(&SetCluster{ID: "upgraded", Voters: 1, Format: 8}, nil)
	h.worker("old", func(w *Worker) { w.Version = "0.6.0" })
	h.worker("new", func(w *Worker) { w.Version = "0.7.0" })
	h.do(&RaiseFormat{NewestFormat()}, nil)

	saved := firstFormat(t)
	saved.do(&SetCluster{ID: "saved", Voters: 1, Format: NewestFormat()}, nil)
	saved.do(&ChangeSettings{Set: map[string]string{"spark.a": "1", "spark.b": "2"}}, nil)
	h.restore(saved.snapshot())
	h.do(&ChangeSettings{IfRevision: 1, Unset: []string{"spark.a"}}, nil)
	l := keptLog{Name: "upgrade"}
	l.add(h.log)
	return l
}
