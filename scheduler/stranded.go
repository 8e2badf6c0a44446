package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// BlockedByStranded returns the applications that would wait for ever, because stranded executors hold the capacity for
// the executors to which their blocks could migrate. The exit of the stranded executors of any one of them would let
// some application continue. PreemptInput.Since is not used.
func BlockedByStranded(s *fsm.State, set Settings, in PreemptInput) []*fsm.App {
	return isolated(s, forecast{set, in.At, in.Exclude}.blockedByStranded)
}

func (f forecast) blockedByStranded(s *fsm.State) []*fsm.App {
	var waiting []*fsm.App
	for a := range s.AppsWantingExecutors() {
		if hasOnlyStranded(s, a) {
			waiting = append(waiting, a)
		}
	}
	if len(waiting) == 0 {
		return nil
	}
	f, s = f.withExpectedWorkers(withoutOtherWork(s, waiting))
	servesAny := func(s *fsm.State) bool {
		s = f.placed(s)
		return slices.ContainsFunc(waiting, func(a *fsm.App) bool { return hasCores(s, a) })
	}
	if servesAny(s) {
		return nil // its stranded executors will exit, which may be enough for the others
	}
	return slices.DeleteFunc(slices.Clone(waiting), func(a *fsm.App) bool {
		return !servesAny(withoutExecutors(s, protectedExecutors(s, work{app: a})))
	})
}

func hasCores(s *fsm.State, a *fsm.App) bool {
	a, live := s.App(a.ID)
	return live && a.Cores > 0
}

// hasOnlyStranded reports whether an application has executors, and all of them are stranded.
func hasOnlyStranded(s *fsm.State, a *fsm.App) (found bool) {
	if a.Cores > 0 {
		return false
	}
	for e := range s.Executors(a) {
		if e.State.Finished() {
			continue
		}
		if !e.Protected() || e.Loss != fsm.LossStrandedBlocks {
			return false
		}
		found = true
	}
	return found
}

// withoutOtherWork returns the state after everything but some applications and their drivers has completed.
func withoutOtherWork(s *fsm.State, kept []*fsm.App) *fsm.State {
	keptIDs := map[string]bool{}
	for _, a := range kept {
		keptIDs[a.ID] = true
		if d, ok := s.DriverOf(a); ok {
			keptIDs[d.ID] = true
		}
	}
	var ends []fsm.Command
	for a := range s.Apps() {
		if !keptIDs[a.ID] {
			ends = append(ends, &fsm.FinishApplication{AppID: a.ID, State: fsm.AppFinished, Retained: fsm.Unlimited})
		}
	}
	release := &fsm.ReleaseReservations{}
	for w := range s.ReservedWorkers() {
		for _, r := range w.Reservations {
			release.Reservations = append(release.Reservations,
				fsm.ReservationKey{WorkerID: w.ID, ClaimantID: r.For.ID()})
		}
	}
	drivers := slices.DeleteFunc(slices.Collect(s.Drivers()), func(d *fsm.Driver) bool { return keptIDs[d.ID] })
	return s.Assume(append(ends, release)...).WithoutDrivers(drivers)
}
