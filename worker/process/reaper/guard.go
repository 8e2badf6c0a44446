package reaper

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
)

// Config of a Reaper.
type Config struct {
	// Incarnation identifies this run of the worker: letters, digits and dashes; "" for a random
	// one.
	Incarnation string
	// Records is an existing directory for one small file per living child, see Sweep; "" for none.
	Records string
	Logger  *slog.Logger
}

// Reaper is the worker's handle of the reaper process, which it starts with the first child, and again if it exits.
// Its methods may be called from any goroutine.
type Reaper struct {
	cfg   Config
	log   *slog.Logger
	start uint64 // of this process, see procstat.Stat

	mu        sync.Mutex
	closed    bool
	lastChild uint64
	watched   map[int]child
	leaseEnd  Instant
	farewell  farewell
	reaper    *exec.Cmd // nil before the first child and until it is restarted
	pipe      *os.File
	wg        sync.WaitGroup
	closing   chan struct{} // closed by Close
}

// New returns a Reaper. No process is started before the first child.
func New(cfg Config) (*Reaper, error) {
	cfg.Incarnation = cmp.Or(cfg.Incarnation, rand.Text())
	if strings.ContainsFunc(cfg.Incarnation, func(r rune) bool { return r <= ' ' || r == '/' || r > '~' }) {
		return nil, fmt.Errorf("incarnation %q: use letters, digits and dashes", cfg.Incarnation)
	}
	self, err := procstat.Read(os.Getpid())
	if err != nil {
		return nil, fmt.Errorf("read this process's start time: %w", err)
	}
	return &Reaper{cfg: cfg, log: cmp.Or(cfg.Logger, slog.Default()), start: self.Start, watched: map[int]child{},
		closing: make(chan struct{})}, nil
}

// NewTag returns a tag for a child that is about to be started. Add its Env to the child's
// environment.
func (g *Reaper) NewTag() Tag {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.lastChild++
	return tagOf(g.cfg.Incarnation, g.lastChild)
}

// Watch registers a child, which must lead a session of its own. Supervised children are killed
// when the lease expires; there is no lease before the first Renew. Errors are logged and repaired
// in the background: a problem here never keeps a child from running.
func (g *Reaper) Watch(pid int, tag Tag, supervised bool) {
	s, err := procstat.Read(pid)
	if err != nil {
		return // it has ended already; its descendants are found by their tag
	}
	number, _ := strings.CutPrefix(string(tag), g.cfg.Incarnation+"/")
	n, _ := strconv.ParseUint(number, 10, 64)
	w := child{number: n, start: s.Start, supervised: supervised}
	g.writeRecord(pid, w)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return
	}
	g.watched[pid] = w
	if g.reaper == nil {
		g.startReaper() // it receives all watched children
		return
	}
	lines := watchLine(pid, w)
	if supervised && g.leaseEnd != 0 { // not sent while no child was supervised
		lines = leaseLine(g.leaseEnd) + lines
	}
	g.send(lines)
}

// Start starts the reaper without a child to watch, for processes that are found by their tag alone.
func (g *Reaper) Start() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.reaper == nil && !g.closed {
		g.startReaper()
	}
}

// Unwatch removes a child that has ended with its whole session.
func (g *Reaper) Unwatch(pid int) {
	g.mu.Lock()
	w, ok := g.watched[pid]
	delete(g.watched, pid)
	if ok && g.reaper != nil {
		g.send(fmt.Sprintf("unwatch %d %d\n", pid, w.number))
	}
	g.mu.Unlock()
	if ok && g.cfg.Records != "" {
		if err := os.Remove(recordPath(g.cfg.Records, pid, w)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			g.log.Warn("record of ended process not removed", "pid", pid, "error", err)
		}
	}
}

// Renew extends the lease of supervised children to d from now.
func (g *Reaper) Renew(d time.Duration) { g.RenewUntil(Now().Add(d)) }

// RenewUntil extends the lease to an instant; it never shortens it. A lease granted by a master
// starts when it was requested, not when the answer arrived: take Now().Add(length) before the
// request.
func (g *Reaper) RenewUntil(at Instant) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if at <= g.leaseEnd || g.closed {
		return
	}
	g.leaseEnd = at
	if g.reaper != nil && g.anySupervised() { // otherwise the reaper can keep sleeping
		g.send(leaseLine(at))
	}
}

// anySupervised reports whether a supervised child is watched. The caller holds mu.
func (g *Reaper) anySupervised() bool {
	for _, w := range g.watched {
		if w.supervised {
			return true
		}
	}
	return false
}

// LeaseExpired reports whether there was a lease and it has ended. The reaper then kills all
// supervised children, so none may be started.
func (g *Reaper) LeaseExpired() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.leaseEnd != 0 && Now() >= g.leaseEnd
}

// Close ends the reaper, which first kills whatever is left of the children, and waits for it.
func (g *Reaper) Close() error {
	g.mu.Lock()
	if g.closed {
		g.mu.Unlock()
		return nil
	}
	g.closed = true
	close(g.closing)
	if g.pipe != nil {
		g.send(farewell{}.line()) // a worker that stops gracefully tells the leader itself
		g.pipe.Close()
	}
	g.mu.Unlock()
	g.wg.Wait()
	return nil
}

// PID returns the reaper's process id, or 0 if it is not running.
func (g *Reaper) PID() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.reaper == nil {
		return 0
	}
	return g.reaper.Process.Pid
}

func watchLine(pid int, w child) string {
	return fmt.Sprintf("watch %d %d %d %t %d %d\n", pid, w.number, w.start, w.supervised, w.extension.Until,
		w.extension.Max)
}

func leaseLine(at Instant) string { return fmt.Sprintf("until %d\n", at) }

// startReaper starts a reaper and sends it all watched children. The caller holds mu.
func (g *Reaper) startReaper() {
	if err := g.tryStartReaper(); err != nil {
		g.log.Error("reaper not started, child processes may survive if this worker is killed", "error", err)
		g.retryStart()
	}
}

func (g *Reaper) tryStartReaper() error {
	in, out, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("make the reaper's pipe: %w", err)
	}
	cmd := &exec.Cmd{
		Path: "/proc/self/exe", Args: []string{reaperName, g.cfg.Incarnation, strconv.FormatUint(g.start, 10)},
		Env: []string{"GOMAXPROCS=1", "GOGC=10"}, Dir: "/", Stdin: in, Stderr: os.Stderr,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	err = cmd.Start()
	in.Close()
	if err != nil {
		out.Close()
		return fmt.Errorf("start the reaper: %w", err)
	}
	g.reaper, g.pipe = cmd, out
	g.wg.Go(func() { g.awaitReaper(cmd, out) })
	var all strings.Builder
	all.WriteString(g.farewell.line())
	if g.leaseEnd != 0 {
		all.WriteString(leaseLine(g.leaseEnd))
	}
	for pid, w := range g.watched {
		all.WriteString(watchLine(pid, w))
	}
	g.send(all.String())
	return nil
}

// writeLimit is how long a reaper may leave its pipe unread before it is replaced.
const writeLimit = 2 * time.Second

// send writes to the reaper and replaces it if it does not read. The caller holds mu.
func (g *Reaper) send(lines string) {
	_ = g.pipe.SetWriteDeadline(time.Now().Add(writeLimit))
	if _, err := g.pipe.WriteString(lines); err != nil && !g.closed {
		g.log.Warn("reaper does not respond, replacing it", "pid", g.reaper.Process.Pid, "error", err)
		_ = g.reaper.Process.Kill() // awaitReaper starts another one
	}
}

// awaitReaper waits for the end of a reaper and starts another one, unless the Reaper is closed.
func (g *Reaper) awaitReaper(cmd *exec.Cmd, pipe *os.File) {
	err := cmd.Wait()
	pipe.Close()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reaper, g.pipe = nil, nil
	if g.closed {
		return
	}
	g.log.Warn("reaper ended, restarting it", "pid", cmd.Process.Pid, "error", err)
	g.startReaper()
}

// retryStart tries to start a reaper again after a second. The caller holds mu.
func (g *Reaper) retryStart() {
	g.wg.Go(func() {
		select {
		case <-g.closing:
			return
		case <-time.After(time.Second):
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		if g.reaper == nil && !g.closed {
			g.startReaper()
		}
	})
}

func (g *Reaper) writeRecord(pid int, w child) {
	if g.cfg.Records == "" {
		return
	}
	err := os.WriteFile(recordPath(g.cfg.Records, pid, w), nil, 0o600)
	if errors.Is(err, fs.ErrNotExist) { // the work directory was emptied
		if err = os.MkdirAll(g.cfg.Records, 0o700); err == nil {
			err = os.WriteFile(recordPath(g.cfg.Records, pid, w), nil, 0o600)
		}
	}
	if err != nil {
		g.log.Warn("process not recorded", "pid", pid, "error", err)
	}
}

// recordPath returns the file that records a child. All data is in its name, so that it needs no
// disk block and is never half written.
func recordPath(dir string, pid int, w child) string {
	return filepath.Join(dir, fmt.Sprintf("%d-%d-%d", pid, w.start, w.number))
}
