package submission

import (
	"context"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/submission/rest"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/spark/releases"
)

var _ rest.Backend = (*Server)(nil)

// REST returns the REST submission server, which answers on its own port and on Spark's RPC port;
// nil if spark.master.rest.enabled is false: then no port has it.
func (s *Server) REST() (http.Handler, error) {
	settings := s.deps.Settings.REST
	if !settings.Enabled {
		return nil, nil
	}
	filter, err := rest.NewFilter(settings.Filters, func(class, name string) string {
		if s.deps.Settings.Conf == nil {
			return ""
		}
		value, _ := s.deps.Settings.Conf.Text("", "spark."+class+".param."+name)
		return value
	})
	if err != nil {
		return nil, err
	}
	open := &rest.Handler{Backend: s, Version: serverVersion()}
	filtered := filter(open)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c := access.CallerOf(r.Context()); c != nil && !c.Unrestricted { // by a token of ours
			open.ServeHTTP(w, r)
			return
		}
		filtered.ServeHTTP(w, r)
	}), nil
}

// serverVersion returns the serverSparkVersion of REST answers: the newest release with this
// protocol.
func serverVersion() string {
	tables := releases.Tables()
	return tables[len(tables)-1].Newest().Version
}

// Create queues the driver of a REST request.
func (s *Server) Create(ctx context.Context, r *rest.Request, key string) (rest.Created, error) {
	done, label, err := s.create(ctx, r.Driver(), key)
	if err != nil {
		return rest.Created{}, err
	}
	state := s.deps.State()
	if earlier, ok := state.Driver(done.DriverID); ok && done.Duplicate {
		label = earlier.Release
	}
	return rest.Created{ID: done.DriverID, Repeated: done.Duplicate, Version: versionOf(state, label)}, nil
}

// Status returns the state of a driver, which is named by its ID or that of one of its runs.
func (s *Server) Status(ctx context.Context, id string) (status rest.Status, found bool, err error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	if err := s.readBarrier(ctx); err != nil {
		return rest.Status{}, false, err
	}
	state := s.deps.State()
	d, ok := state.Driver(id)
	if !ok {
		d, ok = state.CompletedDriver(id)
	}
	if !ok {
		return rest.Status{}, false, nil
	}
	if err := access.CheckSee(ctx, access.ReadersOfDriver(d)); err != nil {
		return rest.Status{}, false, err
	}
	status = rest.Status{State: d.State.String(), Version: versionOf(state, d.Release), WorkerID: d.WorkerID,
		WorkerHostPort: d.WorkerAddr, Note: s.note(state, d)}
	if access.CheckRead(ctx, access.ReadersOfDriver(d)) != nil {
		return status, true, nil // an exception can quote the command line
	}
	status.Note = view.Lookup(state).WithStartError(d, status.Note)
	// Spark's own worker reports an exception only with ERROR. Its RPC client takes an exception
	// for the failure of its own request, and exits with another code.
	switch d.State {
	case fsm.DriverError:
		status.Exception = d.Exception
	case fsm.DriverFailed:
		status.Note = d.Exception
	}
	return status, true, nil
}

// noteAfter is how long a driver waits for room before its status says so. Spark's clients print
// the text of a status as an error, and ask for the first time when the driver has just been
// submitted.
const noteAfter = 10 * time.Second

// note returns what a waiting driver waits for.
func (s *Server) note(state *fsm.State, d *fsm.Driver) string {
	if !d.Waiting() {
		return ""
	}
	wait := view.NewReader(state, s.deps.Scheduling, time.Now()).DriverWait(d)
	if !wait.Nowhere && d.FenceMS == 0 && now()-d.Submitted < noteAfter.Milliseconds() {
		return ""
	}
	return wait.Reason
}
