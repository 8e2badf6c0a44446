package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/reaper"
)

// state is what the supervisor holds for its agents. Its methods may be called from any goroutine.
type state struct {
	log    *slog.Logger
	memory trimmer

	mu          sync.Mutex
	entries     map[string]*entry
	puts        int
	owner       *agent // is told when a process exits; nil between agents
	reaper      *reaper.Reaper
	incarnation string // of the reaper's tags
	launcher    *process.Launcher
	leaseEnd    reaper.Instant
}

// entry is a value with open files, and possibly a process. The files are plain descriptors, because
// Go would poll an os.File and wake up for every log line.
type entry struct {
	order   int
	value   []byte
	files   []int
	process *process.Process
}

func (e *entry) exited() bool { return delay.Closed(e.process.Exited()) }

// openReaper starts the reaper, unless an earlier agent has done that.
func (s *state) openReaper(incarnation, records string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reaper != nil {
		return nil
	}
	g, err := reaper.New(reaper.Config{Incarnation: incarnation, Records: records, Logger: s.log})
	if err != nil {
		return err
	}
	s.reaper, s.incarnation, s.launcher = g, incarnation, process.NewLauncher(g)
	return nil
}

// helperTag returns the tag of the processes that an agent starts by itself; "" without a reaper.
func (s *state) helperTag(generation uint32) reaper.Tag {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reaper == nil {
		return ""
	}
	return reaper.Tag(fmt.Sprintf("%s/agent-%d/", s.incarnation, generation))
}

func (s *state) startReaper() {
	s.mu.Lock()
	g := s.reaper
	s.mu.Unlock()
	if g != nil {
		g.Start()
	}
}

func (s *state) setFarewell(f *Farewell) {
	s.mu.Lock()
	g := s.reaper
	s.mu.Unlock()
	if g != nil && f != nil {
		g.SetFarewell(f.Address, f.Text)
	}
}

func (s *state) renew(until reaper.Instant) {
	s.mu.Lock()
	s.leaseEnd = max(s.leaseEnd, until)
	g := s.reaper
	s.mu.Unlock()
	if g != nil {
		g.RenewUntil(until)
	}
}

// put replaces an entry, which keeps its place in the order.
func (s *state) put(key string, e *entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.memory.soon()
	s.puts++
	e.order = s.puts
	if old := s.entries[key]; old != nil {
		e.order = old.order
		old.release()
	}
	s.entries[key] = e
}

func (e *entry) release() {
	closeAll(e.files)
	if e.process != nil && !e.exited() {
		go func() { _ = e.process.Terminate(0) }() // what survives is left to the reaper
	}
}

// isBelow reports whether a key is root or a descendant of it.
func isBelow(key, root string) bool {
	rest, ok := strings.CutPrefix(key, root)
	return ok && (rest == "" || rest[0] == '/')
}

func (s *state) delete(root string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.memory.soon()
	for key, e := range s.entries {
		if isBelow(key, root) {
			e.release()
			delete(s.entries, key)
		}
	}
}

// file returns a new descriptor of an entry's first file.
func (s *state) file(key string) (*os.File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.entries[key]
	if e == nil || len(e.files) == 0 {
		return nil, fmt.Errorf("file %q not found", key)
	}
	fd, err := duplicateAbove(e.files[0], 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), key), nil
}

// handOver sends everything to an agent, followed by the reply to its request.
func (s *state) handOver(a *agent, request uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.owner = a
	byOrder := func(x, y string) int { return cmp.Compare(s.entries[x].order, s.entries[y].order) }
	for _, key := range slices.SortedFunc(maps.Keys(s.entries), byOrder) {
		e := s.entries[key]
		if e.process == nil {
			a.send(message{Kind: kindEntry, Key: key, Value: e.value, files: e.files})
			continue
		}
		a.send(message{Kind: kindChild, Key: key, Value: e.value, Number: int64(e.process.PID()), files: e.files})
		if e.exited() {
			a.send(e.exitMessage(key))
		}
	}
	a.send(message{Kind: kindReply, ID: request, Number: int64(s.leaseEnd)})
}

func (e *entry) exitMessage(key string) message {
	return message{Kind: kindExited, Key: key, Number: int64(e.process.ExitCode())}
}

// owns reports whether an agent has taken over.
func (s *state) owns(a *agent) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.owner == a
}

// start carries out a kindStart and replies to it.
func (s *state) start(a *agent, m message) {
	e, err := s.startProcess(a.program, m)
	if err != nil {
		a.send(message{Kind: kindReply, ID: m.ID, Failure: failureOf(err)})
		return
	}
	s.put(m.Key, e)
	a.send(message{Kind: kindReply, ID: m.ID, Number: int64(e.process.PID())})
	go s.reportExit(m.Key, e)
}

func (s *state) reportExit(key string, e *entry) {
	<-e.process.Exited()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries[key] == e {
		s.owner.send(e.exitMessage(key))
	}
}

// startProcess takes ownership of the message's files. Number is how many were sent.
func (s *state) startProcess(agentProgram *program, m message) (e *entry, err error) {
	e = &entry{value: m.Value}
	used := 2
	if m.Command != nil && m.Command.Cgroup {
		used++
	}
	s.mu.Lock()
	launcher, old := s.launcher, s.entries[m.Key]
	s.mu.Unlock()
	incomplete := len(m.files) < int(m.Number)
	if last := len(m.files) - 1; !incomplete && last >= 0 && launcher != nil &&
		m.Command != nil && m.Command.Namespace {
		namespace := os.NewFile(uintptr(m.files[last]), "namespace")
		defer namespace.Close()
		launcher, m.files = launcher.In(namespace), m.files[:last]
	}
	switch {
	case incomplete:
		err = fmt.Errorf("receive the files of a process: %w", syscall.EMFILE)
	case m.Command == nil || launcher == nil || len(m.files) < used:
		err = errors.New("invalid request to start a process")
	case old != nil && old.process != nil && !old.exited():
		err = fmt.Errorf("process %q is already running", m.Key)
	default:
		e.process, err = spawn(launcher, m.Command, m.files[:used], agentProgram)
	}
	if err != nil {
		closeAll(m.files)
		return nil, err
	}
	closeAll(m.files[:used])
	e.files = m.files[used:]
	return e, nil
}

// spawn starts a process. files are its stdout, its stderr and possibly its control group.
func spawn(l *process.Launcher, c *command, files []int, agentProgram *program) (*process.Process, error) {
	stdout, err := agentProgram.above(files[0])
	if err != nil {
		return nil, err
	}
	defer stdout.Close()
	stderr, err := agentProgram.above(files[1])
	if err != nil {
		return nil, err
	}
	defer stderr.Close()
	cmd := &exec.Cmd{Path: c.Path, Args: c.Args, Env: c.Env, Dir: c.Dir, Stdout: stdout, Stderr: stderr,
		SysProcAttr: &syscall.SysProcAttr{Credential: c.Credential}}
	if c.Path == ownProgram { // the agent means its binary, which may be newer than this one
		cmd.Path = agentProgram.execPath()
	}
	if c.Cgroup {
		cmd.SysProcAttr.UseCgroupFD, cmd.SysProcAttr.CgroupFD = true, files[2]
	}
	defer func() { cmd.Args, cmd.Env = nil, nil }() // cmd stays in memory with the process
	l = l.Within(process.Cgroups{Enter: c.EnterCgroups, Leave: c.LeaveCgroups})
	if c.Supervised {
		return process.StartExtended(l, cmd, c.Extension)
	}
	return process.Start(l, cmd)
}

// terminate stops a process in the background, so that SIGKILL follows even if the agent exits.
func (s *state) terminate(key string, grace time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[key]; e != nil && e.process != nil {
		go s.terminateAndLog(e.process, grace)
	}
}

func (s *state) terminateAndLog(p *process.Process, grace time.Duration) {
	if err := p.Terminate(grace); err != nil {
		s.log.Warn("signal to child process failed", "pid", p.PID(), "error", err)
	}
}

// close stops all processes and the reaper. Sockets and locks stay open until the supervisor exits: a
// successor at the same address tells the leader that nothing is running here.
func (s *state) close(grace time.Duration) {
	var wg sync.WaitGroup
	s.mu.Lock()
	for _, e := range s.entries {
		if e.process != nil && !e.exited() {
			wg.Go(func() { s.terminateAndLog(e.process, grace) })
		}
	}
	g := s.reaper
	s.mu.Unlock()
	wg.Wait()
	if g != nil {
		_ = g.Close() // it never fails
	}
}
