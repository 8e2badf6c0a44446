package account

import (
	"os"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// inspectsAsOwner reports whether this process can switch accounts, but lacks CAP_SYS_PTRACE, which the baseline Pod
// Security Standard does not allow.
var inspectsAsOwner = sync.OnceValue(func() bool { return Privileged() && !hasCapability(unix.CAP_SYS_PTRACE) })

// Inspect calls f, which reads protected files of a process in /proc, such as its environment and its descriptors.
// The kernel shows those to the process's own account too, so f has that account's rights if the worker's do not
// suffice. As in [Account.Do], f must not start processes. It may not be called if the process has exited.
func Inspect(pid int, f func()) {
	var owner *Account
	if inspectsAsOwner() {
		var process unix.Stat_t
		if unix.Stat("/proc/"+strconv.Itoa(pid), &process) != nil {
			return
		}
		if int(process.Uid) != os.Geteuid() {
			owner = &Account{UID: process.Uid, GID: process.Gid}
		}
	}
	_ = owner.Do(func() error { // it fails only for a UID that this namespace does not map
		f()
		return nil
	})
}
