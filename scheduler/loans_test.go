package scheduler_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// fixed submits an application that wants a number of one-core executors.
func (c *shared) fixed(who string, executors, memoryMB int) string {
	return c.submit(who, executorsOf(1, memoryMB), func(a *fsm.App) { a.Profiles[0].Target = executors })
}

// lend sets the loans of the only worker.
func (c *shared) lend(loans ...fsm.Loan) {
	for w := range c.state().Workers() {
		c.apply(&fsm.SetLoans{Workers: []fsm.WorkerLoans{{WorkerID: w.ID, Loans: loans}}}, nil)
	}
}

func (c *shared) loan(app string, nth, memoryMB int) fsm.Loan {
	e := slices.Collect(c.state().Executors(c.mustApp(app)))[nth]
	return fsm.Loan{Borrower: e.Borrower(), MemoryMB: memoryMB}
}

func (c *shared) wantReclaimed(got []fsm.Victim, want ...fsm.Loan) {
	c.t.Helper()
	if !slices.EqualFunc(got, want, func(v fsm.Victim, l fsm.Loan) bool {
		return v == fsm.Victim{AppID: l.Borrower.AppID, ID: l.Borrower.ExecutorID, Reason: fsm.PreemptLoan}
	}) {
		c.t.Fatalf("victims %+v, want those of %+v", got, want)
	}
}

func TestRequestReclaimsTheLargestLoan(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		ana, cy := c.fixed("ana", 2, 4<<10), c.fixed("cy", 1, 4<<10)
		c.place()
		small, large := c.loan(ana, 0, 3<<10), c.loan(ana, 1, 7<<10)
		c.lend(small, large)
		fits := c.fixed("dan", 1, 2<<10)
		c.wantReclaimed(c.round())
		ben := c.fixed("ben", 1, 5<<10)
		c.place()
		c.wantCores([]string{fits, ben}, 1, 0)
		c.wantExplained(ben, scheduler.WaitsForRoom, "10240 MiB of its memory are borrowed", "no action is needed")
		if claims := c.claims(fsm.DefaultPreemption().AfterMS - 1); claims != nil {
			t.Fatalf("claimed early: %+v", claims)
		}
		c.wantReclaimed(c.preempt(), large)
		c.wantReclaimed(c.preempt()) // while it exits
		c.report(fsm.ExecutorKilled, (*fsm.Executor).Preempting)
		c.place()
		c.wantCores([]string{ana, cy, ben}, 2, 1, 1)
		if rounds := c.mustApp(ana).Preempted; rounds != nil {
			t.Errorf("the reclaim counts as a round: %v", rounds)
		}
	})
}

func TestLoansAreReclaimedWhateverTheQueueConfiguration(t *testing.T) {
	t.Parallel()
	for _, mode := range []fsm.PreemptionMode{fsm.PreemptionNone, fsm.PreemptionObserve, fsm.PreemptionEnforce} {
		t.Run(mode.String(), func(t *testing.T) {
			c := newShared(t, 1, 6, queue("default", func(q *fsm.QueueSpec) { q.Preemptible = false }))
			c.configure(func(config *fsm.QueueConfig) { config.Preemption.Mode = mode })
			ana := c.fixed("ana", 1, 8<<10)
			c.place()
			loan := c.loan(ana, 0, 16<<10)
			c.lend(loan)
			driver := c.submitDriver("ben", 1024, nil)
			c.wantReclaimed(c.round(), loan)
			if d, _ := c.state().Driver(driver); d.Waiting() {
				t.Error("the driver is still pending")
			}
		})
	}
}

func TestLoansThatAreNotReclaimed(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		ana := c.fixed("ana", 1, 8<<10)
		c.place()
		c.lend(c.loan(ana, 0, 16<<10))
		c.apply(&fsm.RequestExecutors{AppID: ana,
			Targets: []fsm.Profile{{Cores: 1, MemoryMB: 8 << 10, Target: 2}}}, nil)
		history := c.submitHistoryServer(1024)
		tooLarge := c.fixed("ben", 1, 25<<10)
		c.wantReclaimed(c.round())
		c.wantCores([]string{ana, tooLarge}, 1, 0)
		c.apply(&fsm.KillDriver{ID: history}, nil)
		c.apply(&fsm.FinishApplication{AppID: ana, State: fsm.AppFinished}, nil)

		driver := c.submitDriver("ana", 6<<10, nil)
		c.place()
		c.lend(fsm.Loan{Borrower: fsm.Borrower{DriverID: driver}, MemoryMB: 18 << 10})
		ben := c.fixed("ben", 1, 1024)
		c.wantReclaimed(c.round())
		c.wantExplained(ben, scheduler.WaitsForRoom, "18432 MiB of its memory are borrowed", "wait for "+driver)
		c.lend()
		c.place()
		c.wantCores([]string{ben}, 1)
	})
}

// Fair sharing frees a core for ben, and the memory comes from the loan, not from more of cy's executors.
func TestNobodyIsPreemptedForTheLoanOfAnother(t *testing.T) {
	c := newShared(t, 1, 6)
	ana, cy := c.fixed("ana", 1, 4<<10), c.fixed("cy", 5, 2<<10)
	c.place()
	loan := c.loan(ana, 0, 10<<10)
	c.lend(loan)
	ben := c.fixed("ben", 1, 6<<10)
	victims := c.preempt()
	if len(victims) != 1 || victims[0].AppID != cy {
		t.Fatalf("victims: %+v", victims)
	}
	if claims := c.claims(0); len(claims) != 1 { // it has waited for its reservation already
		t.Fatalf("claims: %+v", claims)
	}
	c.wantReclaimed(c.round(), loan)
	c.wantCores([]string{ana, cy, ben}, 1, 4, 1)
}

func TestLoansInRandomStates(t *testing.T) {
	t.Parallel()
	reclaimed := 0
	rapid.Check(t, func(rt *rapid.T) {
		s := &shared{cluster: newCluster(t, settings()), at: 1}
		s.apply(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
		s.workers(rapid.IntRange(1, 3).Draw(rt, "workers"), 8, 8<<10)
		if rapid.Bool().Draw(rt, "queues") {
			s.configure(func(*fsm.QueueConfig) {})
		}
		for range 6 {
			s.fixed(rapid.SampledFrom([]string{"ana", "ben", "cy"}).Draw(rt, "user"),
				rapid.IntRange(1, 2).Draw(rt, "executors"), rapid.IntRange(1, 3).Draw(rt, "GiB")<<10)
			before := s.state()
			out := s.place()
			for _, p := range out.Plan.Executors {
				if w, _ := s.state().Worker(p.WorkerID); w.MemoryAvailableMB() < 0 {
					rt.Fatalf("placed into borrowed memory: %+v", w)
				}
			}
			for _, v := range s.round() {
				a, _ := before.App(v.AppID)
				e, _ := before.Executor(a, v.ID)
				if v.Reason != fsm.PreemptLoan {
					continue
				}
				if w, _ := before.Worker(e.WorkerID); w.LoanOf(e.Borrower()) == 0 {
					rt.Fatalf("%+v had no loan", v)
				}
				reclaimed++
			}
			var loans fsm.SetLoans
			for w := range s.state().Workers() {
				on := fsm.WorkerLoans{WorkerID: w.ID}
				for e := range s.state().ExecutorsOn(w.ID) {
					on.Loans = append(on.Loans,
						fsm.Loan{Borrower: e.Borrower(), MemoryMB: rapid.IntRange(0, 3).Draw(rt, "loan") * e.MemoryMB})
				}
				loans.Workers = append(loans.Workers, on)
			}
			s.apply(&loans, nil)
		}
		if err := s.state().Invariants(); err != nil {
			rt.Fatal(err)
		}
	})
	if reclaimed == 0 {
		t.Error("no loan was reclaimed")
	}
}

func TestLoansAreReclaimedUntilAllRequestsFit(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		ana := c.fixed("ana", 3, 1<<10)
		c.place()
		small, medium, large := c.loan(ana, 0, 6<<10), c.loan(ana, 1, 7<<10), c.loan(ana, 2, 8<<10)
		c.lend(small, medium, large)
		reclaimed := func(waitedMS int64) (victims []fsm.Victim) {
			for _, claim := range c.claims(waitedMS) {
				victims = append(victims, claim.Victims...)
			}
			return victims
		}
		after := fsm.DefaultPreemption().AfterMS
		c.fixed("ben", 2, 4<<10)
		c.wantReclaimed(reclaimed(after), large)
		c.fixed("cy", 1, 1<<10)
		c.wantReclaimed(reclaimed(after), large, medium)
		if c.state().QueueConfig() != nil {
			c.configure(func(config *fsm.QueueConfig) { config.Preemption.AfterMS = 2 * after })
			c.wantReclaimed(reclaimed(after))
		}
	})
}

func TestLoanIsNotReclaimedForASpareServer(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		loan := c.loan(c.running("ana", 1, 1), 0, 23<<10)
		c.lend(loan)
		c.submitDriver("", 1024, &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer}})
		c.wantVictims()
		c.submitDriver("ben", 1024,
			&fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ben", Name: "default"}})
		c.wantReclaimed(c.preempt(), loan)
	})
}

func TestLoanOfADriverIsNotCountedAsFree(t *testing.T) {
	c := newShared(t, 1, 6)
	driver := c.driverOf("cy", 1)
	ana := c.running("ana", 3, 1)
	c.lend(fsm.Loan{Borrower: fsm.Borrower{DriverID: driver}, MemoryMB: 20 << 10})
	c.wanting("ben", 1, 1)
	c.wantVictims(fairShare(ana, 2))
}

func TestLoanIsNotReclaimedIfTheRequestWouldStillNotFit(t *testing.T) {
	withAndWithoutQueues(t, func(t *testing.T, c *shared) {
		ana, ben := c.running("ana", 1, 1), c.running("ben", 1, 1)
		c.lend(c.loan(ana, 0, 2<<10), c.loan(ben, 0, 20<<10))
		c.request(ben, fsm.Profile{Cores: 1, MemoryMB: 1024, Target: 1},
			fsm.Profile{ID: 1, Cores: 1, MemoryMB: 8 << 10, Target: 1})
		c.wantVictims()
	})
}

func TestLoanIsNotReclaimedIfItsMemoryWouldGoBackToTheBorrower(t *testing.T) {
	c := newShared(t, 1, 6)
	c.disableQueues()
	ana := c.running("ana", 1, 1, executorsOf(1, 2<<10))
	c.lend(c.loan(ana, 0, 22<<10))
	c.fixed("ben", 1, 12<<10)
	c.request(ana, fsm.Profile{Cores: 1, MemoryMB: 2 << 10},
		fsm.Profile{ID: 1, Cores: 1, MemoryMB: 23 << 10, Target: 1})
	c.wantVictims()
}
