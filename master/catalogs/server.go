package catalogs

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/canary"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/secrets"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server implements clusterpb.CatalogsServer.
type Server struct {
	clusterpb.UnimplementedCatalogsServer
	*Selector
	Master *config.Master
	Keys   *authority.Credentials // nil on a cluster without authentication
	// Status returns the gRPC status of an error of ReadBarrier or Propose.
	Status func(error) error
	// Submit queues a driver for the caller of the context.
	Submit func(ctx context.Context, r *driverspec.Request, key string) (id string, err error)
	WebURL func() string // of this master
}

// decisionTime bounds how long PutCatalog decides the defaults of members. The rest follow at their first use.
const decisionTime = 4 * time.Second

// read returns the newest state, and the caller's name if it is authenticated.
func (s *Server) read(ctx context.Context) (state *fsm.State, user string, administrator bool, err error) {
	if err := s.ReadBarrier(ctx); err != nil {
		return nil, "", false, s.Status(err)
	}
	if by := access.CallerOf(ctx); by != nil && by.Authenticated() {
		user, administrator = by.User, by.Role == fsm.RoleAdministrator
	}
	return s.State(), user, administrator, nil
}

// ListCatalogs implements clusterpb.CatalogsServer.
func (s *Server) ListCatalogs(ctx context.Context, _ *clusterpb.ListCatalogsRequest) (
	*clusterpb.ListCatalogsReply, error) {
	state, user, administrator, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	reply := &clusterpb.ListCatalogsReply{}
	reply.OwnDefault, reply.DefaultNote = view.Lookup(state).WithMaster(s.Master).DefaultCatalog(user)
	for c := range state.Catalogs() {
		if administrator || teamcatalog.IsMember(state, user, c) {
			reply.Catalogs = append(reply.Catalogs, &clusterpb.TeamCatalog{Name: c.Name, Group: c.Group,
				GroupDefault: c.Default, Properties: c.Properties, Secrets: c.Secrets, UpdatedMs: c.Updated,
				UpdatedBy: c.UpdatedBy})
		}
	}
	return reply, nil
}

// PutCatalog implements clusterpb.CatalogsServer.
func (s *Server) PutCatalog(ctx context.Context, r *clusterpb.PutCatalogRequest) (*clusterpb.PutCatalogReply, error) {
	given := r.GetCatalog()
	if err := teamcatalog.Check(given); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	state, user, _, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	put := &fsm.PutCatalog{Replaces: given.GetUpdatedMs(), Catalog: fsm.Catalog{Name: given.GetName(),
		Group: given.GetGroup(), Default: given.GetGroupDefault(), Properties: given.GetProperties(),
		Secrets: given.GetSecrets(), Updated: time.Now().UnixMilli(), UpdatedBy: user}}
	if err := checkPut(state, put, r); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(r.GetSecretValues())) {
		id := fsm.SecretID{Group: given.GetGroup(), Name: name}
		secret, err := secrets.Seal(state, s.Keys, id, r.GetSecretValues()[name], user)
		if err != nil {
			return nil, err
		}
		put.Secrets = append(put.Secrets, secret)
	}
	if err := state.CheckCatalog(put); err != nil {
		return nil, s.status(err, given.GetName())
	}
	reply := &clusterpb.PutCatalogReply{}
	if r.GetDryRun() {
		rpc.SetFormerFlags(reply)
		return reply, nil
	}
	replay.Expect(ctx, reply)
	if err := s.Propose(ctx, put, nil); err != nil {
		return nil, s.status(err, given.GetName())
	}
	ctx, cancel := context.WithTimeout(ctx, decisionTime)
	defer cancel()
	if !put.Catalog.Default || s.ReadBarrier(ctx) != nil {
		return reply, nil
	}
	for _, member := range membersOf(state, &put.Catalog) {
		if name, err := s.decideDefault(ctx, member); err != nil || name != put.Catalog.Name {
			reply.OtherDefaultUsers = append(reply.OtherDefaultUsers, member)
		}
	}
	return reply, nil
}

// checkPut returns the gRPC status of a catalog that does not fit the state, or nil.
func checkPut(s *fsm.State, put *fsm.PutCatalog, r *clusterpb.PutCatalogRequest) error {
	c := &put.Catalog
	_, exists := s.Catalog(c.Name)
	switch {
	case exists && put.Replaces == 0:
		return status.Errorf(codes.AlreadyExists, "team catalog %s already exists: change it with clusterctl catalog "+
			"update", c.Name)
	case !exists && len(membersOf(s, c)) == 0:
		return status.Errorf(codes.FailedPrecondition, "group not found: no managed user with the submitter role is "+
			"a member of %.200q; add one with clusterctl users update NAME --add-group %.200[1]q", c.Group)
	}
	for _, variable := range slices.Sorted(maps.Keys(c.Secrets)) {
		name := c.Secrets[variable] // the error omits it, because users put a value there by mistake
		_, stored := s.Secret(fsm.SecretID{Group: c.Group, Name: name})
		_, given := r.GetSecretValues()[name]
		planned := r.GetDryRun() && slices.Contains(r.GetPlannedSecrets(), name)
		if !stored && !given && !planned {
			return status.Errorf(codes.FailedPrecondition, "secret not found: group %s has none of the name that is "+
				"given for %s; see clusterctl secrets list, or export the variable and pass --secret %[2]s", c.Group,
				variable)
		}
	}
	return nil
}

// membersOf returns the members of a catalog's group who can submit.
func membersOf(s *fsm.State, c *fsm.Catalog) (names []string) {
	for u := range s.Users() {
		if u.Role >= fsm.RoleSubmitter && teamcatalog.IsMember(s, u.Name, c) {
			names = append(names, u.Name)
		}
	}
	return names
}

// RemoveCatalog implements clusterpb.CatalogsServer.
func (s *Server) RemoveCatalog(ctx context.Context, r *clusterpb.RemoveCatalogRequest) (
	*clusterpb.RemoveCatalogReply, error) {
	state, _, _, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	if _, found := state.Catalog(r.GetName()); !found {
		return nil, notFound(r.GetName())
	}
	replay.Expect(ctx, &clusterpb.RemoveCatalogReply{})
	if err := s.Propose(ctx, &fsm.RemoveCatalog{Name: r.GetName()}, nil); err != nil {
		return nil, s.status(err, r.GetName())
	}
	return &clusterpb.RemoveCatalogReply{}, nil
}

// UseCatalog implements clusterpb.CatalogsServer.
func (s *Server) UseCatalog(ctx context.Context, r *clusterpb.UseCatalogRequest) (*clusterpb.UseCatalogReply, error) {
	state, user, _, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	set := &fsm.SetDefaultCatalog{User: user, Catalog: fsm.DefaultCatalog{Name: r.GetName(), Chosen: true}}
	if c, found := state.Catalog(r.GetName()); r.GetName() != "" && (!found || !teamcatalog.IsMember(state, user, c)) {
		return nil, notFound(r.GetName())
	}
	if _, managed := state.User(user); !managed {
		return nil, status.Error(codes.FailedPrecondition, "a default catalog requires a managed user: log in as one "+
			"that was added with clusterctl users add, or through SSO")
	}
	if err := s.Propose(ctx, set, nil); err != nil {
		return nil, s.status(err, r.GetName())
	}
	return &clusterpb.UseCatalogReply{}, nil
}

// CheckCatalog implements clusterpb.CatalogsServer. The caller chooses neither the program nor its settings.
func (s *Server) CheckCatalog(ctx context.Context, r *clusterpb.CheckCatalogRequest) (
	*clusterpb.CheckCatalogReply, error) {
	state, user, administrator, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	c, found := state.Catalog(r.GetName())
	if !found || !administrator && !teamcatalog.IsMember(state, user, c) {
		return nil, notFound(r.GetName())
	}
	if !teamcatalog.IsMember(state, user, c) {
		members := membersOf(state, c)
		if len(members) == 0 {
			return nil, status.Errorf(codes.FailedPrecondition, "group %s has no member who can submit", c.Group)
		}
		user = members[0]
		ctx = access.WithCaller(ctx, &access.Caller{User: user, Role: fsm.RoleSubmitter, Managed: true})
		ctx = history.WithOrigin(ctx, &history.Origin{User: user, Checked: true, Via: history.ViaClusterctl})
	}
	request := canary.Request(s.WebURL(), r.GetSparkVersion())
	request.Args, request.Properties[storage.CatalogProperty] = []string{"catalog"}, c.Name
	request.Args = append(request.Args, strconv.Itoa(len(membersOf(state, c))))
	id, err := s.Submit(ctx, driverspec.FromProto(request), "")
	if errors.Is(err, driverspec.ErrUnavailable) {
		return nil, status.Error(codes.Unavailable, err.Error())
	} else if err != nil {
		return nil, status.Error(codes.FailedPrecondition, driverspec.Explain(err))
	}
	return &clusterpb.CheckCatalogReply{DriverId: id, User: user}, nil
}

func notFound(name string) error {
	return status.Errorf(codes.NotFound, "team catalog not found: %.70s (see clusterctl catalog list)", name)
}

// status returns the gRPC status of an error of Propose.
func (s *Server) status(err error, name string) error {
	if refusal, ok := errors.AsType[*fsm.Refusal](err); ok {
		switch refusal.Message {
		case fsm.CatalogNotFound:
			return notFound(name)
		case fsm.CatalogChanged:
			return status.Errorf(codes.FailedPrecondition, "team catalog %s %s: try again", name, view.ChangedMeanwhile)
		case fsm.SecretLimit:
			return secrets.ErrLimit
		case fsm.CatalogInvalid, fsm.CatalogLimit:
			return status.Errorf(codes.InvalidArgument, "catalog limit exceeded: a cluster can have %d catalogs, each "+
				"with %d KiB of settings", fsm.MaxCatalogs, fsm.MaxCatalogSize>>10)
		}
	}
	return s.Status(err)
}
