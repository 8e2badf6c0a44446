package admin

import (
	"context"
	"errors"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/workers/workername"
)

// objectIDs replaces the hostnames and addresses of workers in a history filter with their IDs. A name
// that an event uses as an ID stays an ID. An unknown name stays too, with a warning: its object may
// have expired, or may appear later.
func (a *Server) objectIDs(ctx context.Context, s *fsm.State, names []string) (ids, warnings []string, err error) {
	for _, name := range names {
		if name != "" && len(s.History().Events(history.EventFilter{Objects: []string{name}, Limit: 1})) == 0 {
			switch w, err := workername.Find(ctx, s, name); {
			case err == nil:
				name = w.ID
			case errors.Is(err, workername.ErrAmbiguous):
				return nil, nil, workername.Status(err)
			case !isKnown(s, name) && !s.WasMaster(name) && !a.isMaster(name):
				warnings = append(warnings, name+" not found: no worker, application, driver or master has this ID, "+
					"and no retained event mentions it")
			}
		}
		ids = append(ids, name)
	}
	return ids, warnings, nil
}

// isKnown reports whether the state has or retains a worker, application, driver or token with an ID.
func isKnown(s *fsm.State, id string) bool {
	r := view.Lookup(s)
	_, app := r.FindApp(id)
	_, driver := r.FindDriver(id)
	_, worker := s.Worker(id)
	_, token := s.Token(id)
	return worker || app || driver || token
}

func (a *Server) isMaster(id string) bool {
	return slices.ContainsFunc(a.deps.Cluster().Masters, func(m view.MasterInfo) bool { return m.ID == id })
}
