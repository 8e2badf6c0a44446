package fsm

import "testing"

// keptHolds returns logs in which holds begin, end or are avoided. Random commands rarely reach one.
func keptHolds(t *testing.T) (logs []keptLog) {
	const scheduled, supervisedID, plain = "driver-0000", "driver-0001", "driver-0002"
	worker := testWorker("w")
	leased(&worker)
	restarted := worker
	restarted.Incarnation = "restarted"
	lost := &WorkerLost{ID: "w", MayStillRun: true, Reason: "silent", At: 3000, Retained: 10}
	confirm := &ConfirmDown{ID: "w", Reason: "confirmed", At: 4000, Retained: 10}
	kill := func(id string) Command { return &KillDriver{ID: id, At: 2000, Retained: 10} }
	release := func(id string) Command { return &ReleaseDriver{ID: id, Fence: 1} }
	for _, c := range []struct {
		name     string
		commands []Command
	}{
		{"expired", []Command{lost, &PruneWorkers{Before: hourMS}, release(scheduled), release(supervisedID)}},
		{"killed", []Command{kill(scheduled), kill(supervisedID), kill(plain), lost, release(supervisedID)}},
		{"confirmed", []Command{lost, confirm}},
		{"suspect", []Command{&SuspectWorker{ID: "w", Since: 2000, Reason: "silent"}, confirm}},
		{"restarted", []Command{&RegisterWorker{Worker: restarted, PreviousMayRun: true}, confirm}},
		{"not listed", []Command{lost, &RegisterWorker{Worker: worker}, &WorkerReport{ID: "w"}}},
		{"never started", []Command{&DriverLost{ID: scheduled, WorkerID: "w", NeverStarted: true}}},
		{"late exit", []Command{lost, &DriverStateChanged{ID: scheduled, WorkerID: "w", State: DriverFinished,
			Unsignaled: true, Exited: 2500, At: 4000, Retained: 10}}},
	} {
		h := firstFormat(t)
		h.do(&RaiseFormat{NewestFormat()}, nil)
		h.addSchedule(1)
		h.startRunBefore(hourMS)
		h.placeDriver(h.driver(supervised), "w")
		h.placeDriver(h.driver(), "w")
		h.place(h.app(1), "w")
		for _, command := range c.commands {
			h.do(command, nil)
		}
		l := keptLog{Name: "hold: " + c.name}
		l.add(h.log)
		logs = append(logs, l)
	}
	return append(logs, keptHoldInPool(t))
}

// keptHoldInPool returns a log in which a hold ends with the removal of a pool's instance.
func keptHoldInPool(t *testing.T) keptLog {
	h := firstFormat(t)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.do(&ConfigurePools{Pools: []PoolSpec{{Name: "burst", Max: 1, Worker: PoolWorker{Cores: 1, MemoryMB: 128}}}}, nil)
	h.do(&AddInstance{Name: "w", PoolID: 1, At: 1000}, nil)
	h.do(&MoveInstance{Name: "w", To: InstanceLaunching, At: 1000}, nil)
	h.worker("w", leased)
	h.placeDriver(h.driver(supervised), "w")
	h.do(&WorkerLost{ID: "w", MayStillRun: true, At: 2000}, nil)
	h.do(&MoveInstance{Name: "w", From: h.m.State().Instances()[0].State, To: InstanceStopping, At: 3000}, nil)
	h.do(&MoveInstance{Name: "w", From: InstanceStopping, To: InstanceGone, At: 4000}, nil)
	l := keptLog{Name: "hold: instance removed"}
	l.add(h.log)
	return l
}
