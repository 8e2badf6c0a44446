package submission

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/spark/releases"
)

// ServerRequest is the submission of an on-demand server.
type ServerRequest struct {
	Key       fsm.ServerKey
	Role      fsm.ServerRole
	Owner     string // see OwnerFor
	Admission fsm.Admission
	Release   string // see ServerRelease
	Request   *driverspec.Request
}

// SubmitServer queues a server, unless one with its key is live.
func (s *Server) SubmitServer(ctx context.Context, q ServerRequest) (done fsm.DriverSubmittedResult, err error) {
	defer func() { s.deps.Submitted(done.Duplicate, err) }()
	d, err := q.Request.Describe(s.deps.MastersURL(), nil)
	if err != nil {
		return done, &fsm.Refusal{Code: fsm.CodeInvalid, Message: "invalid server settings: " + err.Error()}
	}
	d.Command.Environment = driverEnvironment(d.Command, func(string) bool { return false })
	preferClientVersion(d, q.Request.ClientVersion)
	cmd, err := s.driverCommand(submittedDriver{driver: d, label: q.Release, table: tableOfLabel(q.Release),
		owner: q.Owner})
	if err != nil {
		return done, err
	}
	if cmd.Driver.Uploads, err = s.pinUploads(ctx, d); err != nil {
		return done, unavailable(err)
	}
	cmd.Driver.Server = &fsm.Server{Key: q.Key, StoredRole: q.Role}
	cmd.Driver.User, cmd.Driver.Admission = q.Key.User, q.Admission
	if err := s.deps.Propose(ctx, cmd, &done); err != nil {
		return done, unavailable(err)
	}
	if !done.Duplicate {
		s.deps.Log.Info("server submitted", "driver", done.DriverID, "kind", q.Key.Kind, "user", q.Key.User,
			"name", q.Key.Name, "build", q.Release)
	}
	return done, nil
}

// Admit returns the admission of a driver or a server with these properties.
func (s *Server) Admit(ctx context.Context, by admission.Submitter, properties map[string]string) (
	fsm.Admission, error) {
	gate := admission.Gate{State: s.deps.State, ReadBarrier: s.deps.ReadBarrier, Auth: s.deps.Settings.Auth,
		WorkerTimeout: s.deps.Settings.WorkerTimeout}
	a, err := gate.Admit(ctx, by, admission.FromProperties(properties))
	return a, unavailable(err)
}

// Catalog returns the stored team catalog that properties select, or else the user's default; "" for none.
func (s *Server) Catalog(ctx context.Context, by admission.Submitter, properties map[string]string) (string, error) {
	if s.deps.SelectCatalog == nil {
		return "", nil
	}
	name, err := s.deps.SelectCatalog(ctx, by.User, properties)
	return name, unavailable(err)
}

// OwnerFor returns the account whose secret the drivers of an authenticated user get: their own if they
// have one, else "" for the cluster's.
func (s *Server) OwnerFor(user string) string {
	if _, managed := s.deps.State().User(user); user == "" || !managed && s.deps.Settings.Auth.SharesSecret(user) {
		return ""
	}
	return user
}

// ErrNoRelease means that no ALIVE worker has a Spark version that can run a server.
var ErrNoRelease = errors.New("no suitable Spark version")

// ServerRelease returns the label of the release for a server, among those of ALIVE workers from the version
// oldest on: the client's feature release, else the oldest newer one, else the newest.
func ServerRelease(s *fsm.State, clientVersion, oldest string) (label string, err error) {
	alive := slices.DeleteFunc(runningReleases(s), func(o release) bool {
		return releases.CompareVersions(o.version, oldest) < 0
	})
	if len(alive) == 0 {
		return "", fmt.Errorf("%w: no ALIVE worker has Spark %s or later; see clusterctl worker list",
			ErrNoRelease, oldest)
	}
	best := newestRelease(alive, "")
	if feature := featureOf(clientVersion); feature != "" {
		for _, o := range alive {
			if releases.CompareVersions(o.version, feature) >= 0 &&
				releases.CompareVersions(o.version, best.version) < 0 {
				best, _ = findRelease(alive, o.version, "")
			}
		}
	}
	return best.label, nil
}

// VersionOf returns the Spark version that runs a driver; "" if it is not known.
func VersionOf(s *fsm.State, d *fsm.Driver) string { return versionOf(s, d.Release) }

// PinnedRelease returns the label of the exact version that the properties of a server request for its
// executors; "" if they request none. oldest is as in ServerRelease.
func PinnedRelease(s *fsm.State, properties map[string]string, oldest string) (label string, err error) {
	wish := properties["spark.executorEnv."+releases.HomeWish]
	if wish == "" {
		return "", nil
	}
	if feature := featureOf(wish); feature == "" || releases.CompareVersions(feature, oldest) < 0 {
		return "", fmt.Errorf("%w: %s is %.40q, but Spark %s or later is required", ErrNoRelease, releases.HomeWish,
			wish, oldest)
	}
	label, _ = chooseRelease(s, client{wish: wish})
	return label, nil
}
