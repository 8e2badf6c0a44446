package account

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Account is a system account. A nil Account is the worker's own.
type Account struct {
	Name   string // "" for a number without an account
	UID    uint32
	GID    uint32
	Groups []uint32 // supplementary ones
	Home   string
	User   string // the managed user for whom it was generated; "" for an account of the host
}

// ErrUnknown is returned for an account that this machine does not have.
var ErrUnknown = errors.New("account not found on this host")

// Lookup finds an account by its name. A number, or UID:GID, needs no account: containers often have
// none.
func Lookup(name string) (*Account, error) {
	if a, ok := parseNumbers(name); ok {
		return a, nil
	}
	u, err := user.Lookup(name)
	if err != nil {
		// A static binary reads /etc/passwd only; getent asks LDAP and others as well.
		if u, err = getent(name); err != nil {
			return nil, fmt.Errorf("account %q: %w", name, err)
		}
	}
	uid, errUID := strconv.ParseUint(u.Uid, 10, 32)
	gid, errGID := strconv.ParseUint(u.Gid, 10, 32)
	groups, errGroups := groupsOf(u)
	if err := errors.Join(errUID, errGID, errGroups); err != nil {
		return nil, fmt.Errorf("account %q: %w", name, err)
	}
	return &Account{Name: u.Username, UID: uint32(uid), GID: uint32(gid), Groups: groups, Home: u.HomeDir}, nil
}

func parseNumbers(text string) (*Account, bool) {
	first, second, both := strings.Cut(text, ":")
	uid, err := strconv.ParseUint(first, 10, 32)
	if err != nil {
		return nil, false
	}
	gid := uid
	if both {
		if gid, err = strconv.ParseUint(second, 10, 32); err != nil {
			return nil, false
		}
	}
	a := &Account{UID: uint32(uid), GID: uint32(gid), Home: "/"}
	if u, err := user.LookupId(first); err == nil {
		a.Name, a.Home = u.Username, u.HomeDir
	}
	return a, true
}

func getent(name string) (*user.User, error) {
	line, err := exec.Command("getent", "passwd", "--", name).Output()
	f := strings.Split(strings.TrimSpace(string(line)), ":") // name:password:uid:gid:comment:home:shell
	if err != nil || len(f) < 6 {
		return nil, ErrUnknown
	}
	return &user.User{Username: f[0], Uid: f[2], Gid: f[3], HomeDir: f[5]}, nil
}

// groupsOf returns all groups of an account. The command id knows those of LDAP as well.
func groupsOf(u *user.User) ([]uint32, error) {
	var ids []string
	if out, err := exec.Command("id", "-G", "--", u.Username).Output(); err == nil {
		ids = strings.Fields(string(out))
	} else if ids, err = u.GroupIds(); err != nil {
		return nil, err
	}
	var groups []uint32
	for _, id := range ids {
		gid, err := strconv.ParseUint(id, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("group %q: %w", id, err)
		}
		groups = append(groups, uint32(gid))
	}
	return groups, nil
}

// String returns the name of the account, or its number.
func (a *Account) String() string {
	switch {
	case a == nil:
		return "the worker's own"
	case a.Name == "":
		return strconv.FormatUint(uint64(a.UID), 10)
	}
	return a.Name
}

// Credential returns what a process of this account is started with; nil for the worker's own.
func (a *Account) Credential() *syscall.Credential {
	if a == nil {
		return nil
	}
	return &syscall.Credential{Uid: a.UID, Gid: a.GID, Groups: a.Groups}
}

// Environment returns the variables that name the account.
func (a *Account) Environment() map[string]string {
	if a == nil {
		return nil
	}
	name := a.String()
	env := map[string]string{"HOME": a.Home, "USER": name, "LOGNAME": name}
	if a.Generated() {
		env["SPARK_USER"] = a.User // Spark and Hadoop would use the name of the account
	}
	return env
}

// Give makes the account the owner of a directory, which no other account can read. The worker must
// own the directory that it is in.
func (a *Account) Give(dir string) error {
	if a == nil {
		return nil
	}
	return errors.Join(os.Lchown(dir, int(a.UID), int(a.GID)), os.Chmod(dir, 0o700))
}

// GiveShared does the same for a directory whose files one group can read, too. New files in it belong
// to that group.
func (a *Account) GiveShared(dir string, gid int) error {
	if a == nil {
		return nil
	}
	return errors.Join(os.Lchown(dir, int(a.UID), gid), os.Chmod(dir, 0o750|os.ModeSetgid))
}

// Do calls f with the account's rights to files, and nothing else changed: files that f makes belong
// to the account, and what the account may not read, f cannot either. That holds for f's own
// goroutine only. f must not start processes.
func (a *Account) Do(f func() error) error {
	if a == nil {
		return f()
	}
	result := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends with this goroutine, and its rights with it
		if unix.Gettid() == os.Getpid() {
			// The main thread cannot end, and would forget which signal it gets when its parent dies.
			defer runtime.UnlockOSThread()
			result <- a.Do(f) // on another thread, since this one is taken
			return
		}
		if err := a.restrictThread(); err != nil {
			result <- fmt.Errorf("assume the permissions of account %s: %w", a, err)
			return
		}
		threads.Store(unix.Gettid(), a)
		defer threads.Delete(unix.Gettid())
		result <- f()
	}()
	return <-result
}

// threads has the *Account of each thread that is in [Account.Do], by thread ID.
var threads sync.Map

// Current returns the account with whose rights the caller accesses files; nil outside of [Account.Do].
func Current() *Account {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	found, _ := threads.Load(unix.Gettid())
	a, _ := found.(*Account)
	return a
}

// AsWorker calls f with the worker's own rights, also from inside of [Account.Do].
func AsWorker(f func() error) error {
	result := make(chan error, 1)
	go func() { result <- f() }() // on another thread
	return <-result
}

// restrictThread gives the calling thread the account's rights to files. The user id for files, unlike
// the real one, does not allow the account to send signals to the worker.
func (a *Account) restrictThread() error {
	var groups unsafe.Pointer
	if len(a.Groups) > 0 {
		groups = unsafe.Pointer(&a.Groups[0])
	}
	// The wrapper in package syscall would change all threads.
	if _, _, e := unix.RawSyscall(unix.SYS_SETGROUPS, uintptr(len(a.Groups)), uintptr(groups), 0); e != 0 {
		return fmt.Errorf("set the groups: %w", e)
	}
	// These two calls return the previous id, and no errors: a second call shows whether the first
	// has worked.
	_, _ = unix.SetfsgidRetGid(int(a.GID))
	_, _ = unix.SetfsuidRetUid(int(a.UID))
	gid, _ := unix.SetfsgidRetGid(-1)
	uid, _ := unix.SetfsuidRetUid(-1)
	if uint32(gid) != a.GID || uint32(uid) != a.UID {
		return fmt.Errorf("set user and group for files to %d:%d: %w", a.UID, a.GID, unix.EPERM)
	}
	return dropCapabilities()
}

// dropCapabilities takes all capabilities from the calling thread: with them it could read every file.
func dropCapabilities() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var none [2]unix.CapUserData
	if err := unix.Capset(&header, &none[0]); err != nil {
		return fmt.Errorf("drop capabilities: %w", err)
	}
	return nil
}

// needed are the capabilities for processes and files of other accounts.
var needed = []struct {
	number int
	name   string
}{
	{unix.CAP_CHOWN, "CAP_CHOWN"}, {unix.CAP_DAC_OVERRIDE, "CAP_DAC_OVERRIDE"}, {unix.CAP_FOWNER, "CAP_FOWNER"},
	{unix.CAP_KILL, "CAP_KILL"}, {unix.CAP_SETGID, "CAP_SETGID"}, {unix.CAP_SETUID, "CAP_SETUID"},
}

// missingCapabilities returns those that this process does not have. Root in a container may miss
// some, too.
func missingCapabilities() (names []string) {
	for _, c := range needed {
		if !hasCapability(c.number) {
			names = append(names, c.name)
		}
	}
	return names
}

func hasCapability(number int) bool {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var have [2]unix.CapUserData
	return unix.Capget(&header, &have[0]) == nil && have[number/32].Effective&(1<<(number%32)) != 0
}

// canEnter reports why an account cannot reach what is in a directory. One that is still to be made is
// no problem.
func (a *Account) canEnter(dir string) error {
	return a.Do(func() error {
		_, err := os.Lstat(dir + "/.")
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}
