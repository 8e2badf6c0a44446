package fsm

import (
	"bytes"
	"slices"
	"testing"
)

// liveRecords has one live record of most kinds, for a test to corrupt.
type liveRecords struct {
	*State
	worker, dead         *Worker
	app, native          *App
	executor             *Executor
	run, pending, server *Driver
	user                 *User
}

// liveRecordCopies returns a function that returns a new copy of one consistent state each time.
func liveRecordCopies(t *testing.T) func() liveRecords {
	h := withSchedule(t, 0)
	h.worker("dead")
	h.do(&WorkerLost{ID: "dead"}, nil)
	run, pending, server := h.startRun(100), h.driver(), h.driver(serving(anaKey))
	a, native := h.app(1), h.native("session")
	executor := h.place(a, "w")[0]
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.do(loginAs("ben", "1", RoleSubmitter), nil)
	h.do(setSecret("ana", "", "db", "1"), nil)
	h.do(putCatalog("a", "etl", true, 0), nil)
	h.do(putCatalog("b", "etl", false, 0), nil)
	h.do(poolsOf(testPool()), nil)
	h.do(&AddInstance{Name: "i", PoolID: 1}, nil)
	saved := h.snapshot()
	return func() liveRecords {
		s, err := ReadSnapshot(bytes.NewReader(saved))
		if err != nil {
			t.Fatal(err)
		}
		return liveRecords{State: s, worker: found(s.Worker("w")), dead: found(s.Worker("dead")),
			app: found(s.App(a.ID)), native: found(s.App(native.AppID)), executor: found(s.Executor(a, executor)),
			run: found(s.Driver(run)), pending: found(s.Driver(pending)), server: found(s.Driver(server)),
			user: found(s.User("ben"))}
	}
}

func found[T any](record *T, _ bool) *T { return record }

// withStrayEntry adds an entry to an index.
func withStrayEntry[T any](index *tree[T], value T) {
	e := editOf(*index)
	e.Insert([]byte("stray"), value)
	*index = e.commit()
}

// A restore relies on Invariants to refuse a corrupt snapshot, and so do all tests of this package.
func TestInvariantsReportEachContradiction(t *testing.T) {
	t.Parallel()
	newCopy := liveRecordCopies(t)
	health := func(h WorkerHealth) func(liveRecords) { return func(r liveRecords) { r.worker.HealthRecord = &h } }
	gpus := func(addresses ...string) map[string][]string { return map[string][]string{"gpu": addresses} }
	for want, corruptions := range map[string][]func(r liveRecords){
		"drained before its death": {func(r liveRecords) { r.worker.DiedDrained = true }},
		"and recommissioned": {
			func(r liveRecords) { r.dead.Recommissioned, r.dead.DiedDrained = true, true },
			func(r liveRecords) { r.worker.Recommissioned, r.worker.State = true, WorkerDecommissioned },
		},
		"empty record of its health": {health(WorkerHealth{})},
		"DEAD and suspected":         {func(r liveRecords) { r.dead.HealthRecord = &WorkerHealth{SuspectedSince: 1} }},
		"is suspected since": {
			health(WorkerHealth{SuspectedSince: -1}), health(WorkerHealth{SuspectReason: "x"}),
		},
		"failed starts in a row": {
			health(WorkerHealth{FailedStarts: -1}), health(WorkerHealth{FailedStarts: maxFlaps + 1}),
			health(WorkerHealth{FailedStartReason: "x"}),
		},
		"has flapped": {health(WorkerHealth{Flaps: -1}), health(WorkerHealth{Flaps: maxFlaps + 1})},
		"restarting since": {
			func(r liveRecords) { r.worker.Agent.RestartingSince = -1 },
			func(r liveRecords) { r.dead.Agent.RestartingSince = 1 },
		},
		"recorded usage is": {
			func(r liveRecords) { r.worker.CoresUsed++ },
			func(r liveRecords) { r.worker.MemoryUsedMB++ },
			func(r liveRecords) { r.executor.Resources = gpus("0") },
		},
		"overcommitted": {
			func(r liveRecords) { r.worker.Cores = 1 },
			func(r liveRecords) { r.worker.MemoryMB = 1 },
		},
		"assigned twice":     {func(r liveRecords) { r.executor.Resources = gpus("0", "0") }},
		"recorded resources": {func(r liveRecords) { r.worker.ResourcesUsed = gpus("0") }},
		"DEAD and still":     {func(r liveRecords) { r.worker.State = WorkerDead }},
		"at its address": {
			func(r liveRecords) { r.worker.Port++ },
			func(r liveRecords) { r.dead.Port++ },
		},
		"that are not dead":    {func(r liveRecords) { withStrayEntry(&r.liveAddresses, "") }},
		"those that have room": {func(r liveRecords) { r.worker.Cores++ }},
		"filed as having room": {
			func(r liveRecords) { withStrayEntry(&r.freeWorkers, nil) },
			func(r liveRecords) { withStrayEntry(&r.deadAddresses, "") },
		},
		"builds of workers": {func(r liveRecords) { withStrayEntry(&r.releaseCounts, 1) }},
		"sizes of memory:":  {func(r liveRecords) { r.worker.MemoryMB++ }},
		"reservations for":  {func(r liveRecords) { r.worker.Reservations = make([]Reservation, 11) }},
		"its worker [":      {func(r liveRecords) { r.run.LoanMB = 1 }},
		"invalid loan": {
			func(r liveRecords) { r.worker.Loans = []Loan{{MemoryMB: 1}} },
			func(r liveRecords) { r.worker.Loans = []Loan{{Borrower: r.executor.Borrower()}} },
		},
		"counts 1 running": {func(r liveRecords) { r.Pools()[0].Running++ }},
		"has no pool": {
			func(r liveRecords) { r.Instance("i").PoolID++ },
			func(r liveRecords) { r.Instance("i").State = InstanceGone },
			func(r liveRecords) { r.counters.Pools.Instances = slices.Repeat(r.Instances(), 2) },
		},

		"is filed under": {func(r liveRecords) { r.executor.AppID = "other" }},
		"is live on worker": {
			func(r liveRecords) { r.executor.WorkerID = "dead" },
			func(r liveRecords) { r.executor.WorkerID = "x" },
		},
		"its executors have": {
			func(r liveRecords) { r.app.Cores++ },
			func(r liveRecords) { r.app.Running++ },
		},
		"cores of at most": {func(r liveRecords) { r.app.MaxCores = 0 }},
		"profile 0":        {func(r liveRecords) { r.app.Profiles[0].Live++ }},
		"it wants more":    {func(r liveRecords) { r.app.Profiles[0].Target = 0 }},
		"driver's address": {func(r liveRecords) { r.app.DriverPort++ }},
		"is preempted and": {func(r liveRecords) { r.executor.Preemption = &Preemption{} }},
		"rounds of preemption": {
			func(r liveRecords) { r.app.Preempted = make([]int64, maxRounds+1) },
			func(r liveRecords) { r.app.Activity = AppIdleUnobserved + 1 },
		},
		"executors filed": {
			func(r liveRecords) { withStrayEntry(&r.executors, r.executor) },
			func(r liveRecords) { withStrayEntry(&r.executorsOn, r.executor) },
		},
		"driver addresses": {
			func(r liveRecords) { withStrayEntry(&r.appSeqs, 0) },
			func(r liveRecords) { withStrayEntry(&r.appsByDriver, 0) },
		},
		"native application": {
			func(r liveRecords) { r.native.DriverRef = []byte{1} },
			func(r liveRecords) { r.native.Session[0]++ },
		},
		"filed as wanted": {func(r liveRecords) { withStrayEntry(&r.wantedShapes, nil) }},
		"is wanted by": {
			func(r liveRecords) { r.app.Release = "other" },
			func(r liveRecords) { r.app.Activity = AppIdle },
		},
		"backlogs of users": {
			func(r liveRecords) { r.backlog.Count++ },
			func(r liveRecords) { r.native.User = "else" },
		},
		"is in queue": {
			func(r liveRecords) { r.app.Admission.Queue = "etl" },
			func(r liveRecords) { r.run.Admission.Hold = HeldByOwner },
			func(r liveRecords) { r.counters.Queues = &QueueSettings{Enabled: true, Config: DefaultQueueConfig()} },
		},
		"malformed configuration": {func(r liveRecords) { r.counters.Queues = &QueueSettings{Enabled: true} }},
		"index of queues": {
			func(r liveRecords) { r.queues.capacity.Cores++ },
			func(r liveRecords) { r.queues.all.Apps++ },
			func(r liveRecords) { withStrayEntry(&r.queues.holdings, Holdings{}) },
			func(r liveRecords) { withStrayEntry[any](&r.queues.requests, r.app) },
			func(r liveRecords) { r.worker.Reservations = make([]Reservation, 1) },
			func(r liveRecords) { withStrayEntry(&r.queues.starting, 1) },
		},

		"not found by its run": {
			func(r liveRecords) { r.run.RunID = "x" },
			func(r liveRecords) { r.run.RunID = r.pending.ID },
		},
		"is held in state": {func(r liveRecords) { r.run.FenceMS = 1 }},
		"which is dead": {
			func(r liveRecords) { r.run.WorkerID = "dead" },
			func(r liveRecords) { r.run.WorkerID = "x" },
		},
		"is live in state": {func(r liveRecords) { r.run.State = DriverFinished }},
		"drivers wait,": {
			func(r liveRecords) { r.pending.State = DriverFailed },
			func(r liveRecords) { r.run.State = DriverFailed },
		},
		"further runs":      {func(r liveRecords) { r.run.Runs = []string{"x"} }},
		"ends of keys":      {func(r liveRecords) { withStrayEntry(&r.submissionKeys, nil) }},
		"what it waits for": {func(r liveRecords) { r.pending.MemoryMB++ }},
		"held, filed are": {
			func(r liveRecords) { withStrayEntry(&r.queuedDrivers, nil) },
			func(r liveRecords) { withStrayEntry(&r.fencedDrivers, nil) },
		},
		"not found by its key": {func(r liveRecords) { r.server.Server.Key.Name = "other" }},
		"have the key":         {func(r liveRecords) { r.pending.Server = r.server.Server }},
		"are indexed":          {func(r liveRecords) { r.server.Server = nil }},
		"is SUBMITTED with": {
			func(r liveRecords) { r.server.Server.IdleSince = 1 },
			func(r liveRecords) { r.server.Server.CoresReleased = true },
		},
		"has no live driver": {
			func(r liveRecords) { r.run.Scheduled = nil },
			func(r liveRecords) { r.run.Scheduled.Key.Name = "other" },
			func(r liveRecords) { found(r.Schedule(nightly)).Runs[0].Attempts = nil },
		},
		"wrong count of notices": {func(r liveRecords) { found(r.Webhook("chat")).Pending++ }},

		"token t1:":            {func(r liveRecords) { found(r.Token("t1")).Hash = nil }},
		"not indexed under":    {func(r liveRecords) { found(r.Token("t1")).User = "ben" }},
		"revoked certificates": {func(r liveRecords) { r.counters.Format = 1 }},
		"does not have":        {func(r liveRecords) { r.counters.Format = 1 }},
		"an identity of user":  {func(r liveRecords) { r.user.Identity.Subject = "2" }},
		"the user index has": {
			func(r liveRecords) { r.user.Removed = 1 },
			func(r liveRecords) { r.user.Identity = Identity{} },
			func(r liveRecords) { withStrayEntry(&r.userIndex.tokens, nil) },
		},
		"invalid user": {
			func(r liveRecords) { r.user.Number = 1 },
			func(r liveRecords) { r.user.Number = 0 },
			func(r liveRecords) { r.user.Number = MaxUserNumber + 1 },
			func(r liveRecords) { r.user.Link = Unlinked + 1 },
			func(r liveRecords) { r.user.Secrets = nil },
			func(r liveRecords) { r.counters.Format = 1 },
			func(r liveRecords) { r.user.ProviderGroups = []string{textOf(MaxUserGroups)} },
			func(r liveRecords) { r.user.Secrets[0].KeyID = textOf(maxSecretInput) },
			func(r liveRecords) { r.user.Removed, r.user.Secrets[0].Generation = 1, 0 },
			func(r liveRecords) { r.user.Removed, r.user.Secrets[0].Generation = 1, 2 },
		},
		"invalid secret": {
			func(r liveRecords) { found(r.Secret(SecretID{User: "ana", Name: "db"})).Ciphertext = nil },
			func(r liveRecords) { found(r.User("ana")).Removed = 1 },
			func(r liveRecords) { r.counters.Format = 1 },
		},
		"invalid catalog": {
			func(r liveRecords) { found(r.Catalog("b")).Name = "" },
			func(r liveRecords) { found(r.Catalog("b")).Default = true },
			func(r liveRecords) { r.counters.Format = 1 },
		},
	} {
		for _, corrupt := range corruptions {
			r := newCopy()
			corrupt(r)
			wantErrorWith(t, r.Invariants(), want)
		}
	}
}
