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
	// Managed is set for a user of clusterctl users or of OIDC. Below the operator role, such a user reads
	// only their own applications and those shared with them: see CheckRead.
	Managed bool

	hidden   bool // spark.ui.view.acls: the caller may not look at the cluster
	endsAll  bool // spark.modify.acls: the caller may end what belongs to others
	readsAll bool // spark.admin.acls: the caller may read what belongs to others
	// nameSince is when a name that was removed was added again. Earlier work means its earlier holder.
	nameSince int64
	// credential is set on a worker, for Remote.CheckRead.
	credential  string
	workersOnly bool // see Session.WorkersOnly
}

// nameSince returns Caller.nameSince for a name.
func nameSince(s *fsm.State, name string) int64 {
	if u, ok := s.User(name); ok && u.Readded {
		return u.Created
	}
	return 0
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
// to one of the owners; nil if they may.
func CheckEnd(ctx context.Context, owners ...string) error {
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

func (c *Caller) mayEnd(owners []string) bool {
	return c.mayEndAll() ||
		c.Role == fsm.RoleSubmitter && c.User != "" && slices.Contains(owners, c.User)
}

// OwnersOfDriver returns to whom a driver belongs: the account whose secret it has, and the user who
// has submitted it with a token.
func OwnersOfDriver(d *fsm.Driver) []string {
	owners := []string{d.Owner}
	if by := d.SubmittedBy; by != nil && by.Checked {
		owners = append(owners, by.User)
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

// CheckedUser returns the user who has made a request, as their credential has proved to this master or
// to the one that has passed it on. It is empty on a cluster without authentication.
func CheckedUser(ctx context.Context) string {
	if o := history.OriginOf(ctx); o != nil && o.Checked {
		return o.User
	}
	return ""
}
