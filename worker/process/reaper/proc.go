package reaper

import (
	"bytes"
	"io"
	"os"
	"strconv"

	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

// environmentVariable returns a variable of the environment that a process was started with. It
// reads 4 MiB at most: a driver's environment may contain the whole one of its submitter.
func environmentVariable(pid int, name string) (string, bool) {
	var f *os.File
	account.Inspect(pid, func() { f, _ = os.Open("/proc/" + strconv.Itoa(pid) + "/environ") })
	if f == nil {
		return "", false // it has ended, or belongs to another user
	}
	defer f.Close()
	const limit = 4 << 20
	raw, _ := io.ReadAll(io.LimitReader(f, limit))
	prefix := []byte(name + "=")
	for v := range bytes.SplitSeq(raw, []byte{0}) {
		if value, ok := bytes.CutPrefix(v, prefix); ok {
			return string(value), true
		}
	}
	return "", false
}

// killIf sends SIGKILL to a process if it is still the expected one. A pidfd pins the process
// during the check, so that a reused pid is never killed.
func killIf(pid int, expected func(procstat.Stat) bool) bool {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return false // it has ended
	}
	defer unix.Close(fd)
	if s, err := procstat.Read(pid); err != nil || !s.Alive() || !expected(s) {
		return false
	}
	return unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0) == nil
}
