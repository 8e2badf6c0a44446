package sparkrpc

import (
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/users"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

// checkCurrent refuses a secret that may not start new work: it was rotated, or its user was removed or
// may only view.
func (e *Endpoint) checkCurrent(by auth.Secret) error {
	u, known := e.deps.State().UserRecord(by.User)
	if !known && by.Generation == 0 || known && u.MaySubmit(by.Generation) {
		return nil
	}
	return users.Refuse(fsm.UserSecretRevoked, by.User)
}

// controls reports whether a secret may change an application or a driver. One that is no longer current
// controls only the work that runs with it.
func (e *Endpoint) controls(by auth.Secret, owner string, generation int) bool {
	return by.User == owner && (by.Generation == generation || e.checkCurrent(by) == nil)
}

// hideUserSecret removes a managed user's secret from the description of an application, which is stored.
// Spark leaves it out, unless the user has also put it into an option or a variable for executors.
func hideUserSecret(msg *messages.RegisterApplication, by auth.Secret) {
	if by.Generation > 0 {
		javaser.ReplaceStrings(msg.App.Tree, func(text string) string {
			return strings.ReplaceAll(text, by.Value, auth.SecretElsewhere)
		})
	}
}

// hasUsers reports whether some users have secrets of their own.
func (e *Endpoint) hasUsers() bool {
	for u := range e.deps.State().Users() {
		if len(u.Secrets) > 0 && e.deps.Settings.Auth.Enabled() {
			return true
		}
	}
	return e.deps.Settings.Auth.HasUsers()
}
