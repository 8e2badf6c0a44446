package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func ownersOfSchedule(sc *fsm.Schedule) Users {
	return Users{Names: []string{sc.Key.Owner}, submitted: sc.Created, owner: sc.Key.Owner, generation: sc.Generation}
}

// ReadersOfSchedule returns the owner and the group of a schedule, and those that its drivers are shared with.
func ReadersOfSchedule(sc *fsm.Schedule) Users {
	readers := ownersOfSchedule(sc)
	readers.Names, readers.Groups = append(readers.Names, sc.Admission.ViewUsers...), sc.Admission.ViewGroups
	if sc.Spec.Group != "" {
		readers.Groups = append(slices.Clip(readers.Groups), sc.Spec.Group)
	}
	return readers
}

// CheckOperateSchedule returns why the caller of a context may not run, pause or resume a schedule.
func CheckOperateSchedule(ctx context.Context, sc *fsm.Schedule) error {
	if sc.Spec.Group != "" && IsReader(ctx, Users{Groups: []string{sc.Spec.Group}}) {
		return nil
	}
	return CheckControlSchedule(ctx, sc)
}

// CheckControlSchedule returns why the caller of a context may not export or remove a schedule.
func CheckControlSchedule(ctx context.Context, sc *fsm.Schedule) error {
	if err := checkEnd(ctx, ownersOfSchedule(sc)); err != nil {
		return err
	}
	return CheckRead(ctx, ownersOfSchedule(sc)) // spark.modify.acls alone allows no more than to kill
}

// OwnerOfSchedule returns the owner of a schedule with their current role and groups, or why they cannot submit.
// An owner who is not a managed user has the rights of their newest valid token that can submit.
func OwnerOfSchedule(s *fsm.State, sc *fsm.Schedule, now time.Time) (*Caller, error) {
	name := sc.Key.Owner
	if name == "" {
		return nil, errors.New("permission denied: the schedule was created without authentication and has no " +
			"owner; export it, apply the file as a user, and remove this schedule")
	}
	if u, managed := s.User(name); managed {
		if u.Role < fsm.RoleSubmitter {
			return nil, fmt.Errorf("permission denied: its owner %s now has the role %s", name, u.Role)
		}
		return &Caller{Role: u.Role, User: name, Groups: u.Groups(), Managed: true, holder: u}, nil
	}
	var newest *fsm.Token
	for k := range s.TokensOf(name) {
		role, _, _ := s.Grants(k)
		if k.Check(now.UnixMilli()) == nil && role >= fsm.RoleSubmitter &&
			(newest == nil || k.Created > newest.Created) {
			newest = k
		}
	}
	if newest == nil {
		return nil, fmt.Errorf("permission denied: its owner %s has no valid token that can submit", name)
	}
	return callerOfToken(s, newest)
}
