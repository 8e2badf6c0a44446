package check

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
)

// driverState is the state of one submission on a single server. Porcupine compares states by ==.
type driverState struct {
	phase   phase // never evicted: tests raise spark.deploy.retainedDrivers
	id      string
	placed  bool // it was on a worker, so it can never be SUBMITTED again
	end     string
	reasons endReasons
}

// endReasons is the set of final states for which there has been a reason.
type endReasons uint8

// endStates are the final states of a driver.
var endStates = []string{"FINISHED", "FAILED", "KILLED", "ERROR"}

func reasonFor(state string) endReasons {
	i := slices.Index(endStates, state)
	if i < 0 {
		return 0
	}
	return 1 << i
}

// driverModel is the model of a cluster-mode driver. No operation ends it: the first read that
// shows a final state does, and needs a reason.
var driverModel = porcupine.Model{
	Init: func() any { return driverState{} },
	Step: func(state, in, _ any) (bool, any) {
		s := state.(driverState)
		switch in := in.(type) {
		case submit:
			if s.phase != absent {
				return in.id == "" || s.knows(in.id), s // the submission was repeated
			}
			s.phase, s.id = active, in.id
			return true, s
		case mayEnd:
			s.reasons |= reasonFor(in.state)
			return true, s
		case driverRead:
			return s.see(in.drivers)
		}
		return false, s
	},
	DescribeOperation: func(in, _ any) string { return fmt.Sprintf("%T%v", in, in) },
}

func (s driverState) knows(id string) bool { return s.id == "" || s.id == id }

func (s driverState) see(drivers []Driver) (bool, any) {
	switch {
	case len(drivers) > 1:
		return false, s
	case len(drivers) == 0:
		return s.phase == absent, s
	}
	d := drivers[0]
	if s.phase == absent || !s.knows(d.ID) {
		return false, s
	}
	s.id = d.ID
	if d.Ended {
		// A worker's late report corrects what the masters have assumed.
		corrected := (s.end == "ERROR" || s.end == "KILLED") && (d.State == "FINISHED" || d.State == "FAILED")
		ok := s.end == d.State || (s.phase == active || corrected) && s.reasons&reasonFor(d.State) != 0
		s.phase, s.end = ended, d.State
		return ok, s
	}
	ok := s.phase == active
	switch d.State {
	case "SUBMITTED":
		ok = ok && !s.placed
	case "RUNNING", "RELAUNCHING":
		s.placed = true
	default:
		ok = false
	}
	return ok, s
}
