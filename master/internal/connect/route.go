package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/internal/admission"
	"github.com/firesteel/firesteel/master/internal/services"
	"github.com/firesteel/firesteel/spark/releases"
	"google.golang.org/grpc/codes"
)

// errNothingToRelease is the result of routing a call that releases what no running server has.
var errNothingToRelease = errors.New("no server is running")

// route returns the server for a request when it is ready, and starts it for a new session. name is that
// of ;server= in the client's URL.
func (g *Gateway) route(ctx context.Context, r request, name string) (services.Server, error) {
	spec := services.Spec{Kind: fsm.ServiceConnect, Name: name, Version: r.version,
		By: admission.SubmitterOf(ctx, cmp.Or(r.user, "anonymous")), Properties: serverSettings(r.settings)}
	session := sessionKey{spec.Key(), r.session}
	earlier, known := g.sessions.get(session)
	resumes := r.observed || r.method == reattachExecute || known && r.truncated
	server, found := g.deps.Servers.Find(session.server)
	replaced := func() bool { return resumes && known && server.ID != earlier.ID }
	if !found || replaced() { // this master may not have applied the start of the server yet
		if err := g.withLeader(ctx, g.barrier); err != nil {
			return server, err
		}
		server, found = g.deps.Servers.Find(session.server)
	}
	var err error
	switch {
	case !found && (r.method == releaseExecute || r.method == releaseSession):
		return server, errNothingToRelease
	case replaced():
		return server, sessionLost(g.deps.Servers.Ended(ctx, earlier))
	case !found && resumes:
		if end := g.deps.Servers.LastEnd(session.server); end != nil {
			return server, sessionLost(end)
		}
		return server, sessionLost(nil)
	case !found && (r.probe || r.cleanup):
		return server, failure(codes.FailedPrecondition, "no Spark Connect server is running")
	case !found && r.truncated && r.method == configure:
		return server, failure(codes.InvalidArgument, "settings too large: those that start a Spark Connect server "+
			"may have %d KiB", maxPrefix>>10)
	case !found:
		server, err = g.start(ctx, spec)
	case !server.Ready:
		server, err = g.deps.Servers.Await(ctx, server)
	}
	if err != nil {
		return server, startFailure(err)
	}
	if err := g.checkVersion(r, server); err != nil {
		return server, err
	}
	g.sessions.put(session, server)
	return server, nil
}

// start starts a server and waits until it is ready.
func (g *Gateway) start(ctx context.Context, spec services.Spec) (server services.Server, err error) {
	if err := checkInstalled(g.deps.State(), spec); err != nil {
		return server, err
	}
	err = g.withLeader(ctx, func(ctx context.Context) (err error) {
		server, err = g.deps.Servers.Ensure(ctx, spec)
		return err
	})
	return server, err
}

// startFailure returns the error for a client whose server has not become ready.
func startFailure(err error) error {
	if _, ours := errors.AsType[*callError](err); ours || errors.Is(err, context.Canceled) {
		return err
	}
	code := codes.FailedPrecondition
	if _, unplaced := errors.AsType[*services.UnplacedError](err); unplaced {
		code = codes.ResourceExhausted
	}
	return failure(code, "%v", err)
}

// versionSetting pins the Spark version of a server. Clients of any version may use such a server.
const versionSetting = "spark.executorEnv." + releases.HomeWish

// checkVersion rejects a client that is newer than its server. Some of its calls would work, and others
// would fail with errors that do not mention versions.
func (g *Gateway) checkVersion(r request, server services.Server) error {
	if !newer(r.version, server.Version) || methods[r.method].continues ||
		g.deps.Servers.Properties(server)[versionSetting] != "" {
		return nil
	}
	return failure(codes.FailedPrecondition, "Spark version mismatch: the client has %s, but server %s runs %s; %s, "+
		"or %s", r.version, server.ID, server.Version, installClient(server.Version), otherServer(server))
}

// lastWithoutServer is later than all versions whose Connect server cannot be started.
const lastWithoutServer = "3.99"

// checkInstalled rejects a client that is newer than the Spark of all workers, before a server is started.
func checkInstalled(s *fsm.State, spec services.Spec) error {
	newest := ""
	for w := range s.Workers() {
		if w.State != fsm.WorkerAlive {
			continue
		}
		for _, label := range w.Builds {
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
