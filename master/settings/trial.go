package settings

import (
	"cmp"
	"context"
	"log/slog"
	"maps"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/master/catalogs"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/releases"
)

// trial is a master that has been restarted with the settings of a state. It cannot commit anything.
type trial struct {
	Deps
	state      *fsm.State
	submission *submission.Server
	limiter    *admission.Limiter
	proposed   *fsm.SubmitDriver // the last command of submission
}

func (d Deps) newTrial(s *fsm.State) *trial {
	d.Settings = d.Settings.AfterRestart(s.Settings().Values)
	t := &trial{Deps: d, state: s}
	t.limiter = admission.NewLimiter(&d.Settings, t)
	selector := &catalogs.Selector{Replica: t}
	t.submission = submission.New(submission.Deps{
		Log: slog.New(slog.DiscardHandler), Settings: d.Settings, ServesConnect: d.ServesConnect,
		Replica: t, Submitted: func(bool, error) {},
		MastersURL:   func() string { return "spark://master:7077" },
		NextDriverID: func() (fsm.IDPattern, error) { return fsm.IDPattern{Prefix: "driver-"}, nil },
		PinUploads:   func(context.Context, []string) (*fsm.Uploads, error) { return nil, nil },
		SelectCatalog: func(ctx context.Context, user string, properties map[string]string) (string, error) {
			if _, selects := properties[storage.CatalogProperty]; selects {
				return selector.Select(ctx, user, properties)
			}
			name, _ := teamcatalog.DefaultOf(s, user) // Select would store a decision
			return name, nil
		},
	})
	return t
}

// State implements fsm.Replica.
func (t *trial) State() *fsm.State { return t.state }

// Subscribe implements fsm.Replica. The state never changes, and no submission waits for that.
func (t *trial) Subscribe() (*fsm.State, *fsm.Subscription) { return t.state, nil }

// ReadBarrier implements fsm.Replica.
func (t *trial) ReadBarrier(context.Context) error { return nil }

// Propose implements fsm.Replica. It only records the command.
func (t *trial) Propose(_ context.Context, c fsm.Command, _ any) error {
	t.proposed, _ = c.(*fsm.SubmitDriver)
	return nil
}

// outcome is what happens to work.
type outcome struct {
	jobconf.Result
	storageDir string // "" if the work has nothing in the storage directory
	rejection  string // why the masters reject it; "" if they do not
	unplaced   string // why no worker could run it, even an empty one; "" if one could
}

func (t *trial) outcomeOf(ctx context.Context, w work) outcome {
	o := outcome{Result: jobconf.Resolve(t.state, jobconf.SiteOf(t.state, &t.Settings), w.Work)}
	if usesStorage(t.state, w, o.Result) {
		o.storageDir = cmp.Or(t.state.Settings().Values[storage.Setting], "(local)")
	}
	ctx = history.WithOrigin(ctx, &history.Origin{User: w.owner.User, Checked: t.Secured})
	if t.Secured {
		ctx = access.WithCaller(ctx, &access.Caller{User: w.owner.User, Groups: w.owner.Groups,
			Role: fsm.RoleSubmitter})
	}
	commands, err := t.commandsOf(ctx, w, o.Properties)
	for _, c := range commands {
		err = cmp.Or(err, t.limiter.CheckSize(c), t.state.CheckCommand(c))
		if wait := scheduler.ExplainDriver(t.state, t.Scheduling, &c.Driver); wait.Cause.NeedsOtherWorkers() {
			o.unplaced = cmp.Or(o.unplaced, wait.Reason)
		}
	}
	if err != nil {
		o.rejection = driverspec.Explain(err)
	}
	return o
}

// commandsOf returns the submissions of the driver and the server that work needs. resolved are its properties.
func (t *trial) commandsOf(ctx context.Context, w work, resolved map[string]string) (
	commands []*fsm.SubmitDriver, err error) {
	if w.request != nil {
		driver, err := t.submission.Prepare(jobconf.WithFixed(ctx, w.Fixed), w.request, w.uploads)
		if err != nil {
			return nil, err
		}
		commands = append(commands, driver)
	}
	if !w.needsServer() {
		return commands, nil
	}
	server, err := t.serverOf(ctx, resolved)
	if err != nil {
		return nil, err
	}
	return append(commands, server), nil
}

// serverOf returns the submission of a Spark Connect server for the caller of a context.
func (t *trial) serverOf(ctx context.Context, resolved map[string]string) (_ *fsm.SubmitDriver, err error) {
	by, properties := admission.SubmitterOf(ctx, ""), maps.Clone(resolved)
	delete(properties, appconf.ConnectClientKey)
	delete(properties, appconf.DriverSuperviseKey)
	q := submission.ServerRequest{
		Key:     fsm.ServerKey{Kind: fsm.ConnectServer, User: cmp.Or(by.User, by.Claimed, "anonymous"), Name: "next"},
		Request: &driverspec.Request{MainClass: "Server", Properties: properties},
	}
	if q.Admission, err = t.submission.Admit(ctx, by, properties); err != nil {
		return nil, err
	}
	if q.Admission.Catalog, err = t.submission.Catalog(ctx, by, properties); err != nil {
		return nil, err
	}
	if q.Release, err = submission.PinnedRelease(t.state, properties, releases.OldestWithConnect); err != nil {
		return nil, err
	}
	if q.Release == "" {
		q.Release, _ = submission.ServerRelease(t.state, "", releases.OldestWithConnect) // no setting causes its error
	}
	_, err = t.submission.SubmitServer(ctx, q)
	return t.proposed, err
}
