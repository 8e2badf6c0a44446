package access

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func ownersOfSchedule(sc *fsm.Schedule) Users {
	return Users{Names: []string{sc.Key.Owner}, submitted: sc.Created, owner: sc.Key.Owner, generation: sc.Generation}
}

// ReadersOfSchedule returns the owner of a schedule and the users and groups that its drivers are shared with.
func ReadersOfSchedule(sc *fsm.Schedule) Users {
	readers := ownersOfSchedule(sc)
	readers.Names, readers.Groups = append(readers.Names, sc.Admission.ViewUsers...), sc.Admission.ViewGroups
	return readers
}

// CheckControlSchedule returns why the caller of a context may not pause, run, export or remove a schedule.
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
