package account

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

// Managed users need no accounts on the worker's host. Each has a number that the cluster never reuses, and
// runs as the UID and GID base+number, which is the same on all workers.

// Privileged reports whether this process can run programs as other accounts.
func Privileged() bool { return len(missingCapabilities()) == 0 }

// generate returns the account of a managed user's number. It has no home directory: see [Account.In].
func (a *Accounts) generate(number uint32) *Account {
	id := cmp.Or(a.settings.UIDBase, config.DefaultUIDBase) + number
	return &Account{Name: "firesteel-" + strconv.FormatUint(uint64(id), 10), UID: id, GID: id, Home: noHome}
}

// checkManaged returns why managed users cannot get accounts of their own. It changes nothing on the host.
func (a *Accounts) checkManaged(dirs []string) error {
	if a.settings.NoIsolation {
		return errors.New(fsm.IsolationTurnedOff)
	}
	if missing := missingCapabilities(); len(missing) > 0 {
		return fmt.Errorf("the worker is not privileged: run it as root, or give it %s", strings.Join(missing, ", "))
	}
	probe := a.generate(1)
	if err := probe.Do(func() error { return nil }); err != nil {
		return fmt.Errorf("UID %d is not available, as in a user namespace: set %s to a mapped range", probe.UID,
			appconf.WorkerUIDBaseKey)
	}
	for _, dir := range dirs {
		if probe.canEnter(dir) != nil {
			return fmt.Errorf("other accounts cannot enter %s: run chmod o+x on it and its parents, or move it", dir)
		}
	}
	return a.names.check()
}

// IsolationProblem returns why managed users share a Unix account on this worker; nil if they do not.
func (a *Accounts) IsolationProblem() error {
	if a == nil { // as for the other methods, everything runs as the worker's own account
		return errors.New("the worker has no accounts")
	}
	hasDefault := a.settings.Others != "" && a.settings.Others != config.SameName
	if a.settings.ByUser() && !hasDefault {
		return nil // the operator maps each user
	}
	return a.unmanaged
}

// SharedAccount returns the UID that all managed users would share, so that the worker may serve only one of them. It
// returns "" if the worker separates them, or if its operator lets them share an account.
func (a *Accounts) SharedAccount() string {
	if a == nil || a.IsolationProblem() == nil || a.settings.NoIsolation {
		return ""
	}
	if others, _ := a.For(""); others != nil { // New has checked the default account
		return strconv.FormatUint(uint64(others.UID), 10)
	}
	return strconv.Itoa(os.Geteuid())
}

// ForUser is like For for a user who may be managed; number is 0 for one who is not. A managed user gets a
// generated account unless the settings name the user, or select an existing account of the same name.
func (a *Accounts) ForUser(user string, number uint32) (*Account, error) {
	account, err := a.Find(user, number)
	if err != nil || !account.Generated() {
		return account, err
	}
	if err := a.names.register(account); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoAccount, err)
	}
	return account, nil
}

// Find is ForUser, but does not register a generated account on the host.
func (a *Accounts) Find(user string, number uint32) (*Account, error) {
	if a == nil || number == 0 || a.unmanaged != nil {
		return a.For(user)
	}
	if _, named := a.settings.Accounts[user]; named {
		return a.For(user)
	}
	if a.settings.Others == config.SameName {
		if account, err := a.For(user); err == nil {
			return account, nil
		}
	}
	if number > fsm.MaxUserNumber {
		return nil, fmt.Errorf("%w: invalid user number %d", ErrNoAccount, number)
	}
	account := a.generate(number)
	account.User = user
	return account, nil
}

// In returns the account of a process that runs in a directory. That is the home of a generated account.
func (a *Account) In(dir string) *Account {
	if !a.Generated() {
		return a
	}
	at := *a
	at.Home = dir
	return &at
}

// Generated reports whether the worker has made the account for a managed user.
func (a *Account) Generated() bool { return a != nil && a.User != "" }

// rootOwned gives a file to root. Programs may run as the account of a worker that has only capabilities.
func rootOwned(path string, mode os.FileMode) error {
	return errors.Join(os.Lchown(path, 0, 0), os.Chmod(path, mode))
}
