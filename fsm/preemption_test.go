package fsm

import (
	"bytes"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
	"pgregory.net/rapid"
)

// contested returns a full worker "w" with the running executors 0 and 1 of giver, and a waiting claimant.
func contested(t *testing.T) (h *harness, giver, claimant *App) {
	h = newHarness(t)
	h.worker("w", func(w *Worker) { w.Cores = 2 })
	giver = h.app(1)
	for _, id := range h.place(giver, "w", "w") {
		h.report(giver, id, ExecutorRunning)
	}
	return h, giver, h.app(2)
}

func claimOf(claimant, giver *App, id int, reason PreemptReason) Claim {
	return Claim{For: Claimant{AppID: claimant.ID, Queue: "etl", User: "ana"}, WorkerID: "w", Cores: 1, MemoryMB: 128,
		Victims: []Victim{{AppID: giver.ID, ID: id, Reason: reason}}}
}

func (h *harness) preempt(at int64, claims ...Claim) (out ExecutorsPreempted) {
	h.t.Helper()
	h.do(&PreemptExecutors{Claims: claims, At: at}, &out)
	return out
}

func (h *harness) fits(a *App) bool {
	h.t.Helper()
	var out PlanApplied
	h.do(&ApplyPlan{Executors: []ExecutorPlacement{{AppSeq: a.Seq, WorkerID: "w", Cores: 1}}}, &out)
	return out.Started == 1
}

func (h *harness) eventTexts(kind history.Kind) (texts []string) {
	_ = h.m.State().History().Visit(func(entry any) error {
		if e, ok := entry.(*history.Event); ok && e.Kind == kind {
			texts = append(texts, e.Text())
		}
		return nil
	})
	return texts
}

func TestPreemptedCapacityGoesToTheClaimantAfterTheExit(t *testing.T) {
	t.Parallel()
	for name, kill := range map[string]func(*App) Command{
		"grace period": func(a *App) Command { return &StopPreempted{Executors: []ExecutorKey{{a.ID, 1}}, At: 9} },
		"driver":       func(a *App) Command { return &KillExecutors{AppID: a.ID, IDs: []int{1}, At: 9} },
	} {
		h, giver, claimant := contested(t)
		h.preempt(5, claimOf(claimant, giver, 1, PreemptFairShare))
		h = h.restored()
		if e := h.executor(giver, 1); e.State != ExecutorDecommissioned || e.Stopping() || h.fits(claimant) {
			t.Fatalf("%s: after the preemption: %+v", name, e)
		}
		h.do(kill(giver), nil)
		if e := h.executor(giver, 1); !e.Stopping() || h.fits(claimant) {
			t.Fatalf("%s: capacity was handed on before the process exited: %+v", name, e)
		}
		h.report(giver, 1, ExecutorExited, 137)
		if a := h.getApp(giver.ID); a.Failures != 0 || len(a.FailedOn) != 0 || !h.executor(giver, 1).WorkerAtFault() {
			t.Errorf("%s: the exit counts against the application: %+v", name, a)
		}
		if h.fits(giver) || !h.fits(claimant) || len(h.getWorker("w").Reservations) != 0 {
			t.Errorf("%s: the capacity did not go to the claimant: %+v", name, h.getWorker("w"))
		}
		want := []string{"executor 1 of app-0000 on worker w preempted for app-0001 of user ana in queue etl: " +
			"this application, its user or its queue exceeds its fair share"}
		if got := h.eventTexts(history.ExecutorsPreempted); !slices.Equal(got, want) {
			t.Errorf("%s: events %q, want %q", name, got, want)
		}
	}
}

func TestUnconfirmedKillAndUnusedReservationAreGivenUp(t *testing.T) {
	t.Parallel()
	h, giver, claimant := contested(t)
	h.preempt(5, claimOf(claimant, giver, 1, PreemptFairShare))
	both := []ExecutorKey{{giver.ID, 0}, {giver.ID, 1}}
	h.do(&StopPreempted{Executors: both}, nil)
	h.do(&StopPreempted{Executors: both, Abandon: true}, nil)
	if kept, lost := h.executor(giver, 0), h.executor(giver, 1); kept.State != ExecutorRunning ||
		lost.State != ExecutorLost {
		t.Fatalf("executors are %s and %s", kept.State, lost.State)
	}
	h.do(&ReleaseReservations{[]ReservationKey{{"w", claimant.ID}, {"unknown", claimant.ID}}}, nil)
	if !h.fits(giver) {
		t.Error("the capacity is still reserved")
	}
}

func TestRoundsOfPreemption(t *testing.T) {
	t.Parallel()
	h, giver, claimant := contested(t)
	h.preempt(5, claimOf(claimant, giver, 0, PreemptFairShare), claimOf(claimant, giver, 1, PreemptGuarantee))
	if got := h.getApp(giver.ID).Preempted; !slices.Equal(got, []int64{5}) {
		t.Errorf("rounds %v, want one", got)
	}
	h.do(&SetActivity{AppID: giver.ID, Activity: AppIdle}, nil)
	if a := h.getApp(giver.ID); a.Preempted != nil || a.WantsExecutor() {
		t.Errorf("an idle application has rounds %v, and wants an executor: %v", a.Preempted, a.WantsExecutor())
	}
	h.do(&SetActivity{AppID: giver.ID, Activity: AppIdleUnobserved}, nil)
	if !h.getApp(giver.ID).WantsExecutor() {
		t.Error("an unobserved application does not want its one executor")
	}
}

func TestOutdatedClaimsAreSkipped(t *testing.T) {
	t.Parallel()
	h, giver, claimant := contested(t)
	ended := h.app(3)
	h.do(&FinishApplication{AppID: ended.ID, State: AppFinished}, nil)
	partly := claimOf(claimant, giver, 0, PreemptFairShare)
	partly.Victims = append(partly.Victims, Victim{AppID: giver.ID, ID: 7, Reason: PreemptFairShare})
	before := h.m.State().digestWithoutPosition()
	out := h.preempt(5, claimOf(ended, giver, 0, PreemptFairShare), claimOf(claimant, giver, 0, PreemptIdle), partly)
	if out != (ExecutorsPreempted{Skipped: 3}) || h.m.State().digestWithoutPosition() != before {
		t.Errorf("result %+v, or the state has changed", out)
	}
}

func TestObserveModeOnlyRecordsEvents(t *testing.T) {
	t.Parallel()
	h, giver, claimant := contested(t)
	h.do(&PreemptExecutors{Claims: []Claim{claimOf(claimant, giver, 0, PreemptPriority)}, At: 5, Observe: true}, nil)
	if h.executor(giver, 0).Preemption != nil || h.getWorker("w").Reservations != nil ||
		h.getApp(giver.ID).Preempted != nil || len(h.eventTexts(history.PreemptionObserved)) != 1 {
		t.Errorf("executor %+v, events %q", h.executor(giver, 0), h.eventTexts(history.PreemptionObserved))
	}
}

// drawPreemption returns a random command of preemption that is likely to have an effect.
func (r *randomMachine) drawPreemption(t *rapid.T) Command {
	app, worker := drawID(t, "app-", r.model.appNumber), rapid.SampledFrom(workerNames).Draw(t, "worker")
	claim := Claim{For: Claimant{AppID: app}, WorkerID: worker, Cores: rapid.IntRange(0, 2).Draw(t, "cores")}
	stop := &StopPreempted{Abandon: rapid.Bool().Draw(t, "abandon")}
	for e := range r.plain.State().ExecutorsOn(worker) {
		if rapid.Bool().Draw(t, "victim") {
			claim.Victims = append(claim.Victims, Victim{e.AppID, e.ID,
				PreemptReason(rapid.IntRange(1, 5).Draw(t, "reason")), rapid.Bool().Draw(t, "kill")})
			stop.Executors = append(stop.Executors, e.Key())
		}
	}
	return rapid.SampledFrom([]Command{
		&PreemptExecutors{Claims: []Claim{claim, claim}, At: drawTime(t)},
		&PreemptExecutors{Claims: []Claim{{WorkerID: worker, Victims: claim.Victims}}, At: drawTime(t)},
		stop, &ReleaseReservations{[]ReservationKey{{worker, app}}},
		&SetActivity{AppID: app, Activity: Activity(rapid.IntRange(0, 3).Draw(t, "activity"))},
	}).Draw(t, "step")
}

// Among any other commands, preemption keeps the invariants and survives snapshots.
func TestRandomPreemption(t *testing.T) {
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
		for i, w := range workerNames {
			apply(&RegisterWorker{Worker: testWorker(w)})
			apply(&RegisterApplication{App: testApp(100 + i), ID: appIDs})
			apply(&ApplyPlan{Executors: []ExecutorPlacement{{AppSeq: uint64(i + 1), WorkerID: w, Cores: 1}}})
		}
		for range 20 {
			apply(r.draw(t))
			apply(r.drawPreemption(t))
			apply(drawPeaks(t, r.plain.State()))
			apply(drawLoans(t, r.plain.State()))
			apply(drawLosses(t, r.plain.State()))
			apply(drawNonHeap(t, r.plain.State()))
		}
		var snapshot bytes.Buffer
		if err := r.plain.State().Write(&snapshot); err != nil {
			t.Fatal(err)
		}
		if err := r.other.Restore(&snapshot); err != nil || r.other.State().Digest() != r.plain.State().Digest() {
			t.Fatalf("the restored state differs: %v", err)
		}
	})
}

func TestApplicationYieldsUntilItsCircumstancesChange(t *testing.T) {
	t.Parallel()
	target := func(profile, n int) func(*App) Command {
		return func(a *App) Command {
			return &RequestExecutors{AppID: a.ID, Targets: []Profile{{ID: profile, Target: n}}}
		}
	}
	for name, tc := range map[string]struct {
		change func(*App) Command
		want   bool
	}{
		"same target":     {change: target(0, 2), want: true},
		"higher target":   {change: target(0, 3)},
		"new profile":     {change: target(1, 1)},
		"activity":        {change: func(a *App) Command { return &SetActivity{AppID: a.ID, Activity: AppIdle} }},
		"priority":        {change: func(a *App) Command { return &MoveWork{ID: a.ID, Priority: new(1)} }},
		"executor killed": {change: func(a *App) Command { return &KillExecutors{AppID: a.ID, IDs: []int{1}} }},
		"queues":          {change: func(*App) Command { return &ConfigureQueues{Config: DefaultQueueConfig()} }},
	} {
		h, giver, claimant := contested(t)
		h.do(&ConfigureQueues{Config: DefaultQueueConfig()}, nil)
		h.do(target(0, 2)(giver), nil)
		h.preempt(10, claimOf(claimant, giver, 0, PreemptFairShare))
		h.do(tc.change(giver), nil)
		equal(t, name+": yielded", h.state().HasYielded(h.getApp(giver.ID)), tc.want)
	}
	early := inFormat4(t).state()
	equal(t, "yielded in format 4", []bool{early.HasYielded(&App{}), early.HasYielded(&App{Preempted: []int64{1}})},
		[]bool{false, true})
}

func TestReservationForADriverKeepsEachResourceFromOthers(t *testing.T) {
	t.Parallel()
	oneGPU := []ResourceAmount{{"gpu", 1}}
	for name, claim := range map[string]Claim{
		"cores":  {Cores: 10, MemoryMB: 512},
		"memory": {Cores: 1, MemoryMB: 4096},
		"GPUs":   {Cores: 1, MemoryMB: 512, Resources: oneGPU},
	} {
		h := newHarness(t)
		h.worker("w", func(w *Worker) { w.Resources = map[string][]string{"gpu": {"0"}} })
		other := h.app(1, func(a *App) { a.Profiles[0].Resources = oneGPU })
		id := h.driver()
		claim.For, claim.WorkerID = Claimant{DriverID: id}, "w"
		h.preempt(10, claim)
		equal(t, name+": another application fits", h.fits(other), false)
		cores, _, _ := h.getWorker("w").ReservedForOthers(id)
		equal(t, name+": cores reserved for others", cores, 0)
		h.placeDriver(id, "w")
		equal(t, name+": reservations", h.getWorker("w").Reservations, nil)
		equal(t, name+": claims skipped for a running driver", h.preempt(20, claim).Skipped, 1)
		claim.For.DriverID = "unknown"
		equal(t, name+": claims skipped for an unknown driver", h.preempt(20, claim).Skipped, 1)
	}
}

func TestReasonOfAPreemptedExecutor(t *testing.T) {
	t.Parallel()
	p := &Preemption{Reason: PreemptIdle}
	equal(t, "preempted", (&Executor{Message: "exit", Preemption: p}).Reason(), p.Cause().String())
	equal(t, "lost with its host", (&Executor{Message: "lost", Preemption: p, HostLost: true}).Reason(), "lost")
	equal(t, "not preempted", (&Executor{Message: "exit"}).Reason(), "exit")
}

func TestOnlyDisruptivePreemptionsCountAsRounds(t *testing.T) {
	t.Parallel()
	for reason, want := range map[PreemptReason][]int64{PreemptPriority: {10}, PreemptHold: nil, PreemptLoan: nil} {
		h, giver, claimant := contested(t)
		h.preempt(10, claimOf(claimant, giver, 0, reason))
		equal(t, "rounds for "+reason.String(), h.getApp(giver.ID).Preempted, want)
	}
}

func TestVictimThatHasNotStartedIsKilledAtOnce(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w", func(w *Worker) { w.Cores = 1 })
	giver := h.app(1)
	h.place(giver, "w")
	h.preempt(5, claimOf(h.app(2), giver, 0, PreemptFairShare))
	equal(t, "is being killed", h.executor(giver, 0).Stopping(), true)
}
