package fsm

import "testing"

func underAccount(uid string) func(*Worker) {
	return func(w *Worker) {
		w.IsolationProblem = "the worker is not privileged"
		w.SharedAccount = uid
	}
}

func (h *harness) addAnaAndBob() {
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.do(addUser("bob", RoleSubmitter, "t2"), nil)
}

// places reports whether a worker takes a new driver of an owner.
func (h *harness) places(owner, worker string) bool {
	id := h.driver(func(d *Driver) { d.Owner = owner })
	var out PlanApplied
	h.do(&ApplyPlan{Drivers: []DriverPlacement{{DriverID: id, WorkerID: worker}}}, &out)
	return out.Started == 1
}

func TestSharedAccountBelongsToItsFirstUser(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.addAnaAndBob()
	h.worker("w1", underAccount("1000"))
	h.worker("same", underAccount("1000"))
	h.worker("other", underAccount("1001"))
	h.worker("chosen", func(w *Worker) { w.IsolationProblem = IsolationTurnedOff })

	equal(t, "work without an owner on a free account", h.places("", "w1"), true)
	equal(t, "ana on a free account", h.places("ana", "w1"), true)
	equal(t, "bob on her worker", h.places("bob", "w1"), false)
	equal(t, "bob on a worker with her account", h.places("bob", "same"), false)
	equal(t, "work without an owner on her account", h.places("", "w1"), false)
	equal(t, "bob on another account", h.places("bob", "other"), true)
	equal(t, "ana with isolation turned off", h.places("ana", "chosen"), true)
	equal(t, "bob with isolation turned off", h.places("bob", "chosen"), true)

	named := func(owner string) bool {
		id := h.driver(func(d *Driver) {
			d.Owner = owner
			d.AppName = DiagnosticName
		})
		return h.getWorker("w1").Accepts(new(h.getDriver(id).Shape()))
	}
	equal(t, "an administrator's test job on her account", named(""), true)
	equal(t, "bob's job with that name", named("bob"), false)

	h = h.restored()
	h.do(&WorkerLost{ID: "w1"}, nil)
	equal(t, "user of a later worker", h.worker("later", underAccount("1000")).AccountUser, "ana")
	equal(t, "user of an account that may be either", h.worker("old", underAccount("")).AccountUser, NoUser)
}

func TestExecutorsAndUploadsClaimAnAccount(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.addAnaAndBob()
	h.worker("w1", underAccount("1000"))
	h.worker("w2", underAccount("1001"))
	ownedBy := func(user string) func(*App) { return func(a *App) { a.Owner = user } }
	ana, bob := h.app(1, ownedBy("ana")), h.app(2, ownedBy("bob"))
	var out PlanApplied
	h.do(&ApplyPlan{Executors: []ExecutorPlacement{{AppSeq: ana.Seq, WorkerID: "w1", Cores: 1},
		{AppSeq: bob.Seq, WorkerID: "w1", Cores: 1}}}, &out)
	equal(t, "a plan with two users", out, PlanApplied{Started: 1, Refused: 1})

	h.do(&ClaimAccount{WorkerID: "w2", User: "bob"}, nil)
	h.do(&ClaimAccount{WorkerID: "w2", User: "ana"}, nil)
	equal(t, "user of w2", h.getWorker("w2").AccountUser, "bob")
}

func TestAccountOfARemovedUserServesNobody(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.addAnaAndBob()
	h.worker("w1", underAccount("1000"))
	h.do(&ClaimAccount{WorkerID: "w1", User: "ana"}, nil)
	h.do(&RemoveUser{Name: "ana", At: 20}, nil)
	h.do(addUser("ana", RoleSubmitter, "t3"), nil)
	equal(t, "another user of the same name", h.places("ana", "w1"), false)
	equal(t, "bob", h.places("bob", "w1"), false)
}

func TestUpgradeGivesAccountsToTheOnlyUser(t *testing.T) {
	t.Parallel()
	h := firstFormat(t)
	h.do(&RaiseFormat{To: SameDefaultsFormat - 1}, nil)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.worker("w1", underAccount("1000"))
	h.do(&RaiseFormat{To: NewestFormat()}, nil)
	h.do(addUser("bob", RoleSubmitter, "t2"), nil)
	h.worker("restarted", underAccount("1000"))
	equal(t, "bob on the upgraded worker", h.places("bob", "w1"), false)
	equal(t, "bob on a worker that has reported its account", h.places("bob", "restarted"), false)
	equal(t, "ana", h.places("ana", "w1"), true)
}

func TestReloadLimitsTheClaimOfAnUpgradeToTheWorkersAccount(t *testing.T) {
	t.Parallel()
	h := firstFormat(t)
	h.do(&RaiseFormat{To: SameDefaultsFormat - 1}, nil)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.do(addUser("dashboard", RoleViewer, "t3"), nil)
	inGeneration := func(n uint32) func(*Worker) { return func(w *Worker) { w.Agent.Generation = n } }
	h.worker("w1", underAccount("1000"), inGeneration(1))
	h.do(&RaiseFormat{To: NewestFormat()}, nil)
	h.do(addUser("bob", RoleSubmitter, "t2"), nil)
	h.worker("own", underAccount("1001"))
	equal(t, "bob on another account before the reload", h.places("bob", "own"), false)
	h.worker("w1", underAccount("1000"), inGeneration(2))
	equal(t, "bob on another account", h.places("bob", "own"), true)
	equal(t, "user of the reloaded worker", h.getWorker("w1").AccountUser, "ana")
}

func TestEveryOwnerClaimsAnAccountExceptWithAnOperatorsTestJob(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.do(addUser("olga", RoleOperator, "t1"), nil)
	h.worker("w1", underAccount("1000"))
	h.placeDriver(h.driver(func(d *Driver) {
		d.Owner = "olga"
		d.AppName = DiagnosticName
	}), "w1")
	equal(t, "a user of the users file", h.places("listed", "w1"), true)
	equal(t, "another such user", h.places("also-listed", "w1"), false)
}
