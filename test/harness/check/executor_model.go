package check

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
	"github.com/firesteel/firesteel/fsm"
)

// executorState is the state of one executor on a single server.
type executorState struct {
	worker   string // "" until it is known
	launched bool
	reason   bool // there was a reason for its end
	gone     bool // a read has shown that it ended
	givenUp  bool // it ended without a reason and before its start, so it must never be started
}

var executorModel = porcupine.Model{
	Init: func() any { return executorState{} },
	Step: func(state, in, _ any) (bool, any) {
		s := state.(executorState)
		switch in := in.(type) {
		case launch:
			ok := !s.launched && !s.givenUp && s.on(in.worker)
			s.worker, s.launched = in.worker, true
			return ok, s
		case added:
			ok := s.on(in.worker)
			s.worker = in.worker
			return ok, s
		case running:
			return s.launched, s
		case endedUpdate:
			return s.end()
		case killed:
			return s.on(in.worker) && s.reason, s
		case reason:
			s.reason = true
			return true, s
		case seen:
			return s.see(in.workers)
		case missing:
			return s.miss()
		}
		return false, s
	},
	DescribeOperation: func(in, _ any) string { return fmt.Sprintf("%T%v", in, in) },
}

// on reports whether it can be on that worker.
func (s executorState) on(worker string) bool { return s.worker == "" || s.worker == worker }

func (s executorState) see(workers []string) (bool, any) {
	ok := len(workers) == 1 && s.on(workers[0]) && !s.gone
	s.worker = workers[0]
	return ok, s
}

func (s executorState) miss() (bool, any) {
	if s.worker == "" {
		return true, s // not placed yet
	}
	s.gone = true
	return s.end()
}

// end reports whether the executor can have ended by now. It can without a reason before its start:
// a new leader replaces an executor of which it cannot know whether the previous leader sent the
// launch.
func (s executorState) end() (bool, any) {
	if !s.reason && !s.launched {
		s.givenUp = true
	}
	return s.reason || !s.launched, s
}

// coresModel is the model of a worker's cores: how many are free, and which executors hold some.
func coresModel(cores int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return coresState{free: cores} },
		Step: func(state, in, _ any) (bool, any) {
			s := state.(coresState)
			switch in := in.(type) {
			case take:
				k := fsm.ExecutorKey{AppID: in.app, ID: in.id}
				if s.free < in.cores || slices.Contains(s.holders, k) {
					return false, s
				}
				return true, coresState{s.free - in.cores, append(slices.Clone(s.holders), k)}
			case free:
				k := fsm.ExecutorKey{AppID: in.app, ID: in.id}
				i := slices.Index(s.holders, k)
				if i < 0 {
					return false, s
				}
				return true, coresState{s.free + in.cores, slices.Delete(slices.Clone(s.holders), i, i+1)}
			}
			return false, s
		},
		Equal: func(a, b any) bool {
			x, y := a.(coresState), b.(coresState)
			return x.free == y.free && slices.Equal(x.holders, y.holders)
		},
		DescribeOperation: func(in, _ any) string { return fmt.Sprintf("%T%v", in, in) },
	}
}

type coresState struct {
	free    int
	holders []fsm.ExecutorKey
}
