package submission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/master/submission/rest"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// Spark's RPC submission client (org.apache.spark.deploy.Client) asks every master of its list at
// once. Each master answers for the cluster, and all give the same answer.

// SubmitDriver answers RequestSubmitDriver. The answer says what has failed; the error is for the
// log. refused is why it is not taken; nil if it is.
func (s *Server) SubmitDriver(ctx context.Context, p *rpcenv.Peer, msg *messages.RequestSubmitDriver,
	refused error) (messages.Message, error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	answer := &messages.SubmitDriverResponse{Master: s.deps.Ref()}
	id, err := s.submitRPC(ctx, p, msg.Driver, refused)
	if err != nil {
		answer.Message = rest.Failure(err)
		return answer, err
	}
	answer.Success, answer.DriverID, answer.Message = true, id, rest.Submitted(id)
	return answer, nil
}

func (s *Server) submitRPC(ctx context.Context, p *rpcenv.Peer, in *messages.DriverDescription,
	refused error) (id string, err error) {
	if in == nil {
		return "", errors.New("invalid submission: the driver description is missing")
	}
	build, _, err := releases.Identify(messages.SUIDs(in.Tree))
	if err != nil {
		return "", err
	}
	label, table, err := s.clientLabel(ctx, p, build, in.Command)
	if err != nil {
		return "", unavailable(err)
	}
	if refused != nil {
		return "", refused
	}
	r := driverspec.FromDescription(in)
	driver, err := s.describe(r, inheritedByRPC)
	if err != nil {
		return "", err
	}
	names := rpcKey(p.Address(), in)
	if key := r.Properties[appconf.IdempotencyKey]; key != "" {
		names = userKey(key)
	}
	_, user := submitterOf(in)
	by := admission.Submitter{User: p.User(), Claimed: cmp.Or(user, in.Command.Environment["USER"])}
	_, settings := s.resolveRequest(ctx, r, by.User)
	done, err := s.submit(ctx, submittedDriver{driver: driver, label: label, table: table, key: names, by: by,
		owner: p.User(), settings: settings})
	return done.DriverID, err
}

// clientLabel returns what a driver needs of a worker: the release of the client that submits it,
// which is asked for it. It also sets the dialect of the connection, since the answers contain a
// ref, whose class differs between releases.
func (s *Server) clientLabel(ctx context.Context, p *rpcenv.Peer, build releases.Build,
	c messages.Command) (label string, table *releases.Table, err error) {
	if label, err = s.deps.Identifier.ClientLabel(ctx, p, build, c); err != nil {
		return "", nil, err
	}
	if app := releases.AppOf(label); app.Release == "" && app.ProbeSUID == 0 {
		label = s.releaseLabel(app)
	}
	if wish := driverspec.CommandOf(&c).Get("spark.executorEnv." + releases.HomeWish); wish != "" &&
		releases.AppOf(label).Wish == "" {
		label = releases.LabelWish(label, wish)
	}
	table = tableOfLabel(label)
	p.Adopt(rpcenv.Dialect{Table: table})
	return label, table, nil
}

// releaseLabel returns a release for a client of which only the build is known, which several
// releases share: one that an ALIVE worker runs, else the newest.
func (s *Server) releaseLabel(app releases.App) string {
	fits := func(o release) bool { return releases.AppOf(o.label).Build.Overlaps(app.Build) }
	for _, among := range [][]release{runningReleases(s.deps.State()), knownReleases()} {
		among = slices.DeleteFunc(among, func(o release) bool { return !fits(o) })
		if len(among) == 0 {
			continue
		}
		label := newestRelease(among, "").label
		if app.Wish != "" {
			label = releases.LabelWish(label, app.Wish)
		}
		return label
	}
	return string(app.Build)
}

// identifyClient finds out the release of a client whose message does not show it. The answer
// contains a ref.
func (s *Server) identifyClient(ctx context.Context, p *rpcenv.Peer, msg messages.Message) error {
	t := p.Dialect().Table
	if t == nil {
		return fmt.Errorf("respond to %s: the client's Spark version is unknown", msg.ClassName())
	}
	_, _, err := s.clientLabel(ctx, p, t.Dialect(), messages.Command{})
	return err
}

// KillDriver answers RequestKillDriver. A client sends it to every master of its list. The first
// kills the driver, and all give the same answer, which is remembered for this client. refused is as
// for SubmitDriver.
func (s *Server) KillDriver(ctx context.Context, p *rpcenv.Peer, msg *messages.RequestKillDriver,
	refused error) (messages.Message, error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	answer := &messages.KillDriverResponse{Master: s.deps.Ref(), DriverID: msg.DriverID}
	err := cmp.Or(s.identifyClient(ctx, p, msg), refused)
	if err == nil {
		answer.Success, err = s.kill(ctx, msg.DriverID, "kill:"+digest([]byte(p.Address().String()+" "+msg.DriverID)))
	}
	switch {
	case err != nil:
		answer.Message = rest.Failure(unavailable(err))
	case answer.Success:
		answer.Message = rest.KillSubmitted(msg.DriverID)
	default:
		answer.Message = rest.KillUnknown(msg.DriverID)
	}
	return answer, err
}

// DriverStatus answers RequestDriverStatus.
func (s *Server) DriverStatus(ctx context.Context, msg *messages.RequestDriverStatus) (messages.Message, error) {
	d, found, err := s.Status(ctx, msg.DriverID)
	if err != nil {
		return &messages.DriverStatusResponse{Exception: &messages.Throwable{Class: "java.lang.Exception",
			Message: rest.Failure(err)}}, err
	}
	if !found {
		return &messages.DriverStatusResponse{}, nil
	}
	answer := &messages.DriverStatusResponse{Found: true, WorkerID: d.WorkerID, WorkerHostPort: d.WorkerHostPort}
	if state, ok := messages.ParseDriverState(d.State); ok {
		answer.State = &state
	}
	if d.Exception != "" {
		answer.Exception = &messages.Throwable{Class: "java.lang.Exception", Message: d.Exception}
	}
	return answer, nil
}

// KillAllDrivers answers RequestKillAllDrivers (Spark 4.0). refused is as for SubmitDriver.
func (s *Server) KillAllDrivers(ctx context.Context, p *rpcenv.Peer, msg *messages.RequestKillAllDrivers,
	refused error) (messages.Message, error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	answer := &messages.KillAllDriversResponse{Master: s.deps.Ref(), Message: rest.KillAllSubmitted}
	err := cmp.Or(s.identifyClient(ctx, p, msg), refused)
	if err == nil {
		err = s.KillAll(ctx)
	}
	if answer.Success = err == nil; err != nil {
		answer.Message = rest.Failure(unavailable(err))
	}
	return answer, err
}
