package access

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
)

// Caller is who makes a request.
type Caller struct {
	Role   fsm.Role
	User   string // a person's account; "master m1" or the like for a machine
	Groups []string
	// Unrestricted is set where the cluster has no authentication. The caller may do everything
	// then, and User is empty.
	Unrestricted bool
	// Managed is set for a user of clusterctl users or of OIDC.
	Managed bool
	// RootOn is the ID of a master if the caller is root on its host: see Guard.AsRoot.
	RootOn string

	hidden   bool // spark.ui.view.acls: the caller may not look at the cluster
	endsAll  bool // spark.modify.acls: the caller may end what belongs to others
	readsAll bool // spark.admin.acls: the caller may read what belongs to others
	// holder is the record under the caller's name, or nil. It is that of a removed user if the caller's
	// token was issued after the removal.
	holder  *fsm.User
	token   *fsm.Token // nil if the caller has shown none
	session *Session   // nil if the caller has shown neither a session nor a pass
	// credential is set on a worker, for Remote.CheckRead.
	credential  string
	workersOnly bool // see Session.WorkersOnly
}

// isNamedIn reports whether work lists the caller's name and means the caller by it, not a removed user.
func (c *Caller) isNamedIn(u Users) bool {
	switch {
	case !slices.Contains(u.Names, c.User):
		return false
	case c.holder == nil || u.submitted == 0:
		return true
	case c.holder.Removed > 0:
		return u.submitted > c.holder.Removed
	case u.owner == c.User:
		return c.holder.Owns(u.generation, u.submitted)
	}
	return c.holder.Owns(0, u.submitted)
}

// unrestricted returns the caller on a cluster without authentication.
func unrestricted() *Caller { return &Caller{Role: fsm.RoleAdministrator, Unrestricted: true} }

// String returns the caller for messages, such as "ana (viewer)".
func (c *Caller) String() string {
	switch {
	case c.Unrestricted:
		return "everybody"
	case c.Role == fsm.RoleNone:
		return "not authenticated"
	case c.Role.Machine():
		return c.User
	}
	return fmt.Sprintf("%s (%s)", c.User, c.Role)
}

type callerKey struct{}

// WithCaller returns the context of a request that c makes.
func WithCaller(ctx context.Context, c *Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns who makes the request of a context; nil for what a master does by itself.
func CallerOf(ctx context.Context) *Caller {
	c, _ := ctx.Value(callerKey{}).(*Caller)
	return c
}

// ErrNotYours is returned by CheckEnd.
var ErrNotYours = errors.New("permission denied: only the owner or an operator can do this")

// CheckEnd returns why the caller of a context may not end an application or a driver that belongs
// to one of the owners; nil if they may. It compares names only, which is enough for live work: a name
// gets no new holder while it has any. For work that may have completed, use CheckEndDriver.
func CheckEnd(ctx context.Context, owners ...string) error {
	return checkEnd(ctx, Users{Names: owners})
}

// CheckEndDriver is CheckEnd for a live or completed driver. It denies the new holder of a
// removed user's name.
func CheckEndDriver(ctx context.Context, d *fsm.Driver) error {
	return checkEnd(ctx, Users{Names: OwnersOfDriver(d), submitted: d.Submitted, owner: d.Owner,
		generation: d.SecretGeneration})
}

func checkEnd(ctx context.Context, owners Users) error {
	c := CallerOf(ctx)
	if c == nil || c.mayEnd(owners) {
		return nil
	}
	return fmt.Errorf("%w (you are %s)", ErrNotYours, c)
}

// EndsAll reports whether the caller of a context may end everything.
func EndsAll(ctx context.Context) bool {
	c := CallerOf(ctx)
	return c == nil || c.mayEndAll()
}

func (c *Caller) mayEndAll() bool {
	return c.Unrestricted || c.endsAll || c.Operates() || c.Role == fsm.RoleMaster
}

// Authenticated reports whether the caller is a person who has shown a token or a session.
func (c *Caller) Authenticated() bool { return c.Role.Person() && !c.Unrestricted }

// Operates reports whether the caller is an operator or an administrator.
func (c *Caller) Operates() bool { return c.Role.Person() && c.Role >= fsm.RoleOperator }

func (c *Caller) mayEnd(owners Users) bool {
	return c.mayEndAll() ||
		c.Role == fsm.RoleSubmitter && c.User != "" && c.isNamedIn(owners)
}

// OwnersOfDriver returns to whom a driver belongs: the account whose secret it has, and the user who
// has submitted it with a token.
func OwnersOfDriver(d *fsm.Driver) []string {
	owners := []string{d.Owner}
	if by := d.SubmittedBy; by != nil && by.Checked {
		submitter := by.User
		if whole := (history.Origin{User: d.Admission.Principal}); whole.Bounded().User == submitter {
			submitter = whole.User
		}
		owners = append(owners, submitter)
	}
	return owners
}

// OwnersOfApp returns to whom an application belongs. One that a driver in cluster mode has started
// belongs to that driver's owners, too.
func OwnersOfApp(s *fsm.State, a *fsm.App) []string {
	owners := []string{a.Owner}
	if d, ok := s.DriverOf(a); ok {
		owners = append(owners, OwnersOfDriver(d)...)
	}
	return owners
}

// UniqueName returns a name that distinguishes a user from removed users of the same name, for keys of what
// outlives a user. It is the name itself for the first holder.
func UniqueName(s *fsm.State, name string) string {
	switch u, known := s.UserRecord(name); {
	case known && u.Removed > 0: // an administrator has issued a token after the removal
		return fmt.Sprintf("%s\x00after %d", name, u.Number)
	case known && u.Readded:
		return fmt.Sprintf("%s\x00%d", name, u.Number)
	}
	return name
}

// CheckedUser returns the user who has made a request, as their credential has proved to this master or
// to the one that has passed it on. It is empty on a cluster without authentication.
func CheckedUser(ctx context.Context) string {
	if o := history.OriginOf(ctx); o != nil && o.Checked {
		return o.User
	}
	return ""
}

// RequestOrigin returns an origin with bounded texts for the context of a request. An authenticated
// user's name stays whole, because it decides ownership; only its copy in the log is shortened.
func RequestOrigin(o history.Origin) *history.Origin {
	bounded := o.Bounded()
	if o.Checked {
		bounded.User = o.User
	}
	return bounded
}
