// Package catalogs stores team catalogs, decides the default catalogs of users, and resolves the secrets of
// catalogs for the launch of a driver. Package jobconf decides which catalog a submission gets.
//
// A catalog consists of Spark settings, which clusterctl catalog create derives from its flags. The
// state therefore needs no knowledge of table formats or stores.
//
// The admission of a driver records only the name of its catalog. The leader sends the current
// settings with each launch, and their secrets as environment variables.
//
// A user's default catalog is decided once and then stored, because only a worker can tell whether
// the user has private tables, and that result may change later.
package catalogs

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Selector checks the team catalog of a submission, and decides the defaults of users.
type Selector struct {
	fsm.Replica
	// ListStorage has a worker list a directory with the account of the context's user.
	ListStorage func(context.Context, *clusterpb.StorageRequest) (*clusterpb.StorageReply, error)
}

// Select returns the stored catalog that Spark properties select, or else the user's default; "" for none. A name that
// the state lacks is left to the driver, which looks for a directory. A rejection is an *fsm.Refusal.
func (sel *Selector) Select(ctx context.Context, user string, properties map[string]string) (string, error) {
	if name, selects := properties[storage.CatalogProperty]; selects {
		return sel.lookUp(ctx, user, strings.TrimSpace(name))
	}
	return sel.decideDefault(ctx, user)
}

// lookUp returns the name of a catalog if it is stored, and otherwise "".
func (sel *Selector) lookUp(ctx context.Context, user, name string) (string, error) {
	if name == "" {
		return "", nil
	}
	if c, found := sel.State().Catalog(name); !found || !teamcatalog.IsMember(sel.State(), user, c) {
		if err := sel.ReadBarrier(ctx); err != nil { // the catalog or the membership may be new
			return "", fmt.Errorf("look up team catalog %s: %w", name, err)
		}
	}
	s := sel.State()
	c, found := s.Catalog(name)
	switch {
	case !found:
		return "", nil
	case !teamcatalog.IsMember(s, user, c):
		return "", reject("permission denied for team catalog %s: only members of its group can use it. Ask an "+
			"administrator to add you", name)
	}
	return name, nil
}

func reject(format string, args ...any) error {
	return &fsm.Refusal{Code: fsm.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}

// successorOf returns the default of the group whose default a user's catalog was, or "". Another group's default
// would show the user's next tables to another team.
func successorOf(s *fsm.State, user, name string) string {
	earlier, found := s.Catalog(name)
	for c := range s.Catalogs() {
		if found && c.Default && c.Group == earlier.Group && teamcatalog.IsMember(s, user, c) {
			return c.Name
		}
	}
	return ""
}

// Withheld returns the group default that a user does not get because of private tables, until the user chooses.
func Withheld(s *fsm.State, user string) string {
	if u, managed := s.User(user); managed && u.DefaultCatalog != nil && *u.DefaultCatalog == (fsm.DefaultCatalog{}) {
		return teamcatalog.OfferedTo(s, user)
	}
	return ""
}

// decideDefault returns the default catalog of a user, and decides it if necessary.
func (sel *Selector) decideDefault(ctx context.Context, user string) (string, error) {
	if name, decided := teamcatalog.DefaultOf(sel.State(), user); decided {
		return name, nil
	}
	ctx = history.WithOrigin(replay.Without(ctx), &history.Origin{User: user, Checked: true, Via: history.ViaGRPC})
	var private bool
	var err error
	if u, managed := sel.State().User(user); managed && u.DefaultCatalog == nil {
		private, err = sel.hasPrivateCatalog(ctx, user)
	}
	if err := sel.ReadBarrier(ctx); err != nil {
		return "", fmt.Errorf("look up the default catalog: %w", err)
	}
	s := sel.State()
	if name, decided := teamcatalog.DefaultOf(s, user); decided { // the user or another master was faster
		return name, nil
	}
	name := teamcatalog.OfferedTo(s, user)
	choose := "Choose with clusterctl catalog use " + cmp.Or(name, "NAME") +
		", or with clusterctl catalog use --private"
	switch u, _ := s.User(user); {
	case u.DefaultCatalog != nil:
		if name = successorOf(s, user, u.DefaultCatalog.Name); name == "" {
			return "", reject("default catalog not decided: %s is no longer your default, because %s. %s",
				u.DefaultCatalog.Name, causeOfLoss(s, user, u.DefaultCatalog.Name), choose)
		}
	case err != nil: // not a rejection, since a worker may respond soon
		return "", fmt.Errorf("default catalog not decided: no worker has reported whether you have private tables "+
			"(%s). %s", status.Convert(err).Message(), choose)
	case private:
		name = ""
	}
	err = sel.Propose(history.WithOrigin(ctx, nil),
		&fsm.SetDefaultCatalog{User: user, Catalog: fsm.DefaultCatalog{Name: name}}, nil)
	if err != nil {
		return "", fmt.Errorf("store the default catalog: %w", err)
	}
	return name, nil
}

// causeOfLoss returns why a catalog is no longer a user's default.
func causeOfLoss(s *fsm.State, user, name string) string {
	c, found := s.Catalog(name)
	switch {
	case !found:
		return "it was removed"
	case !teamcatalog.IsMember(s, user, c):
		return "you are not a member of its group " + c.Group
	}
	return "its group no longer has it as the default"
}

// hasPrivateCatalog reports whether a Connect server of a user has created a catalog that a new server would find.
func (sel *Selector) hasPrivateCatalog(ctx context.Context, user string) (bool, error) {
	list := func(dir string) (entries []*clusterpb.StorageEntry, found bool, err error) {
		reply, err := sel.ListStorage(ctx, &clusterpb.StorageRequest{Path: dir})
		// Released workers and masters report that by the text alone, which follows the worker's ID.
		isNotShared := status.Code(err) == codes.FailedPrecondition &&
			strings.Contains(err.Error(), ": "+storage.NotShared+":")
		if status.Code(err) == codes.NotFound || isNotShared {
			return nil, false, nil
		}
		return reply.GetListing().GetEntries(), err == nil, err
	}
	servers, _, err := list(storage.UserDir(access.UniqueName(sel.State(), user)))
	for _, server := range servers {
		if !server.GetDirectory() && !server.GetPartial() {
			continue
		}
		// A job in the notebook directory leaves an empty one.
		if files, _, err := list(path.Join(server.GetPath(), storage.Metastore)); len(files) > 0 || err != nil {
			return len(files) > 0, err
		}
	}
	return false, err
}
