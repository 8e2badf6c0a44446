package users

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/spark/auth"
)

// CheckSubmitter returns an error if a token with the role submitter would give a user the cluster's own Spark secret
// and the workers' default account. With those, the user could kill any application, and read the files of others.
// A cluster with a stock Spark Worker is exempt, since it can have no managed users.
func CheckSubmitter(s *fsm.State, secrets auth.Settings, user string) error {
	_, managed := s.User(user)
	if managed || !secrets.SharesSecret(user) || stockWorker(s) != nil {
		return nil
	}
	return fmt.Errorf("submitter %s is not a managed user, and would share a Spark secret and a Unix account with "+
		"others: run clusterctl users add %s", user, shell.Quote(user))
}

// CheckUpgrade returns the choices that an operator must make before users are kept apart, since each would take work
// or files from someone. at is in milliseconds since the epoch.
func CheckUpgrade(s *fsm.State, secrets auth.Settings, at int64) error {
	var submitters []string
	for k := range s.Tokens() {
		if k.Role == fsm.RoleSubmitter && k.Check(at) == nil {
			submitters = append(submitters, k.User)
		}
	}
	slices.Sort(submitters)
	problems := []error{checkSharedAccounts(s, secrets)}
	for _, user := range slices.Compact(submitters) {
		if err := CheckSubmitter(s, secrets, user); err != nil {
			problems = append(problems, fmt.Errorf("%w, or revoke the user's tokens", err))
		}
	}
	return errors.Join(problems...)
}

// checkSharedAccounts returns an error if workers would serve only one of several users.
func checkSharedAccounts(s *fsm.State, secrets auth.Settings) error {
	const listed = 3
	users := secrets.ListedUsers()
	for u := range s.Users() {
		if u.CanSubmit() {
			users++
		}
	}
	if hasUnownedWork(s) {
		users++
	}
	var workers []string
	for w := range s.Workers() {
		if w.CannotSeparateUsers() && len(workers) < listed {
			workers = append(workers, w.ID+": "+w.IsolationProblem)
		}
	}
	if users < 2 || len(workers) == 0 {
		return nil
	}
	return fmt.Errorf("workers that cannot isolate users would serve only one of the %d users (%s): correct the "+
		"cause, or let the users share their account with "+
		"spark.firesteel.worker.isolateUsers=false", users, strings.Join(workers, "; "))
}

// hasUnownedWork reports whether someone who is not a managed user, such as the first administrator, has live work or
// a schedule.
func hasUnownedWork(s *fsm.State) bool {
	for d := range s.Drivers() {
		if d.Owner == "" && !d.Admission.Uncharged {
			return true
		}
	}
	for a := range s.Apps() {
		if a.Owner == "" && !a.Admission.Uncharged {
			return true
		}
	}
	for schedule := range s.Schedules() {
		if _, known := s.UserRecord(schedule.Key.Owner); !known {
			return true
		}
	}
	return false
}
