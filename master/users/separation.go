package users

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/rpc/clusterpb"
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

// UpgradeRefusals returns the choices that an operator must make to keep the users of an earlier release apart, since
// each would take work or files from someone. at is in milliseconds since the epoch.
func UpgradeRefusals(s *fsm.State, secrets auth.Settings, at int64) (refusals []*clusterpb.UpgradeItem) {
	var submitters []string
	for k := range s.Tokens() {
		if k.Role == fsm.RoleSubmitter && k.Check(at) == nil && CheckSubmitter(s, secrets, k.User) != nil {
			submitters = append(submitters, k.User)
		}
	}
	slices.Sort(submitters)
	for _, user := range slices.Compact(submitters) {
		refusals = append(refusals, &clusterpb.UpgradeItem{
			Kind:    clusterpb.UpgradeItem_REFUSAL,
			Subject: "user " + user,
			Text: fmt.Sprintf("Submitter %s is not a managed user, and shares a Spark secret and a Unix account with "+
				"others. Revoke the user's tokens, or add the user; that prints the chown for any saved files.", user),
			Remedy: "clusterctl users add " + shell.Quote(user),
		})
	}
	if changes, _ := s.Conversion(); len(changes) > 0 { // any other cluster has had the rule already
		refusals = append(refusals, sharedAccountRefusals(s, secrets)...)
	}
	return refusals
}

// sharedAccountRefusals returns the workers that serve only one of several users.
func sharedAccountRefusals(s *fsm.State, secrets auth.Settings) (refusals []*clusterpb.UpgradeItem) {
	users := secrets.ListedUsers()
	for u := range s.Users() {
		if u.CanSubmit() {
			users++
		}
	}
	if hasUnownedWork(s) {
		users++
	}
	if users < 2 {
		return nil
	}
	for w := range s.Workers() {
		if !w.CannotSeparateUsers() || w.State == fsm.WorkerDead {
			continue
		}
		refusals = append(refusals, &clusterpb.UpgradeItem{
			Kind:    clusterpb.UpgradeItem_REFUSAL,
			Subject: "worker " + w.ID,
			Text: fmt.Sprintf("Worker %s cannot isolate users, and serves only one of the %d users: %s. Correct the "+
				"cause, or let the users share its account: set spark.firesteel.worker.isolateUsers=false in its "+
				"spark-defaults.conf, and reload it.", w.ID, users, w.IsolationProblem),
			Remedy: "clusterctl worker reload " + shell.Quote(w.ID),
		})
	}
	return refusals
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
