package fsm

import (
	"cmp"
	"slices"
	"strings"
)

// A worker that cannot switch accounts runs all work under one Unix account, so it may serve only one user.
// Processes of one UID can read each other's files wherever they meet, as on shared storage or on a node that has two
// Slurm jobs. The account, and not the worker, therefore belongs to its first user. Files outlast workers and users,
// so it never passes to another one.

// servesOneUser is the behaviour that enforces this.
const servesOneUser behaviour = "a shared Unix account serves one user"

const (
	// IsolationTurnedOff is the IsolationProblem of a worker whose operator lets users share an account.
	IsolationTurnedOff = keyIsolateUsers + " is false"
	keyIsolateUsers    = "spark.firesteel.worker.isolateUsers"
	// NoUser is the user of an account that serves nobody: its user was removed, or it may be one of several accounts
	// with different users. It is not a valid name.
	NoUser = "*"
	// DiagnosticName is the name of the test jobs of clusterctl doctor and pools check.
	DiagnosticName = "clusterctl-doctor"
	// anyUser is the owner in the shape of such a job. It is not a valid name.
	anyUser = "@any"
	// unknownAccount is the SharedAccount of a worker that has not reported one. It may be any other account.
	unknownAccount = "unknown"
)

// AccountClaim records the user to whom a Unix account belongs.
type AccountClaim struct {
	Account string `cbor:"1,keyasint"` // see Worker.SharedAccount
	User    string `cbor:"2,keyasint"`
}

// CannotSeparateUsers reports whether the worker has only one account for all users, although its operator has not
// chosen that.
func (w *Worker) CannotSeparateUsers() bool {
	return w.IsolationProblem != "" && !strings.HasPrefix(w.IsolationProblem, keyIsolateUsers)
}

// Serves reports whether the worker may get work or files of an owner.
func (w *Worker) Serves(owner string) bool {
	return w.AccountUser == "" || w.AccountUser == owner || owner == anyUser
}

// shapeOwner returns the Shape.Owner of work. An administrator's test job has no data, so it may run on every worker.
// Only work with the cluster's own secret can pass for one.
func shapeOwner(owner, name string) string {
	if owner == "" && name == DiagnosticName {
		return anyUser
	}
	return owner
}

// Accepts reports whether the worker has the labels of a shape, and serves its owner.
func (w *Worker) Accepts(s *Shape) bool { return w.HasLabels(s.Labels) && w.Serves(s.Owner) }

// AccountUser returns the user to whom a Worker.SharedAccount belongs; "" if it is still free.
func (s *State) AccountUser(account string) string {
	return accountUser(s.counters.AccountClaims, account)
}

func accountUser(claims []AccountClaim, account string) (user string) {
	if account == "" {
		return ""
	}
	for _, c := range claims {
		mayBeSame := c.Account == account || c.Account == unknownAccount || account == unknownAccount
		if !mayBeSame {
			continue
		}
		if user != "" && user != c.User {
			return NoUser
		}
		user = c.User
	}
	return user
}

// setAccount sets the account in a new record of a worker. reported may be empty.
func (t *txn) setAccount(w *Worker, reported string) {
	if !t.does(servesOneUser) {
		return
	}
	w.SharedAccount = clipTo(reported, maxID)
	if w.CannotSeparateUsers() {
		w.SharedAccount = cmp.Or(w.SharedAccount, unknownAccount)
	}
	w.AccountUser = accountUser(t.counters.AccountClaims, w.SharedAccount)
}

// resolveUnknownAccount follows the reload or restart of a worker that had not reported its account. It moves the
// claim on every account to that one, and ends it with the last such worker.
func (t *txn) resolveUnknownAccount(old, w *Worker) {
	if old.SharedAccount != unknownAccount || w.SharedAccount == unknownAccount {
		return
	}
	isUnknown := func(other *Worker) bool { return other.State != WorkerDead && other.SharedAccount == unknownAccount }
	hasOthers := slices.ContainsFunc(list(&t.workers, nil), isUnknown)
	var claims []AccountClaim
	for _, c := range t.counters.AccountClaims {
		moves := c.Account == unknownAccount && w.SharedAccount != ""
		if !moves || hasOthers {
			claims = append(claims, c)
		}
		moved := AccountClaim{Account: w.SharedAccount, User: c.User}
		if moves && !slices.Contains(t.counters.AccountClaims, moved) {
			claims = append(claims, moved)
		}
	}
	t.setAccountClaims(claims)
}

// claimAccount gives the free account of a worker to the owner of work with a name, which may be empty. Work without an
// owner has the cluster's own secret, which the worker's account can read anyway. An operator's test job has no files.
func (t *txn) claimAccount(workerID, owner, name string) {
	w, ok := t.worker(workerID)
	if !ok || w.SharedAccount == "" || w.AccountUser != "" || owner == "" {
		return
	}
	u, managed := t.users.Get([]byte(owner))
	if managed && name == DiagnosticName && u.Role >= RoleOperator {
		return
	}
	claim := AccountClaim{Account: w.SharedAccount, User: owner}
	if managed && u.Removed > 0 {
		claim.User = NoUser
	}
	t.setAccountClaims(append(slices.Clone(t.counters.AccountClaims), claim))
}

// retireAccounts keeps the accounts of a removed user from a later user of the same name.
func (t *txn) retireAccounts(user string) {
	claims := slices.Clone(t.counters.AccountClaims)
	for i := range claims {
		if claims[i].User == user {
			claims[i].User = NoUser
		}
	}
	t.setAccountClaims(claims)
}

func (t *txn) setAccountClaims(claims []AccountClaim) {
	t.counters.AccountClaims = claims
	for _, w := range list(&t.workers, nil) {
		if user := accountUser(claims, w.SharedAccount); user != w.AccountUser {
			w = copyWorker(w)
			w.AccountUser = user
			t.putWorker(w)
		}
	}
}

// CanSubmit reports whether a user may run work.
func (u *User) CanSubmit() bool { return u.Removed == 0 && u.Role >= RoleSubmitter }

// raiseSharedAccounts marks the workers that have registered in an earlier format. If the cluster has a single managed
// user who can submit, the files in their accounts are that user's.
func raiseSharedAccounts(t *txn) {
	users := slices.DeleteFunc(list(&t.users, nil), func(u *User) bool { return !u.CanSubmit() })
	for _, w := range list(&t.workers, nil) {
		if !w.CannotSeparateUsers() { // the files of a dead worker count too
			continue
		}
		w = copyWorker(w)
		t.setAccount(w, "")
		t.putWorker(w)
		if len(users) == 1 {
			t.claimAccount(w.ID, users[0].Name, "")
		}
	}
}

// ClaimAccount gives the free account of a worker to a user who is about to store files with it. Placements do that
// by themselves. It has no effect if the account is taken, so the proposer must then check Worker.Serves.
type ClaimAccount struct {
	WorkerID string `cbor:"1,keyasint"`
	User     string `cbor:"2,keyasint"`
}

func (c *ClaimAccount) apply(t *txn) (any, *Refusal) {
	t.claimAccount(c.WorkerID, c.User, "")
	return nil, nil
}

// keepAccountClaims adds the claims of the backup. An account with two users then serves neither.
func (r *restorer) keepAccountClaims() {
	if !r.does(servesOneUser) {
		return
	}
	claims := slices.Clone(r.txn.counters.AccountClaims)
	for _, c := range r.from.counters.AccountClaims {
		if !slices.Contains(claims, c) {
			claims = append(claims, c)
		}
	}
	r.setAccountClaims(claims)
}
