package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/spark/releases"
	"google.golang.org/grpc/codes"
)

// errNothingToRelease is the result of routing a call that releases what no running server has.
var errNothingToRelease = errors.New("no server is running")

// route returns the server for a request when it is ready, and starts it for a new session.
func (g *Gateway) route(ctx context.Context, r request) (servers.Server, error) {
	spec := specOf(ctx, r)
	key := sessionKey{spec.Key(), r.session}
	earlier := g.sessions.get(key)
	known := earlier.server.ID != ""
	resumes := r.observed || known && (r.truncated || r.method == reattachExecute)
	server, found, err := g.find(ctx, r, spec, earlier.server, resumes)
	replaced := func() bool { return resumes && known && server.ID != earlier.server.ID }
	if err == nil && (!found || replaced()) { // this master may not have applied the start of the server yet
		if err = g.withLeader(ctx, g.barrier); err == nil {
			server, found, err = g.find(ctx, r, spec, earlier.server, resumes)
		}
	}
	if err != nil {
		return server, err
	}
	switch {
	case !found && (r.method == releaseExecute || r.method == releaseSession):
		return server, errNothingToRelease
	case replaced():
		return server, sessionLost(g.deps.Servers.Ended(ctx, earlier.server))
	case !found && resumes:
		if end := g.deps.Servers.LastEnd(key.server); end != nil {
			return server, sessionLost(end)
		}
		return server, sessionLost(nil)
	case !found:
		server, err = g.startFor(ctx, r, spec, earlier)
	case !server.Ready:
		if server, err = g.deps.Servers.Await(ctx, server); servers.WasReplaced(err) {
			server, err = g.startFor(ctx, r, spec, earlier)
		}
	}
	if err != nil {
		return server, startFailure(err)
	}
	if err := g.checkVersion(r, server); err != nil {
		return server, err
	}
	if len(r.url.settings) > 0 && server.ID != earlier.server.ID {
		if err := r.url.check(g.deps.Servers.Properties(server), server); err != nil {
			return server, err
		}
	}
	g.sessions.update(key, func(s *session) {
		if s.server.ID != server.ID {
			s.opened = opened{}
		}
		s.server = server
		beganElsewhere := r.observed && !known
		s.hasQueried = s.hasQueried || r.method == executePlan || beganElsewhere
		s.startErr = nil
		s.hiddenAt = time.Time{}
	})
	return server, nil
}

// find returns the server that has the session of a request, or else a running one that suits a new session.
// last is the server of the session's previous call on this gateway, if there was one.
func (g *Gateway) find(ctx context.Context, r request, spec servers.Spec, last servers.Server, resumes bool) (
	servers.Server, bool, error) {
	if last.ID != "" {
		if server, found := g.deps.Servers.Find(last.Key); server.ID == last.ID || resumes {
			return server, found, nil
		}
	} else if r.observed || !r.builder {
		server, found, err := g.deps.Servers.Locate(ctx, spec.Key(), r.user, r.session)
		if err != nil && (r.observed || r.truncated) {
			return server, false, outage("Spark Connect session not found yet: %v", err)
		}
		if found {
			return server, true, nil
		}
	}
	if resumes || methods[r.method].continues || r.cleanup {
		server, found := g.deps.Servers.Find(spec.Key())
		return server, found && !isForeignTo(r.run, server), nil
	}
	if r.run == nil {
		if server, found := g.serverOfParent(ctx, r, spec); found {
			return server, true, nil
		}
		spec, err := g.complete(ctx, spec)
		if err != nil {
			return servers.Server{}, false, startFailure(err)
		}
		server, found := g.deps.Servers.Suitable(ctx, spec)
		return server, found && server.Ready, nil
	}
	// newSession() sends no settings. Any other session of a job is attached to its server by Ensure.
	if d, live := g.deps.State().Driver(r.run.Client.ServerID); live && !r.builder {
		server, found := g.deps.Servers.Find(d.Server.Key)
		return server, found && server.ID == d.ID, nil
	}
	return servers.Server{}, false, nil
}

// serverOfParent returns the server of the session from which the client has created that of a request.
func (g *Gateway) serverOfParent(ctx context.Context, r request, spec servers.Spec) (servers.Server, bool) {
	if r.url.parent == "" || r.url.parent == r.session {
		return servers.Server{}, false
	}
	if last := g.sessions.get(sessionKey{spec.Key(), r.url.parent}).server; last.ID != "" {
		server, found := g.deps.Servers.Find(last.Key)
		return server, found && server.ID == last.ID
	}
	server, found, _ := g.deps.Servers.Locate(ctx, spec.Key(), r.user, r.url.parent)
	return server, found
}

// isForeignTo reports whether the state shows that a run has no session on a server. The run may be nil.
func isForeignTo(run *fsm.Driver, server servers.Server) bool {
	return run != nil && run.Client.ServerID != "" && run.Client.ServerID != server.ID
}

// specOf returns the server that a request would start. A script's own settings override its submission's.
func specOf(ctx context.Context, r request) servers.Spec {
	properties := appconf.ServerSettings(r.submitted)
	if hasFormerFormat(r.submitted) {
		properties[appconf.SQLSourcesDefaultKey] = r.submitted[appconf.SQLSourcesDefaultKey]
	}
	if r.builder {
		maps.Copy(properties, appconf.ServerSettings(r.settings))
	}
	maps.Copy(properties, r.url.properties())
	user := cmp.Or(r.user, "anonymous")
	if r.run != nil {
		user = r.run.Client.User
	}
	return servers.Spec{Kind: fsm.ConnectServer, Name: r.url.server, Version: r.version,
		By: admission.SubmitterOf(ctx, user), Properties: properties, Job: r.job()}
}

// hiddenErrorLife is how long the error of a probe is kept for the query that follows it.
const hiddenErrorLife = 5 * time.Second

// startFor starts the server of a session that has none, if the request needs one.
func (g *Gateway) startFor(ctx context.Context, r request, spec servers.Spec, earlier session) (
	server servers.Server, err error) {
	switch {
	case r.method == reattachExecute:
		return server, errSessionNotFound
	// After a failed start, a probe would start another server, without the builder's settings.
	case r.cleanup || r.probe == errorProbe || r.probe != "" && earlier.startErr != nil:
		return server, failure(codes.FailedPrecondition, "no Spark Connect server is running")
	case r.truncated && r.method == configure:
		err = failure(codes.InvalidArgument, "settings too large: those that start a Spark Connect server may have "+
			"%d KiB", maxPrefix>>10)
	case !r.builder && time.Since(earlier.hiddenAt) < hiddenErrorLife:
		err = earlier.startErr
	default:
		server, err = g.start(ctx, spec)
	}
	if err != nil && ctx.Err() == nil {
		g.sessions.update(sessionKey{spec.Key(), r.session}, func(s *session) {
			if s.startErr, s.hiddenAt = err, (time.Time{}); r.probe != "" {
				s.hiddenAt = time.Now()
			}
			// PySpark keeps the session, and would use another catalog.
			if _, selects := r.settings[storage.CatalogProperty]; selects {
				s.catalogErr = startFailure(err)
			}
		})
	}
	return server, err
}

// jobCallLimit is how long one call of a job waits for its server. PySpark 4.3 gives a call up after 10 minutes, but
// repeats it 15 times after errStillWaiting.
const jobCallLimit = 9 * time.Minute

var errStillWaiting = failure(codes.Unavailable, "no Spark Connect server yet: the job is waiting for other servers "+
	"to stop, see clusterctl connect list")

// start starts a server and waits until it is ready.
func (g *Gateway) start(ctx context.Context, spec servers.Spec) (server servers.Server, err error) {
	if err := checkInstalled(g.deps.State(), spec); err != nil {
		return server, err
	}
	if spec, err = g.complete(ctx, spec); err != nil {
		return server, err
	}
	if spec.Job != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, jobCallLimit, errStillWaiting)
		defer cancel()
	}
	err = g.withLeader(ctx, func(ctx context.Context) (err error) {
		server, err = g.deps.Servers.Ensure(ctx, spec)
		return err
	})
	if err != nil && errors.Is(context.Cause(ctx), errStillWaiting) {
		return server, errStillWaiting
	}
	return server, err
}

// startFailure returns the error for a client whose server has not become ready.
func startFailure(err error) error {
	if _, ours := errors.AsType[*callError](err); ours || errors.Is(err, context.Canceled) {
		return err
	}
	code := codes.FailedPrecondition
	if _, unplaced := errors.AsType[*servers.UnplacedError](err); unplaced {
		code = codes.ResourceExhausted
	}
	return failure(code, "%v", err)
}

// versionSetting pins the Spark version of a server. Clients of any version may use such a server.
const versionSetting = "spark.executorEnv." + releases.HomeWish

// checkVersion rejects a client that is newer than its server. Some of its calls would work, and others
// would fail with errors that do not mention versions.
func (g *Gateway) checkVersion(r request, server servers.Server) error {
	if !newer(r.version, server.Version) || methods[r.method].continues ||
		g.deps.Servers.Properties(server)[versionSetting] != "" {
		return nil
	}
	return failure(codes.FailedPrecondition, "Spark version mismatch: the client has %s, but server %s runs %s; %s",
		r.version, server.ID, server.Version, installClient(server.Version))
}

// lastWithoutServer is later than all versions whose Connect server cannot be started.
const lastWithoutServer = "3.99"

// checkInstalled rejects a client that is newer than the Spark of all workers, before a server is started.
func checkInstalled(s *fsm.State, spec servers.Spec) error {
	newest := ""
	for w := range s.Workers() {
		if w.State != fsm.WorkerAlive {
			continue
		}
		for _, label := range w.Releases {
			if version := releases.AppOf(label).Release; newer(version, cmp.Or(newest, lastWithoutServer)) {
				newest = version
			}
		}
	}
	if !newer(spec.Version, newest) || spec.Properties[versionSetting] != "" {
		return nil
	}
	return failure(codes.FailedPrecondition, "Spark version mismatch: the client has %s, but the newest version on "+
		"the workers is %s; %s", spec.Version, newest, installClient(newest))
}

func installClient(version string) string {
	v := feature(version)
	return fmt.Sprintf("install a matching client (pip install 'pyspark-client==%d.%d.*')", v[0], v[1])
}

// newer reports whether version a is of a later feature release than b. It is false if one is unknown.
func newer(a, b string) bool {
	x, y := feature(a), feature(b)
	return x != nil && y != nil && slices.Compare(x, y) > 0
}

// feature returns the major and minor number of a version, or nil if it is invalid.
func feature(version string) []int {
	v := make([]int, 2)
	if _, err := fmt.Sscanf(version, "%d.%d", &v[0], &v[1]); err != nil {
		return nil
	}
	return v
}
