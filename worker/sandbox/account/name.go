package account

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"os/user"
	"strconv"
	"time"
)

// ErrNoName is returned for a UID without an entry in the passwd database.
var ErrNoName = errors.New("no passwd entry")

const (
	getentTimeout  = 10 * time.Second
	getentNotFound = 2 // exit code
)

// CheckName returns an error that wraps ErrNoName if a process with the environment env would find no
// user name for a UID. Hadoop's login, which every driver and executor performs, fails without one. If
// the database cannot be queried, it returns nil.
func CheckName(ctx context.Context, uid uint32, env []string) error {
	id := strconv.FormatUint(uint64(uid), 10)
	if _, err := user.LookupId(id); err == nil {
		return nil
	}
	// A static binary reads only /etc/passwd. getent also sees LDAP, and nss_wrapper in env.
	if _, code := runGetent(ctx, env, "passwd", id); code != getentNotFound {
		return nil
	}
	return fmt.Errorf(`%w for UID %d: Spark fails with "invalid null input: name"; add the UID to /etc/passwd, `+
		"or provide an entry with nss_wrapper", ErrNoName, uid)
}

// runGetent returns the entries that getent prints, and its exit code, which is -1 if it could not be started
// or has timed out. A nil env is this process's environment.
func runGetent(ctx context.Context, env []string, database string, keys ...string) (lines string, code int) {
	ctx, cancel := context.WithTimeout(ctx, getentTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "getent", append([]string{database}, keys...)...)
	cmd.Env = env
	out, _ := cmd.Output()
	return string(out), cmd.ProcessState.ExitCode()
}
