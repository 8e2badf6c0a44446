package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

var anaKey = ServerKey{ConnectServer, "ana", "etl"}

func serving(k ServerKey) func(*Driver) { return func(d *Driver) { d.Server = &Server{Key: k} } }

// spare returns a running spare of an owner, and its application, which has an executor.
func (h *harness) spare(owner string, port int) (string, *App) {
	h.t.Helper()
	id := h.driver(serving(ServerKey{Kind: ConnectServer, User: owner}), func(d *Driver) { d.Owner = owner })
	h.placeDriver(id, "w")
	a := h.app(port, func(a *App) {
		a.DriverID, a.Owner, a.SecretGeneration = id, owner, h.getDriver(id).SecretGeneration
	})
	h.place(a, "w")
	return id, a
}

// useSpares carries out every command of servers on worker w, for the kept logs.
func (h *harness) useSpares() {
	h.t.Helper()
	id, _ := h.spare("", 4001)
	h.do(&ReportServer{ID: id, WorkerID: "w", Port: 4000, Warm: true}, nil)
	h.do(&AssignSpare{ID: id, Key: anaKey, Admission: Admission{Principal: "ana"}, At: 5}, nil)
	h.do(&WithdrawServer{ID: h.driver(serving(ServerKey{Kind: ConnectServer})), Reason: WithdrawnYielded}, nil)
}

func TestOneServerForEachKey(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	first := h.driver(serving(anaKey))
	h.placeDriver(first, "w")
	h.do(&ReportServer{ID: first, WorkerID: "w", Port: 4000}, nil)
	h.refused(CodeUnknownDriver, &ReportServer{ID: first, WorkerID: "other", Port: 1})
	h.refused(CodeInvalid, &ReportServer{ID: first, WorkerID: "w", Port: 1 << 16})
	h = h.restored()
	if again := h.driver(serving(anaKey)); again != first || h.getDriver(first).Server.Port != 4000 {
		t.Errorf("got %s beside %+v", again, h.getDriver(first).Server)
	}
	for _, k := range []ServerKey{{HistoryServer, "ana", "etl"}, {ConnectServer, "anae", "tl"},
		{ConnectServer, "ana", "et"}} {
		if h.driver(serving(k)) == first {
			t.Errorf("%+v has the server of %+v", k, anaKey)
		}
	}
	h.do(&KillDriver{ID: first}, nil) // it runs until its worker reports the end
	next := h.driver(serving(anaKey))
	h.do(&DriverStateChanged{ID: first, State: DriverKilled, Retained: 1}, nil)
	if d, ok := h.m.State().Server(anaKey); next == first || !ok || d.ID != next {
		t.Errorf("%s was not replaced by %s: %+v", first, next, d)
	}
}

func TestServersRunOnlyOnFiresteelWorkers(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	stock, own := h.worker("stock", func(w *Worker) { w.Kind = WorkerJVM }), h.worker("own")
	if shape := h.getDriver(h.driver(serving(anaKey))).Shape(); stock.HasLabels(shape.Labels) ||
		!own.HasLabels(shape.Labels) {
		t.Errorf("shape %+v", shape)
	}
}

func TestSpareIsAssignedOnce(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	h.do(&ConfigureQueues{Config: queuesNamed(DefaultQueueName, "etl")}, nil)
	id, a := h.spare("", 1)
	other, _ := h.spare("", 2)
	admission := Admission{Principal: "ana", Queue: "etl"}
	var done DriverSubmittedResult
	h.do(&AssignSpare{ID: id, Key: anaKey, Admission: admission, At: 5}, &done)
	if held := h.m.State().UserHoldings("etl", "ana"); done.DriverID != id || held.Used.Cores != 2 ||
		h.getApp(a.ID).Admission.Principal != "ana" {
		t.Errorf("%+v: ana holds %+v", done, held)
	}
	h.refused(CodeInvalid, &AssignSpare{ID: id, Key: ServerKey{ConnectServer, "bob", "etl"}})
	h.refused(CodeInvalid, &WithdrawServer{ID: id, Reason: WithdrawnYielded})
	h.do(&AssignSpare{ID: other, Key: anaKey, Admission: admission}, &done) // through another master
	if done.DriverID != id || !done.Duplicate || !h.getDriver(other).Server.Key.Spare() {
		t.Errorf("the second assignment: %+v", done)
	}
	h.do(&WithdrawServer{ID: other, Reason: WithdrawnYielded}, nil)
	h.refused(CodeInvalid, &AssignSpare{ID: other, Key: ServerKey{ConnectServer, "bob", "etl"}})
}

func TestSpareKeepsAccountsAndLimits(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	queues := queuesNamed(DefaultQueueName, "small", "gpu")
	queues.Queues[0].MaxAppsPerUser, queues.Queues[1].MaxPerUser.Cores = 1, new(1)
	queues.Queues[2].Labels = []string{"gpu"}
	h.do(&ConfigureQueues{Config: queues}, nil)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	shared, _ := h.spare("", 1)
	own, _ := h.spare("ana", 2)
	assign := func(id, owner, queue string) *AssignSpare {
		return &AssignSpare{ID: id, Key: anaKey, Owner: owner, Admission: Admission{Principal: "ana", Queue: queue}}
	}
	h.refused(CodeInvalid, assign(shared, "ana", DefaultQueueName))
	h.refused(CodeInvalid, assign(own, "", DefaultQueueName))
	h.refused(CodeInvalid, assign(own, "ana", "small"))
	h.refused(CodeInvalid, assign(own, "ana", "gpu"))
	rotated := h.restored()
	rotated.do(&RotateUser{Name: "ana", Secret: testSecret("b"), Token: testToken("t2"), At: 20}, nil)
	rotated.refused(CodeInvalid, assign(own, "ana", DefaultQueueName))
	h.do(assign(own, "ana", DefaultQueueName), nil) // it does not count against the limit twice
}

// Among any other commands, servers keep the invariants and survive snapshots.
func TestRandomServices(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := newRandomMachine(t)
		defer r.sub.Close()
		r.raiseFormat()
		apply := func(c Command) {
			r.index++
			r.plain.Apply(r.index, 1, [][]byte{Encode(c, "")})
			r.model.appNumber = int(r.plain.State().counters.AppNumber)
			if err := r.plain.State().Invariants(); err != nil {
				t.Fatalf("after %T %+v: %v", c, c, err)
			}
		}
		worker := workerNames[0]
		apply(&RegisterWorker{Worker: testWorker(worker)})
		for i := range 15 {
			key := ServerKey{ConnectServer, rapid.SampledFrom([]string{"", "ana"}).Draw(t, "user"),
				rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "name")}
			id := drawID(t, "driver-", int(r.plain.State().counters.DriverNum))
			apply(&ApplyPlan{Drivers: []DriverPlacement{{id, worker}}})
			apply(rapid.SampledFrom([]Command{
				&SubmitDriver{ID: driverIDs, Driver: Driver{Cores: 1, MemoryMB: 1, Release: testBuild,
					Server: &Server{Key: key}}},
				&RegisterApplication{App: testApp(100+i, func(a *App) { a.DriverID = id }), ID: appIDs},
				&ReportServer{ID: id, Port: 1, Warm: true},
				&AssignSpare{ID: id, Key: key, Admission: Admission{Principal: key.User}, At: drawTime(t)},
				&WithdrawServer{ID: id, Reason: WithdrawnYielded}, &WithdrawServer{ID: id, Reason: WithdrawnUnplaced},
				&StopIdleServer{ID: id},
			}).Draw(t, "service"))
			apply(&SetServerIdle{ID: id, Idle: rapid.Bool().Draw(t, "idle"), At: drawTime(t)})
			apply(rapid.SampledFrom([]func(*rapid.T) Command{r.draw, r.drawQueueCommand}).Draw(t, "other")(t))
		}
		var snapshot bytes.Buffer
		if err := r.plain.State().Write(&snapshot); err != nil {
			t.Fatal(err)
		}
		if err := r.other.Restore(&snapshot); err != nil || r.other.State().Digest() != r.plain.State().Digest() ||
			r.other.State().Invariants() != nil {
			t.Fatalf("the restored state differs: %v", err)
		}
	})
}

func TestWithdrawalAppliesOnlyToTheServersItIsMeantFor(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		reason  Withdrawal
		purpose ServerPurpose
		inUse   bool
		refusal string
		want    DriverState
	}{
		{reason: "", refusal: RefusalInvalidServer},
		{reason: Withdrawal(textOf(MaxServerText + 1)), refusal: RefusalInvalidServer},
		{reason: WithdrawnYielded, refusal: RefusalSpareUnusable},
		{reason: WithdrawnLeftGroup, inUse: true, want: DriverKilled},
		{reason: WithdrawnReplaced, want: DriverKilled},
		{reason: WithdrawnReplaced, inUse: true, refusal: RefusalServerBusy},
		{reason: WithdrawnRunEnded, want: DriverFinished},
		{reason: WithdrawnRunEnded, inUse: true, refusal: RefusalServerBusy},
		{reason: WithdrawnRunEnded, inUse: true, purpose: ForOneRun, want: DriverFinished},
	} {
		h, _, client := withClient(t)
		key := ServerKey{ConnectServer, "ana", "job"}
		id := h.driver(func(d *Driver) { d.Server = &Server{Key: key, StoredRole: ServerRole{Purpose: tc.purpose}} })
		h.placeDriver(id, "w")
		if tc.inUse {
			h.do(attach(id, client, "1"), nil)
		}
		withdraw := &WithdrawServer{ID: id, Reason: tc.reason}
		if tc.refusal != "" {
			h.refusedFor(tc.refusal, withdraw)
			continue
		}
		h.do(withdraw, nil)
		h.ignored(&WithdrawServer{ID: id, Reason: WithdrawnUnplaced})
		_, found := h.state().Server(key)
		equal(t, fmt.Sprintf("%+v: found", tc), found, false)
		h.do(&DriverStateChanged{ID: id, State: DriverKilled}, nil)
		equal(t, fmt.Sprintf("%+v: driver state", tc), h.lastDriver().State, tc.want)
	}
}

func TestCommandsForServersRefuseOtherDrivers(t *testing.T) {
	t.Parallel()
	h, _, client := withClient(t)
	for _, c := range []Command{
		&ReportServer{ID: client}, &WithdrawServer{ID: client}, &SetServerIdle{ID: client},
		&StopIdleServer{ID: client},
		&AssignSpare{ID: client, Key: ServerKey{ConnectServer, "ben", "etl"}},
	} {
		h.refused(CodeUnknownDriver, c)
	}
}

func TestSpareServesNoRequestForSecretsOrLabels(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id, _ := h.spare("", 1)
	for _, a := range []Admission{{Secrets: []string{"PGPASSWORD=db"}}, {Labels: []string{"ssd"}}} {
		h.refusedFor(RefusalSpareUnusable, &AssignSpare{ID: id, Key: anaKey, Admission: a})
	}
	h.refusedFor(RefusalSpareUnusable, &AssignSpare{ID: id, Key: ServerKey{HistoryServer, "ana", "logs"}})
	for _, c := range []*AssignSpare{
		{ID: id, Key: ServerKey{Name: "etl"}},
		{ID: id, Key: anaKey, Role: ServerRole{Name: textOf(MaxServerText + 1)}},
		{ID: id, Key: anaKey, Admission: Admission{Priority: HighestPriority + 1}},
	} {
		h.refusedFor(RefusalInvalidServer, c)
	}
	h.emits(&AssignSpare{ID: id, Key: anaKey}, AppChanged, DriverChanged)
}

func TestUnusedSparesAreNeitherChargedNorRetained(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	h.now = atHour(1)
	var ids []string
	for _, spare := range []struct {
		owner     string
		uncharged bool
	}{
		{owner: "ana", uncharged: true}, {owner: "ben", uncharged: true},
		{owner: "ana"}, {owner: "ana", uncharged: true},
	} {
		id := h.driver(serving(ServerKey{Kind: ConnectServer}), func(d *Driver) {
			d.Owner, d.Admission.Uncharged = spare.owner, spare.uncharged
		})
		h.do(&ApplyPlan{Drivers: []DriverPlacement{{id, "w"}}, At: h.now}, nil)
		h.place(h.app(1, func(a *App) { a.DriverID, a.Owner = id, spare.owner }), "w")
		h.do(&DriverStateChanged{ID: id, State: DriverKilled, At: atHour(2), Retained: 10}, nil)
		ids = append(ids, id)
	}
	var drivers, driversOfApps []string
	for d := range h.state().CompletedDrivers() {
		drivers = append(drivers, d.ID)
	}
	for done := range h.state().CompletedApps() {
		driversOfApps = append(driversOfApps, done.App.DriverID)
	}
	equal(t, "completed drivers", drivers, ids[1:])
	equal(t, "drivers of completed applications", driversOfApps, ids[1:])
	equal(t, "usage", h.state().UsageReport(0, atHour(3), atHour(3)).Accounts,
		[]AccountUsage{{User: "ana", CoreHours: 2, MemoryGiBHours: 0.625}})
}

func TestWithoutDriversLeavesTheStateAlone(t *testing.T) {
	t.Parallel()
	h, server, _ := withClient(t)
	before := h.state().Digest()
	s := h.state().WithoutDrivers([]*Driver{h.getDriver(server), {ID: "unknown"}})
	equal(t, "the server is live", s.Live(server), false)
	equal(t, "history", s.History(), h.state().History())
	equal(t, "digest of the real state", h.state().Digest(), before)
}
