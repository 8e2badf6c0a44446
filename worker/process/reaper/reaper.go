package reaper

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/logoutput"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"golang.org/x/sys/unix"
)

// reaperName is the reaper's argv[0], by which the binary recognises that it has to be one.
const reaperName = "firesteel-reaper"

// init turns the process into a reaper if it was started as one. That happens before main and
// before most packages are initialised, which saves memory, and lets every program that contains a
// worker be its own reaper.
func init() {
	if len(os.Args) == 3 && os.Args[0] == reaperName {
		since, err := strconv.ParseUint(os.Args[2], 10, 64)
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s: start time %q: %v\n", reaperName, os.Args[2], err)
			os.Exit(2)
		}
		g := &reaper{incarnation: os.Args[1], workerStart: since, watched: map[int]child{}}
		logoutput.Detach() // a blocked log must not delay a kill
		logoutput.Exit(g.run(int(os.Stdin.Fd())))
	}
}

// child is a process that the worker has started.
type child struct {
	number     uint64 // counted from 1 in each incarnation of the worker
	start      uint64 // see procstat.Stat
	supervised bool
	extension  Extension
}

// reaper is the process at the other end of the worker's pipe. It has one thread.
type reaper struct {
	incarnation string
	workerStart uint64 // see procstat.Stat
	watched     map[int]child
	leaseEnd    Instant // 0 before the first lease
	farewell    farewell
	partialLine []byte
}

// Limits for killing processes that do not die because they hang in the kernel.
const (
	workerKillLimit = 20 * time.Second
	leaseKillLimit  = 5 * time.Second
)

// run serves the pipe until the worker is dead, then kills what it left behind.
func (g *reaper) run(pipe int) int {
	// These signals are meant for the worker or its terminal. The reaper ends only after the
	// worker.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGPWR, syscall.SIGUSR1,
		syscall.SIGUSR2, syscall.SIGPIPE)
	timer, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK)
	if err != nil {
		g.log("create lease timer: %v", err)
		return 1
	}
	for g.serve(pipe, timer) {
	}
	if n := killRounds(workerKillLimit, g.killOnce); n > 0 {
		g.log("worker ended, killed %d remaining processes", n)
	}
	cgroups.RemoveExited(g.workerStart)
	if len(g.killOnce()) == 0 { // a process that hangs in the kernel may still complete a write
		g.sayFarewell()
	}
	return 0
}

// serve waits for the pipe or for the end of the lease. It reports whether the worker is still
// alive.
func (g *reaper) serve(pipe, timer int) bool {
	g.setTimer(timer)
	fds := []unix.PollFd{{Fd: int32(pipe), Events: unix.POLLIN}, {Fd: int32(timer), Events: unix.POLLIN}}
	if _, err := unix.Poll(fds, -1); err != nil {
		return err == unix.EINTR
	}
	// Read the pipe first: a renewal that was sent in time counts, even if it is read late.
	if fds[0].Revents != 0 && !g.read(pipe) {
		return false
	}
	g.killSupervised()
	return true
}

// setTimer sets the timer to the first deadline of a child.
func (g *reaper) setTimer(timer int) {
	var at Instant // 0 disarms it
	for _, w := range g.watched {
		if next := g.deadline(w); next != 0 {
			at = min(next, cmp.Or(at, next))
		}
	}
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(at))}
	_ = unix.TimerfdSettime(timer, unix.TFD_TIMER_ABSTIME, &spec, nil) // fails only for bad arguments
}

// deadline returns when a child is to be killed, or 0 for never.
func (g *reaper) deadline(w child) Instant {
	if !w.supervised || g.leaseEnd == 0 {
		return 0
	}
	return w.extension.deadline(g.leaseEnd)
}

// read handles what is in the pipe. It reports whether the worker is still alive.
func (g *reaper) read(pipe int) bool {
	var buf [4096]byte
	n, err := unix.Read(pipe, buf[:])
	if err == unix.EINTR || err == unix.EAGAIN {
		return true
	}
	if err != nil || n <= 0 {
		return false
	}
	g.partialLine = append(g.partialLine, buf[:n]...)
	for {
		line, rest, ok := bytes.Cut(g.partialLine, []byte{'\n'})
		if !ok {
			return true
		}
		g.partialLine = bytes.Clone(rest)
		g.handle(string(line))
	}
}

// handle carries out one line from the worker, see watchLine, leaseLine and Unwatch.
func (g *reaper) handle(line string) {
	var pid int
	var w child
	var until int64
	switch verb, rest, _ := strings.Cut(line, " "); verb {
	case "watch":
		_, err := fmt.Sscanf(rest, "%d %d %d %t %d %d", &pid, &w.number, &w.start, &w.supervised, &w.extension.Until,
			&w.extension.Max)
		if err == nil {
			g.watched[pid] = w
			return
		}
	case "unwatch":
		if _, err := fmt.Sscanf(rest, "%d %d", &pid, &w.number); err == nil {
			if g.watched[pid].number == w.number {
				delete(g.watched, pid)
			}
			return
		}
	case "farewell":
		if _, err := fmt.Sscanf(rest, "%q %q", &g.farewell.address, &g.farewell.text); err == nil {
			return
		}
	case "until":
		if _, err := fmt.Sscanf(rest, "%d", &until); err == nil {
			g.leaseEnd = max(g.leaseEnd, Instant(until))
			return
		}
	}
	g.log("unknown message %q", line)
}

// killSupervised kills the supervised children whose deadline has passed.
func (g *reaper) killSupervised() {
	for pid, w := range g.watched {
		if at := g.deadline(w); at == 0 || Now() < at {
			continue
		}
		delete(g.watched, pid)
		n := g.descendants(pid, w).KillAll(leaseKillLimit)
		g.log("lease expired, killed %d processes of supervised child %d", n, pid)
	}
}

func (g *reaper) descendants(pid int, w child) Descendants {
	return Descendants{Tag: tagOf(g.incarnation, w.number), Session: ownSession(pid, w.start), Since: w.start}
}

// killOnce sends SIGKILL to all processes with a tag of this incarnation, and to the sessions of all watched
// children. It returns their IDs.
func (g *reaper) killOnce() []int {
	pids := Descendants{Tag: tagOf(g.incarnation, 0), Since: g.workerStart}.Kill()
	for pid, w := range g.watched {
		pids = append(pids, Descendants{Session: ownSession(pid, w.start), Since: w.start}.Kill()...)
	}
	return pids
}

// ownSession returns the session that a child leads, or 0 if its pid now belongs to another
// process. The kernel does not reuse a session's number while one of its processes lives.
func ownSession(pid int, start uint64) int {
	if s, err := procstat.Read(pid); err == nil && s.Start != start {
		return 0
	}
	return pid
}

func (g *reaper) log(format string, args ...any) {
	fmt.Fprintf(logoutput.Stderr, "%s: worker incarnation %s: %s\n", reaperName, g.incarnation,
		fmt.Sprintf(format, args...))
}
