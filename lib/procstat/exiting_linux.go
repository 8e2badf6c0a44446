package procstat

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// Fields of a stat file, numbered as in proc_pid_stat(5).
const (
	stateField    = 3 // the first one after the command's name
	flagsField    = 9
	threadsField  = 20
	pendingField  = 31 // signals for this thread
	exitCodeField = 52
)

// Flags of a thread, from the kernel's include/linux/sched.h.
const (
	exitingFlag  = 0x4   // PF_EXITING
	signaledFlag = 0x400 // PF_SIGNALED
)

// Exiting reports whether a process will never run its own code again: it does not exist, or each
// of its threads is exiting or has been killed. Such a process can remain for as long as a thread
// is blocked in a hung file system.
func Exiting(pid int) bool {
	for {
		first, err := threadStat(pid, strconv.Itoa(pid))
		if err != nil {
			return isGone(pid)
		}
		if !threadExiting(first) {
			return false
		}
		exiting, anyLive := countExiting(pid)
		if anyLive {
			return false
		}
		// A listing can miss threads while others exit, and an exec gives its caller the ID of the
		// first thread.
		again, err := threadStat(pid, strconv.Itoa(pid))
		if err == nil && threadExiting(again) && exiting >= field(first, threadsField) {
			return true
		}
	}
}

// countExiting counts the threads of a process that are exiting, until it finds one that may not be.
func countExiting(pid int) (exiting uint64, anyLive bool) {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return 0, !isGone(pid)
	}
	for _, thread := range threads {
		stat, err := threadStat(pid, thread.Name())
		tid, _ := strconv.Atoi(thread.Name()) // the kernel has named it
		if err == nil && threadExiting(stat) {
			exiting++
		} else if err == nil || !isGone(tid) {
			return exiting, true
		}
	}
	return exiting, false
}

func threadStat(pid int, tid string) ([]byte, error) {
	return os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/stat", pid, tid))
}

// threadExiting relies on the kernel making SIGKILL pending for all threads of a process that exits
// for any reason.
func threadExiting(stat []byte) bool {
	killed := field(stat, pendingField)&(1<<(syscall.SIGKILL-1)) != 0
	return killed || field(stat, flagsField)&(exitingFlag|signaledFlag) != 0
}

// isGone reports whether a thread does not exist. An error from /proc cannot tell, because it may
// hide the thread.
func isGone(tid int) bool {
	return errors.Is(syscall.Kill(tid, 0), syscall.ESRCH)
}

// ExitStatus returns the wait status of a process that is [Exiting] and has not been reaped. The
// kernel reports 0 to a caller that may not trace the process.
func ExitStatus(pid int) (syscall.WaitStatus, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return syscall.WaitStatus(field(text, exitCodeField)), err
}

// field returns a numeric field of a stat file; 0 if it is missing.
func field(stat []byte, number int) uint64 {
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:])) // the name may contain anything
	if number-stateField >= len(fields) {
		return 0
	}
	value, _ := strconv.ParseUint(fields[number-stateField], 10, 64)
	return value
}
