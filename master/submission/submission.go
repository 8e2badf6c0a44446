package submission

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/job/processtag"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server takes drivers. Its methods can be called on any master.
type Server struct{ deps Deps }

// Deps is what a Server needs of its master.
type Deps struct {
	fsm.Replica
	Log        *slog.Logger
	Settings   config.Master
	Scheduling scheduler.Settings
	// how long a request is held at most, instead of submissionTimeout and readyHold; for tests
	Timeout time.Duration
	// ServesConnect is set if this master has a Spark Connect gateway, and RequiresTokens if that authenticates.
	ServesConnect, RequiresTokens bool

	// AwaitCaughtUp returns when State has all that was committed before this master started. It may be nil.
	AwaitCaughtUp func(ctx context.Context) error
	// ProposeOnce is Propose, but at most once for all commands with the same request ID. It returns the index of the
	// log entry.
	ProposeOnce func(ctx context.Context, request string, c fsm.Command, result any) (index uint64, err error)

	MastersURL   func() string       // spark:// with all masters of the cluster, for the driver
	Ref          func() messages.Ref // of this master
	NextDriverID func() (fsm.IDPattern, error)
	Identifier   *peers.Identifier
	// PinUploads returns the caller's uploads with the given digests, or a gRPC status.
	PinUploads func(ctx context.Context, digests []string) (*fsm.Uploads, error)
	// SelectCatalog returns the stored team catalog that properties select, or else the user's default. It may be nil.
	SelectCatalog func(ctx context.Context, user string, properties map[string]string) (string, error)
	// Submitted is called with the outcome of every submission. repeated is set if it has the driver
	// of an earlier one.
	Submitted func(repeated bool, err error)
}

// New returns a Server.
func New(d Deps) *Server { return &Server{d} }

// submissionTimeout bounds how long a request waits for a leader. Spark's clients give up after 10 s.
// A REST client then submits to another master, though its first request may still be carried out.
const submissionTimeout = 8 * time.Second

// readyHold bounds how long readyz waits for a leader: longer than a failover, shorter than the
// probes of Kubernetes.
const readyHold = 3 * time.Second

// Bound returns the context of a request with a timeout, whose cause explains it.
func (s *Server) Bound(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, cmp.Or(s.deps.Timeout, submissionTimeout), driverspec.ErrUnavailable)
}

// unavailable wraps an error in ErrUnavailable if the request may succeed later or on another
// master. A refusal by the state machine is final, and so is a command that is too large for the
// log.
func unavailable(err error) error {
	if err == nil || fsm.IsRefusal(err) || errors.Is(err, raftnode.ErrCommandTooLarge) ||
		errors.Is(err, access.ErrNotYours) || errors.Is(err, releases.ErrUnsupported) ||
		errors.Is(err, driverspec.ErrUnavailable) {
		return err
	}
	return fmt.Errorf("%w: %w", driverspec.ErrUnavailable, err)
}

func now() int64 { return time.Now().UnixMilli() }

// Submit queues the driver of a request, and returns its ID. The same key, unless it is "", returns the same
// driver again.
func (s *Server) Submit(ctx context.Context, r *driverspec.Request, key string) (id string, err error) {
	done, _, err := s.create(ctx, r, key)
	return done.DriverID, err
}

// create is Submit, and also returns the label of the release that it has chosen.
func (s *Server) create(ctx context.Context, r *driverspec.Request, key string) (
	done fsm.DriverSubmittedResult, label string, err error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	q, err := s.driverOf(ctx, r)
	if errors.Is(err, driverspec.ErrUnavailable) {
		s.deps.Submitted(false, err)
	}
	if err != nil {
		return done, "", err
	}
	q.key = restKey(key, r) // without the site's defaults, which may differ between masters
	done, err = s.submit(ctx, q)
	return done, q.label, err
}

// driverOf returns the driver of a request by the caller of a context, without a key.
func (s *Server) driverOf(ctx context.Context, r *driverspec.Request) (q submittedDriver, err error) {
	notReady := s.awaitSettings(ctx)
	if err := jobconf.Check(r.Properties); err != nil {
		return q, &fsm.Refusal{Code: fsm.CodeInvalid, Message: err.Error()}
	}
	r, settings := s.resolveRequest(ctx, r, admission.SubmitterOf(ctx, "").User)
	d, err := s.describe(r, inheritedByREST(r.Properties))
	if err := cmp.Or(err, notReady); err != nil {
		return q, err
	}
	_, user := submitterOf(d)
	by := admission.SubmitterOf(ctx, user)
	c := s.withCatalogVersion(clientOf(r, d), settings.Catalog.Name)
	preferClientVersion(d, c.version)
	label, table := chooseRelease(s.deps.State(), c)
	return submittedDriver{driver: d, label: label, table: table, owner: s.ownerOf(ctx), by: by,
		settings: settings}, nil
}

// describe returns the driver of a client's request. inherited is as for driverEnvironment.
func (s *Server) describe(r *driverspec.Request, inherited func(string) bool) (*messages.DriverDescription, error) {
	d, err := r.Describe(s.deps.MastersURL(), s.variable)
	if err != nil {
		return nil, err
	}
	d.Command.Environment = driverEnvironment(d.Command, inherited)
	nameDropped(driverspec.CommandOf(&d.Command), r.Environment)
	preferClientVersion(d, r.ClientVersion)
	return d, nil
}

// ownerOf returns the account whose secret a driver gets that the caller of a context submits with a
// token: their own if they have one, else the cluster's.
func (s *Server) ownerOf(ctx context.Context) string {
	c := access.CallerOf(ctx)
	if c == nil || !c.Role.Person() {
		return ""
	}
	return s.OwnerFor(c.User)
}

// submittedDriver is a driver that is not committed yet.
type submittedDriver struct {
	driver *messages.DriverDescription // without a Tree: it is encoded with the classes of table
	label  string
	table  *releases.Table
	key    requestKey
	owner  string // see fsm.Driver
	by     admission.Submitter
	// settings are empty for a server, which has been admitted.
	settings resolved
}

// submit admits and commits a driver from REST, RPC or gRPC.
func (s *Server) submit(ctx context.Context, q submittedDriver) (done fsm.DriverSubmittedResult, err error) {
	defer func() { s.deps.Submitted(done.Duplicate, err) }()
	q.key = q.key.in(s.deps.State(), access.CheckedUser(ctx))
	cmd, err := s.driverCommand(q)
	if err != nil {
		return done, err
	}
	if err := s.admit(ctx, q, cmd); err != nil {
		if id, ok := s.deps.State().SubmittedAs(q.key.text); ok && q.key.text != "" { // before its queue changed
			return fsm.DriverSubmittedResult{DriverID: id, Duplicate: true}, nil
		}
		return done, unavailable(err)
	}
	if err := s.deps.Propose(ctx, cmd, &done); err != nil {
		return done, unavailable(err)
	}
	if !done.Duplicate {
		s.deps.Log.Info("driver submitted", "driver", done.DriverID, "program", cmd.Driver.Program,
			"name", cmd.Driver.AppName, "build", q.label, "cores", cmd.Driver.Cores, "memory", cmd.Driver.MemoryMB)
	}
	return done, nil
}

// admit adds the user and the admission to the command of a driver, and its uploads unless it has them.
func (s *Server) admit(ctx context.Context, q submittedDriver, cmd *fsm.SubmitDriver) (err error) {
	cmd.Driver.User = cmp.Or(access.CheckedUser(ctx), cmd.Driver.User) // a client can send any name
	properties := driverspec.CommandOf(&q.driver.Command).Properties()
	cmd.Driver.Admission, err = s.Admit(ctx, q.by, properties)
	if err == nil {
		cmd.Driver.Admission.Catalog, err = s.storedCatalog(ctx, q.by, q.settings, properties)
	}
	if err == nil && cmd.Driver.Uploads == nil {
		cmd.Driver.Uploads, err = s.pinUploads(ctx, q.driver)
	}
	return err
}

// driverCommand makes the command of a submission.
func (s *Server) driverCommand(q submittedDriver) (*fsm.SubmitDriver, error) {
	if q.driver.Cores < 0 || q.driver.MemoryMB < 0 {
		return nil, &fsm.Refusal{Code: fsm.CodeInvalid,
			Message: fmt.Sprintf("invalid driver resources (%d cores, %d MiB): neither can be negative", q.driver.Cores,
				q.driver.MemoryMB)}
	}
	driver := *q.driver
	q.driver = &driver
	client, err := s.connectClient(&q)
	if err != nil {
		return nil, err
	}
	command := driverspec.CommandOf(&driver.Command)
	// spark-submit sends its whole environment. If a driver submits this one, that has the tag by
	// which the processes of the submitting driver are found and ended.
	driver.Command.Environment = maps.Clone(driver.Command.Environment)
	delete(driver.Command.Environment, processtag.Variable)
	hideSecret(&driver.Command)
	if client == nil {
		s.useSharedEventLog(command)
	}
	description, err := messages.EncodeDriverDescription(&driver, messages.Env{Classes: q.table})
	if err != nil {
		return nil, fmt.Errorf("keep the description of driver %q: %w", command.ApplicationClass(), err)
	}
	appName, user := submitterOf(q.driver)
	cmd := &fsm.SubmitDriver{Key: q.key.text, KeepMS: q.key.keep.Milliseconds(), Driver: fsm.Driver{
		// Spark's Master accepts a driver of 0 cores or 0 MiB and counts nothing for it. Here it
		// gets the least there is.
		Cores: max(q.driver.Cores, 1), MemoryMB: max(q.driver.MemoryMB, 1), Supervise: q.driver.Supervise,
		Needs:     convert.FromSparkRequirements(q.driver.ResourceReqs),
		MainClass: command.ApplicationClass(), Description: description, Release: q.label, Submitted: now(),
		Program: programOf(q.driver), AppName: appName, User: user, Owner: q.owner,
		NonHeap:  fsm.NonHeap{OverheadMB: command.OverheadMB(), Counted: s.deps.Settings.CountNonHeapMemory},
		Requires: s.requirements(command.Properties(), client != nil),
	}}
	if client != nil {
		cmd.Driver.Client, cmd.Driver.Cores = client, driver.Cores
	}
	cmd.ID, err = s.deps.NextDriverID()
	return cmd, err
}

// Kill ends a driver, which is named by its ID or that of one of its runs.
func (s *Server) Kill(ctx context.Context, id string) (found bool, err error) {
	n, err := s.once(ctx, "kill", id, func(ctx context.Context) (int, error) {
		if found, err := s.kill(ctx, id, rand.Text()); !found {
			return 0, err
		}
		return 1, nil
	})
	return n > 0, err
}

// once is replay.Action within the time limit of a request, and with the errors of this package.
func (s *Server) once(ctx context.Context, name, argument string, handle func(context.Context) (int, error)) (
	int, error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	n, err := replay.Action(ctx, name, argument, handle)
	switch e, isStatus := status.FromError(err); {
	case err == nil || !isStatus:
		return n, err
	case e.Code() == codes.InvalidArgument:
		return 0, errors.New(e.Message())
	}
	return 0, unavailable(err)
}

// kill is Kill for a client that may send the same request to several masters, which then give the
// same answer.
func (s *Server) kill(ctx context.Context, id, request string) (found bool, err error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	if err := s.checkKill(ctx, id); err != nil {
		return false, err
	}
	cmd := &fsm.KillDriver{ID: id, At: now(), Retained: s.deps.Settings.RetainedDrivers}
	_, err = s.deps.ProposeOnce(ctx, request, cmd, nil)
	switch {
	case fsm.RefusalCode(err) == fsm.CodeUnknownDriver:
		return false, nil
	case err != nil:
		return false, unavailable(err)
	}
	return true, nil
}

// checkKill returns why the caller may not end a driver.
func (s *Server) checkKill(ctx context.Context, id string) error {
	if access.EndsAll(ctx) {
		return nil
	}
	if err := s.readBarrier(ctx); err != nil { // this master must know whose it is
		return err
	}
	if d, ok := s.deps.State().Driver(id); ok {
		return access.CheckEnd(ctx, access.OwnersOfDriver(d)...)
	}
	return nil
}

// killsAtOnce bounds the commands that KillAll proposes at once. It is enough for the log to commit
// them together.
const killsAtOnce = 64

// KillAll ends every driver that exists when the request comes. The newest one is recorded before any is
// killed, so a retry completes an interrupted request, and spares later drivers.
func (s *Server) KillAll(ctx context.Context) error {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	newest, err := s.once(ctx, "killall", "", func(ctx context.Context) (newest int, err error) {
		err = s.readBarrier(ctx)
		for d := range s.deps.State().Drivers() {
			newest = max(newest, int(d.Seq))
		}
		return newest, err
	})
	if err != nil {
		return err
	}
	return s.killUpTo(replay.Without(ctx), uint64(newest))
}

// killUpTo kills the drivers with sequence numbers up to newest.
func (s *Server) killUpTo(ctx context.Context, newest uint64) error {
	var all sync.WaitGroup
	var mu sync.Mutex
	var first error
	slots := make(chan struct{}, killsAtOnce)
	for d := range s.deps.State().Drivers() {
		if d.Seq > newest {
			continue
		}
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			if _, err := s.Kill(ctx, d.ID); err != nil { // one that has ended meanwhile is no error
				mu.Lock()
				defer mu.Unlock()
				first = cmp.Or(first, err)
			}
		})
	}
	all.Wait()
	return first
}

// Clear empties the lists of completed drivers and applications.
func (s *Server) Clear(ctx context.Context) error {
	_, err := s.once(ctx, "clear", "", func(ctx context.Context) (int, error) {
		return 0, unavailable(s.deps.Propose(ctx, &fsm.ClearCompleted{}, nil))
	})
	return err
}

// Ready returns why no request can be served now, or nil. A follower is ready: it forwards.
func (s *Server) Ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, cmp.Or(s.deps.Timeout, readyHold), driverspec.ErrUnavailable)
	defer cancel()
	return s.readBarrier(ctx)
}

// readBarrier returns when the state has all that was committed before the call.
func (s *Server) readBarrier(ctx context.Context) error {
	return unavailable(s.deps.ReadBarrier(ctx))
}

// awaitCaughtUp precedes the choice of a driver's release, owner, key and queue, which are read
// from the state. For a submission by Spark's RPC, Identifier.ClientLabel waits instead.
func (s *Server) awaitCaughtUp(ctx context.Context) error {
	if s.deps.AwaitCaughtUp == nil {
		return nil
	}
	return unavailable(s.deps.AwaitCaughtUp(ctx))
}
