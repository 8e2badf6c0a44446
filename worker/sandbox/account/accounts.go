package account

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

// Accounts chooses the accounts of executors and drivers.
type Accounts struct {
	groups    groupIDs
	settings  config.RunAs
	names     *userDB
	unmanaged error // why managed users get no generated accounts
}

var (
	// ErrNoAccount is returned for a user whose programs do not run on this worker.
	ErrNoAccount = errors.New("no account for this user on this worker")
	// ErrRoot is returned for programs that would run as root.
	ErrRoot = errors.New("executors and drivers would run as root")
	// ErrPrivileges is returned if the worker may not run programs as other accounts.
	ErrPrivileges = errors.New("this worker is not permitted to run processes as other accounts")
)

// firstUser is the lowest number of an account that is a person's, as usual. A user of the cluster
// does not get a system account just for having its name.
const firstUser = 1000

// New checks the settings. Accounts that they name must exist, and must be able to enter the directories:
// Spark homes, and those where programs run.
func New(settings config.RunAs, dirs ...string) (*Accounts, error) {
	a := &Accounts{settings: settings, names: hostUserDB()}
	a.unmanaged = a.checkManaged(dirs)
	if !settings.Set() {
		return a, nil
	}
	var errs []error
	for _, name := range configuredNames(settings) {
		errs = append(errs, a.check(name, dirs))
	}
	errs = append(errs, checkDistinct(settings))
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	if a.settings.ByUser() {
		return a, a.privileged()
	}
	return a, nil
}

// checkDistinct returns an error if the settings map two users to one account, without turning isolation off.
func checkDistinct(settings config.RunAs) error {
	if settings.NoIsolation {
		return nil
	}
	holders := map[uint32]string{}
	for _, user := range slices.Sorted(maps.Keys(settings.Accounts)) {
		account, err := Lookup(settings.Accounts[user])
		if err != nil {
			continue // check reports it
		}
		if first, taken := holders[account.UID]; taken {
			return fmt.Errorf("%s: users %s and %s would share the account %s: give each an account, or set "+
				"spark.firesteel.worker.isolateUsers=false", appconf.WorkerRunAsKey, first, user, account)
		}
		holders[account.UID] = user
	}
	return nil
}

func configuredNames(settings config.RunAs) []string {
	names := slices.Collect(maps.Values(settings.Accounts))
	if settings.Others != "" && settings.Others != config.SameName {
		names = append(names, settings.Others)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ConfiguredUIDs returns the UIDs of the accounts that the settings name. New reports unknown ones.
func ConfiguredUIDs(settings config.RunAs) (uids []int) {
	for _, name := range configuredNames(settings) {
		if a, err := Lookup(name); err == nil {
			uids = append(uids, int(a.UID))
		}
	}
	return uids
}

func (a *Accounts) check(name string, dirs []string) error {
	account, err := a.lookup(name)
	if err != nil || account == nil {
		return err
	}
	var errs []error
	for _, dir := range dirs {
		if err := account.canEnter(dir); err != nil {
			errs = append(errs, fmt.Errorf("%s: account %s cannot use a directory that its applications need: %w; "+
				"make it readable, or choose another directory or account", appconf.WorkerRunAsKey, account, err))
		}
	}
	return errors.Join(errs...)
}

// privileged returns an error if this process cannot run programs as other accounts.
func (a *Accounts) privileged() error {
	if missing := missingCapabilities(); len(missing) > 0 {
		return fmt.Errorf("%s: %w: run it as root, or give it %s", appconf.WorkerRunAsKey, ErrPrivileges,
			strings.Join(missing, ", "))
	}
	return nil
}

// String returns the accounts for people.
func (a *Accounts) String() string {
	if !a.settings.Set() {
		return (*Account)(nil).String()
	}
	var all []string
	for _, user := range slices.Sorted(maps.Keys(a.settings.Accounts)) {
		all = append(all, user+"="+a.settings.Accounts[user])
	}
	if a.settings.Others != "" {
		all = append(all, a.settings.Others)
	}
	return strings.Join(all, ",")
}

// CheckRoot refuses to run programs as root if no account is configured.
func (a *Accounts) CheckRoot() error {
	if a.settings.Set() || a.settings.AllowRoot || os.Geteuid() != 0 {
		return nil
	}
	return fmt.Errorf("%w, because this worker runs as root: set %s to another account, run the worker as another "+
		"user, or set %s=true", ErrRoot, appconf.WorkerRunAsKey, appconf.WorkerAllowRootKey)
}

// For returns the account for programs of a user; nil for the worker's own. user is "" if all programs
// have the same credential.
func (a *Accounts) For(user string) (*Account, error) {
	if a == nil || !a.settings.Set() {
		return nil, nil //nolint:nilnil // the worker's own
	}
	name, named := a.settings.Accounts[user]
	if !named {
		name = a.settings.Others
	}
	switch {
	case name == "" && user == "", name == config.SameName && user == "":
		return nil, fmt.Errorf("%w: the application uses the shared secret, and %s has no default account",
			ErrNoAccount, appconf.WorkerRunAsKey)
	case name == "":
		return nil, fmt.Errorf("%w: add %s to %s", ErrNoAccount, user, appconf.WorkerRunAsKey)
	case name != config.SameName:
		return a.lookup(name)
	}
	account, err := Lookup(user)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrNoAccount, err)
	case account.Name != user || account.UID < firstUser:
		return nil, fmt.Errorf("%w: %s is a system account here; name it in %s to use it", ErrNoAccount, user,
			appconf.WorkerRunAsKey)
	}
	return account, nil
}

// lookup finds an account that the settings name.
func (a *Accounts) lookup(name string) (*Account, error) {
	account, err := Lookup(name)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", appconf.WorkerRunAsKey, err)
	case account.UID == 0 && !a.settings.AllowRoot:
		return nil, fmt.Errorf("%s: %w; to allow it, set %s=true", appconf.WorkerRunAsKey, ErrRoot,
			appconf.WorkerAllowRootKey)
	case int(account.UID) == os.Geteuid():
		return nil, nil //nolint:nilnil // the worker's own
	}
	return account, a.privileged()
}
