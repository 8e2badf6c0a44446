package scheduler

import (
	"slices"
	"sort"

	"github.com/firesteel/firesteel/fsm"
)

// forecast computes what the leader would make of a state. It uses the real planners and the real state
// machine, so its results follow every rule of placement and preemption.
type forecast struct {
	settings Settings
	at       int64
	exclude  func(workerID string) bool
}

func (f forecast) input() Input { return Input{At: f.at, Exclude: f.exclude} }

func (f forecast) plan(s *fsm.State) Outcome { return planAll(s, f.settings, f.input()) }

// placed returns the state after placement.
func (f forecast) placed(s *fsm.State) *fsm.State {
	s, _ = f.place(s)
	return s
}

// place is placed, and also returns the number of placements.
func (f forecast) place(s *fsm.State) (_ *fsm.State, placements int) {
	out := f.plan(s)
	if out.Empty() {
		return s, 0
	}
	placements = len(out.Plan.Drivers) + len(out.Plan.Executors)
	if s = s.Assume(&out.Plan); out.Again == f.at { // reservations were redeemed, and may have left capacity
		out = f.plan(s)
		s = s.Assume(&out.Plan)
		placements += len(out.Plan.Drivers) + len(out.Plan.Executors)
	}
	return s, placements
}

// claims returns the next round of preemption that would be enforced, once its claimants have waited.
func (f forecast) claims(s *fsm.State) []fsm.Claim {
	claims := f.preempt(s, nil)
	if c := s.QueueConfig(); c != nil && c.Preemption.Mode == fsm.PreemptionObserve {
		claims = slices.DeleteFunc(claims, func(c fsm.Claim) bool { return c.For.ID() != "" })
	}
	return claims
}

// settled returns the state after placement, one round of preemption, and the placement that follows it.
func (f forecast) settled(s *fsm.State) *fsm.State {
	s, _ = f.settle(s)
	return s
}

// settle is settled, and also returns the number of placements and claims, which take most of its time.
func (f forecast) settle(s *fsm.State) (_ *fsm.State, changes int) {
	s, changes = f.place(exited(s))
	if claims := f.claims(s); len(claims) > 0 {
		var placements int
		s, placements = f.place(exited(s.Assume(&fsm.PreemptExecutors{Claims: claims, At: f.at})))
		changes += len(claims) + placements
	}
	return s, changes
}

// exited returns the state after the exit of the preempted executors that are not deferred, and of the drivers that are
// being killed.
func exited(s *fsm.State) *fsm.State {
	var exits []fsm.Command
	for w := range s.Workers() {
		for e := range s.ExecutorsOn(w.ID) {
			if e.Preempting() && !e.Deferred() {
				exits = append(exits, exitOf(e))
			}
		}
		for d := range s.DriversOn(w.ID) {
			if d.KillRequested {
				exits = append(exits, &fsm.DriverStateChanged{ID: d.RunID, State: fsm.DriverKilled,
					Retained: fsm.Unlimited})
			}
		}
	}
	return s.Assume(exits...)
}

func exitOf(e *fsm.Executor) fsm.Command {
	return &fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, State: fsm.ExecutorKilled, MaxRetries: -1}
}

// hasMore reports whether a request has been served further in one state than in another.
func (r *request) hasMore(in, than *fsm.State) bool {
	if r.driver != nil {
		d, live := in.Driver(r.driver.ID)
		before, known := than.Driver(r.driver.ID)
		return live && known && !d.Waiting() && before.Waiting()
	}
	a, live := in.App(r.app.ID)
	before, known := than.App(r.app.ID)
	return live && known && a.Cores > before.Cores && a.Profiles[r.profile].Live > before.Profiles[r.profile].Live
}

// maxPruned is the size up to which the result of fewest has no unnecessary element.
const maxPruned = 32

// fewest returns a small part of the items that is enough, and prefers the first items. All of them must be
// enough, and none must not be.
func fewest[T any](items []T, enough func([]T) bool) []T {
	items = items[:1+sort.Search(len(items)-1, func(i int) bool { return enough(items[:i+1]) })]
	for i := len(items) - 2; i >= 0 && len(items) <= maxPruned; i-- {
		if fewer := slices.Delete(slices.Clone(items), i, i+1); enough(fewer) {
			items = fewer
		}
	}
	return items
}
