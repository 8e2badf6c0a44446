package check

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// appState is the state of one application on a single server.
type appState struct {
	phase phase
	id    string // "" before any answer or read had it
}

type phase int

const (
	absent  phase = iota
	active        // registered and not ended
	ended         // completed
	evicted       // ended, and removed from the state (spark.deploy.retainedApplications)
)

// appModel is the model of an application. Porcupine places an operation without an answer, which
// returns never, at the end of the history if it was not carried out, so such operations are always
// allowed.
var appModel = porcupine.Model{
	Init: func() any { return appState{} },
	Step: func(state, in, _ any) (bool, any) {
		s := state.(appState)
		switch in := in.(type) {
		case register:
			return s.register(in.id)
		case answer:
			// The application may have ended after this was sent.
			return s.phase != absent && s.knows(in.id), s.named(in.id)
		case unregister, disconnect:
			if s.phase == active {
				s.phase = ended
			}
			return true, s
		case removed:
			return s.phase == ended || s.phase == evicted, s
		case appRead:
			return s.see(in.apps)
		}
		return false, s
	},
	DescribeOperation: func(in, _ any) string { return fmt.Sprintf("%T%v", in, in) },
}

func (s appState) register(id string) (bool, any) {
	if s.phase != absent {
		return id == "", s // a second registration is wrong, unless it is the one without an answer
	}
	return true, appState{active, id}
}

func (s appState) see(apps []App) (bool, any) {
	switch {
	case len(apps) > 1:
		return false, s
	case len(apps) == 0:
		if s.phase == ended {
			s.phase = evicted
		}
		return s.phase != active, s
	case !s.knows(apps[0].ID):
		return false, s
	case apps[0].Active:
		return s.phase == active, s.named(apps[0].ID)
	}
	return s.phase == ended, s.named(apps[0].ID)
}

func (s appState) knows(id string) bool { return s.id == "" || s.id == id }

func (s appState) named(id string) appState { s.id = id; return s }
