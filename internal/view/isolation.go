package view

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// IsolationWarning names the workers that cannot run managed users under separate Unix accounts, and why.
// It returns "" if all can.
func IsolationWarning(s *fsm.State) string {
	const listed = 3
	var problems []string
	count := 0
	mixesUsers := false
	for w := range s.Workers() {
		if w.IsolatesUsers || w.State == fsm.WorkerDead {
			continue
		}
		mixesUsers = mixesUsers || w.SharedAccount == ""
		if count++; count <= listed {
			problems = append(problems, w.ID+": "+isolationProblem(w))
		}
	}
	if count == 0 {
		return ""
	}
	subject := fmt.Sprintf("%d workers", count)
	if count == 1 {
		subject = "1 worker"
	} else if count > listed {
		problems = append(problems, fmt.Sprintf("and %d more", count-listed))
	}
	consequence := "so only one user can run work there: the first who does takes over its account, with the " +
		"files that the administrator has saved"
	if mixesUsers {
		consequence = "so users can read each other's files and secrets there"
	}
	return fmt.Sprintf("%s cannot isolate users by Unix account, %s (%s)", subject, consequence,
		strings.Join(problems, "; "))
}

func isolationProblem(w *fsm.Worker) string {
	switch {
	case w.Kind == fsm.WorkerJVM:
		return "it is a stock Spark worker: replace it with clusterd worker"
	case w.IsolationProblem == "":
		return "it registered before the upgrade was finished: upgrade and restart it"
	}
	return w.IsolationProblem
}

// hasUsers reports whether the cluster has a managed user.
func hasUsers(s *fsm.State) bool {
	for u := range s.Users() {
		if u.Removed == 0 {
			return true
		}
	}
	return false
}
