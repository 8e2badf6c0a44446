package workertest

import (
	"bufio"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// PIDs makes a named pipe into which scripts write their pids, one per line. next waits for a pid
// and returns it.
func PIDs(t *testing.T) (path string, next func() int) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "pids")
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0) // both ends, so that neither side blocks in open
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	if err := f.SetReadDeadline(time.Now().Add(Patience)); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(f)
	return path, func() int {
		t.Helper()
		if !lines.Scan() {
			t.Fatal("no pid received:", lines.Err())
		}
		pid, err := strconv.Atoi(strings.TrimSpace(lines.Text()))
		if err != nil {
			t.Fatal(err)
		}
		return pid
	}
}

// AwaitExit waits until processes have ended.
func AwaitExit(t *testing.T, pids ...int) {
	t.Helper()
	deadline := time.Now().Add(Patience)
	for _, pid := range pids {
		if err := awaitExit(pid, deadline); err != nil {
			t.Errorf("process %d: %v", pid, err)
		}
	}
}

var errRuns = errors.New("still running")

// awaitExit uses that a pidfd becomes readable when its process ends.
func awaitExit(pid int, deadline time.Time) error {
	fd, err := unix.PidfdOpen(pid, 0)
	if errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
	for {
		n, err := unix.Poll(fds, max(0, int(time.Until(deadline).Milliseconds())))
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return err
		case n == 0:
			return errRuns
		default:
			return nil
		}
	}
}
