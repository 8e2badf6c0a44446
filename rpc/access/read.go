package access

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// ErrPrivate is returned by CheckRead and CheckSee.
var ErrPrivate = errors.New("permission denied: only the owner, users it is shared with and operators can read it")

// ReadersOfDriver returns the owners of a driver and the users and groups that it is shared with.
func ReadersOfDriver(d *fsm.Driver) Users {
	return Users{Names: append(OwnersOfDriver(d), d.Admission.ViewUsers...), Groups: d.Admission.ViewGroups,
		submitted: d.Submitted, owner: d.Owner, generation: d.SecretGeneration}
}

// ReadersOfApp returns the owners of an application and the users and groups that it is shared with,
// including those of its cluster-mode driver.
func ReadersOfApp(s *fsm.State, a *fsm.App) Users {
	readers := Users{Names: append([]string{a.Owner}, a.Admission.ViewUsers...), Groups: a.Admission.ViewGroups,
		submitted: a.Submitted, owner: a.Owner, generation: a.SecretGeneration}
	if a.DriverID == "" {
		return readers
	}
	if d, ok := driverByID(s, a.DriverID); ok {
		of := ReadersOfDriver(d)
		readers.Names, readers.Groups = append(readers.Names, of.Names...), slices.Concat(readers.Groups, of.Groups)
	}
	return readers
}

func driverByID(s *fsm.State, id string) (*fsm.Driver, bool) {
	if d, ok := s.Driver(id); ok {
		return d, true
	}
	return s.CompletedDriver(id)
}

// ReadsAll reports whether the caller of a context may read the logs, environment and Spark UI of every
// application, and the logs of the daemons, which mention all applications.
func ReadsAll(ctx context.Context) bool {
	c := CallerOf(ctx)
	return c == nil || !c.restricted()
}

// restricted reports whether the caller may read only what they own or what is shared with them.
func (c *Caller) restricted() bool {
	readsAll := c.Unrestricted || c.Role.Machine() || c.Operates() || c.readsAll
	return c.hidden || !readsAll
}

// IsReader reports whether the caller of a context is an authenticated user among the readers.
func IsReader(ctx context.Context, readers Users) bool {
	c := CallerOf(ctx)
	return c != nil && c.Authenticated() && c.User != "" && readers.has(c)
}

// CheckRead returns an error that wraps ErrPrivate unless the caller of a context may read the private
// data of an application or a driver: logs, command line, environment, settings, output and Spark UI.
// It does not check the role, which the Guard has done.
func CheckRead(ctx context.Context, readers Users) error {
	if ReadsAll(ctx) || IsReader(ctx, readers) {
		return nil
	}
	return fmt.Errorf("%w (you are %s)", ErrPrivate, CallerOf(ctx))
}

// CheckSee returns an error that wraps ErrPrivate unless the caller of a context may see an application
// or a driver at all: its name, user, state and resources. Everybody who may view the cluster sees all
// of them. Users whom spark.ui.view.acls excludes see those that they may read.
func CheckSee(ctx context.Context, readers Users) error {
	if c := CallerOf(ctx); c == nil || !c.hidden {
		return nil
	}
	return CheckRead(ctx, readers)
}

// SeesApp reports whether CheckSee admits the caller of a context to an application.
func SeesApp(ctx context.Context, s *fsm.State, a *fsm.App) bool {
	return MayView(ctx) || CheckSee(ctx, ReadersOfApp(s, a)) == nil
}

// SeesDriver reports whether CheckSee admits the caller of a context to a driver.
func SeesDriver(ctx context.Context, d *fsm.Driver) bool {
	return MayView(ctx) || CheckSee(ctx, ReadersOfDriver(d)) == nil
}
