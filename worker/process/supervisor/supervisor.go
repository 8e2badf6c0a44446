package supervisor

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/priority"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/worker/process/greeter"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
)

// Config configures a supervisor.
type Config struct {
	// Args is the worker's command line. Agents get it over their socket, so that other users cannot read it.
	Args []string
	// Data is passed to every agent.
	Data []byte
	// FinalCodes are exit codes after which an agent is not restarted: the worker exits with them.
	FinalCodes []int
	// GiveUpAfter is how long agents may fail before the worker stops; default 10 minutes.
	GiveUpAfter time.Duration
	Logger      *slog.Logger
}

const (
	// stableAfter is how long an agent must have been ready for earlier failures to be forgotten.
	stableAfter = 10 * time.Second
	// immediateRestarts is how many failures in a row are followed by a restart without delay.
	immediateRestarts = 2
	firstBackOff      = 100 * time.Millisecond
	maxBackOff        = 5 * time.Second
	// loadTimeout bounds how long the agent of a reload may take before it asks to take over.
	loadTimeout = time.Minute
	// detachTimeout is how long an agent may take to make way for the next one before it is killed.
	detachTimeout = 5 * time.Second
	// adoptTimeout bounds how long the agent of a reload may take from its takeover until it is ready.
	adoptTimeout = 15 * time.Second
	// killGrace is the time between SIGTERM and SIGKILL for processes that no agent has stopped.
	killGrace = 10 * time.Second
)

// supervisor runs agents. Except for state and events, its fields belong to the goroutine of loop.
type supervisor struct {
	cfg       Config
	log       *slog.Logger
	state     *state
	events    chan func()
	signals   chan os.Signal
	started   uint64 // of this process, see procstat.Stat
	installed string // path of the binary that a reload starts

	program    *program // of the last agent that was ready
	previous   *program // before a reload, until an agent of the new one is stable; otherwise nil
	generation uint32
	active     *agent // has the state; nil between two agents
	next       *agent // has not taken over yet
	everReady  bool

	greetKey     string // of the listener
	greeting     []byte
	stopGreeting func() // nil while an agent is ready
	drainSignal  syscall.Signal

	failures   int         // in a row
	backOff    *time.Timer // until the next agent is started; nil if none is due
	giveUp     *time.Timer // nil while the agent is stable
	rollback   string      // why a reload has failed after its predecessor was told to exit
	wantReload bool        // as soon as that is possible
	wantDrain  bool        // until an agent has confirmed it
	stopping   bool

	done bool
	code int
}

// Run runs agents until the worker stops, and returns its exit code. It handles the signals of this
// process, which must exit afterwards.
func Run(cfg Config) (code int, err error) {
	cfg.GiveUpAfter = cmp.Or(cfg.GiveUpAfter, 10*time.Minute)
	log := cmp.Or(cfg.Logger, slog.Default())
	s := &supervisor{cfg: cfg, log: log, state: &state{log: log, entries: map[string]*entry{}},
		events: make(chan func(), 16), signals: make(chan os.Signal, 16)}
	self, err := procstat.Read(os.Getpid())
	if err != nil {
		return 0, fmt.Errorf("read this process's start time: %w", err)
	}
	s.started = self.Start
	if s.installed, err = installedPath(cfg.Args[0]); err != nil {
		return 0, fmt.Errorf("find the installed binary: %w", err)
	}
	if s.program, err = openProgram(ownProgram); err != nil {
		return 0, err
	}
	s.program.path = s.installed
	limitRuntime()
	s.notifySignals()

	runtime.LockOSThread() // keeps the loop, whose priority is lower, off the thread that ps shows
	defer runtime.UnlockOSThread()
	result := make(chan error)
	go func() { result <- s.loop() }()
	err = <-result
	return s.code, err
}

func (s *supervisor) loop() error {
	// Never unlocked: agents get their parent death signal when this thread ends.
	runtime.LockOSThread()
	if err := priority.LowerThread(); err != nil { // each agent raises its own
		s.log.Warn("priority of the agent not reset", "error", err)
	}
	if err := s.start(s.program, First, ""); err != nil {
		return err
	}
	for !s.done {
		select {
		case event := <-s.events:
			event()
		case sig := <-s.signals:
			s.signalled(sig.(syscall.Signal))
		}
	}
	for _, a := range []*agent{s.active, s.next} {
		if a != nil {
			a.kill()
		}
	}
	s.state.close(killGrace)
	cgroups.RemoveOwn()
	return nil
}

// post runs a function in the loop.
func (s *supervisor) post(event func()) { s.events <- event }

// after runs a function in the loop after a delay.
func (s *supervisor) after(d time.Duration, event func()) *time.Timer {
	return time.AfterFunc(d, func() { s.post(event) })
}

func (s *supervisor) exit(code int) { s.done, s.code = true, code }

func (s *supervisor) start(p *program, reason Reason, detail string) error {
	s.generation++
	a, err := startAgent(p, Hello{Version: version, PID: os.Getpid(), Args: s.cfg.Args, Data: s.cfg.Data,
		Generation: s.generation, Reason: reason, Detail: detail, Settings: p.settings})
	if err != nil {
		return err
	}
	s.next, s.backOff = a, nil
	go s.serve(a)
	return nil
}

// serving reports whether an agent is ready and is not about to exit.
func (s *supervisor) serving() bool {
	a := s.active
	return a != nil && a.ready && !a.detaching && !a.stopSent && !a.exiting
}

// agentSent handles the messages that concern an agent's life cycle.
func (s *supervisor) agentSent(a *agent, m message) {
	switch m.Kind {
	case kindTakeOver:
		a.takeOver = m.ID
		s.handOver()
	case kindReady:
		s.agentReady(a, m)
	case kindReload:
		if a == s.active && s.next == nil {
			s.reload()
		}
	case kindExiting:
		if a.exiting = true; a == s.active {
			s.cancelReload()
		}
	case kindDrained:
		s.wantDrain, a.drainSent = false, false
	case kindFailed:
		if m.Failure != nil {
			a.problem = cmp.Or(a.problem, m.Failure.Text)
		}
	}
}

// handOver gives the state to the next agent if it has asked for it, or makes way for that.
func (s *supervisor) handOver() {
	a, old := s.next, s.active
	switch {
	case a == nil || a.takeOver == 0:
	case old == nil:
		s.active, s.next = a, nil
		s.state.handOver(a, a.takeOver)
		if a.hello.Reason == Reloaded {
			s.killUnless(a, adoptTimeout, func() bool { return a.ready })
		}
	case s.serving() && !s.stopping:
		old.detaching = true
		old.notify(Detach, "")
		s.killUnless(old, detachTimeout, func() bool { return false })
	}
}

// killUnless kills an agent that has not got far enough after a time.
func (s *supervisor) killUnless(a *agent, timeout time.Duration, done func() bool) {
	s.after(timeout, func() {
		if (a == s.active || a == s.next) && !done() {
			a.problem = cmp.Or(a.problem, fmt.Sprintf("no response within %s", timeout))
			s.log.Warn("agent does not respond, killing it", "pid", a.cmd.Process.Pid, "waited", timeout)
			a.kill()
		}
	})
}

func (s *supervisor) agentReady(a *agent, m message) {
	if a != s.active || a.ready {
		return
	}
	a.ready, s.everReady = true, true
	if s.program != a.program {
		s.dropPrevious()
		s.previous, s.program = s.program, a.program
	}
	s.program.settings, s.greetKey, s.greeting = m.Settings, m.Key, m.Value
	s.state.setFarewell(m.Farewell)
	s.state.memory.soon()
	if s.stopGreeting != nil {
		s.stopGreeting()
		s.stopGreeting = nil
	}
	s.setDrainSignal(syscall.Signal(m.Number))
	a.send(message{Kind: kindReply, ID: m.ID})
	s.notifyReady(a.hello)
	s.after(stableAfter, func() {
		if a != s.active {
			return
		}
		s.failures = 0
		s.dropPrevious()
		if s.giveUp != nil {
			s.giveUp.Stop()
			s.giveUp = nil
		}
	})
	s.deliver()
}

func (s *supervisor) dropPrevious() {
	if s.previous != nil {
		s.previous.close()
		s.previous = nil
	}
}

// deliver carries out what signals have requested, as far as that is possible now. An agent may be dead
// already, so a request stays open until one has confirmed it.
func (s *supervisor) deliver() {
	switch {
	case s.serving() && s.stopping:
		s.active.notify(Stop, "")
		s.active.stopSent = true
		s.cancelReload()
	case s.serving():
		if s.wantDrain && !s.active.drainSent {
			s.active.drainSent = true
			s.active.notify(Drain, "")
		}
		if s.wantReload && s.next == nil {
			s.reload()
		}
	case s.active != nil || s.next != nil: // when that is ready, or has failed
	case s.stopping:
		if s.failures > immediateRestarts { // otherwise the next agent stops the worker gracefully
			s.exit(0)
		}
	case s.wantReload:
		s.reload()
	}
}

// reload starts the installed binary. The active agent keeps running until that asks to take over.
func (s *supervisor) reload() {
	s.wantReload = false
	if s.stopping || s.active != nil && s.active.exiting {
		s.reloadFailed("the worker is stopping")
		return
	}
	s.log.Info("reloading the agent", "binary", s.installed)
	s.notifySystemd(daemon.SdNotifyReloading, statusReloading, "")
	p, err := openProgram(s.installed)
	if err == nil {
		if err = s.start(p, Reloaded, ""); err != nil {
			p.close()
		}
	}
	if err != nil {
		s.reloadFailed(err.Error())
		return
	}
	a := s.next
	s.killUnless(a, loadTimeout, func() bool { return a.takeOver != 0 })
}

// reloadFailed reports a reload that has not interrupted the active agent.
func (s *supervisor) reloadFailed(reason string) {
	s.log.Error("reload failed, keeping the previous binary", "binary", s.installed, "error", reason)
	s.notifySystemd(daemon.SdNotifyReady, statusReloadFailed, reason)
	if s.active != nil {
		s.active.notify(ReloadFailed, reason)
	}
}

func (s *supervisor) cancelReload() {
	if s.next != nil {
		s.next.problem = "the worker is stopping"
		s.next.kill()
	}
}

// agentExited starts the greeting as soon as an agent's process is gone.
func (s *supervisor) agentExited(a *agent) {
	if a != s.active || !s.everReady || a.exiting || s.stopGreeting != nil {
		return
	}
	listener, err := s.state.file(s.greetKey)
	if err == nil {
		s.stopGreeting, err = greeter.Greet(listener, s.greeting)
	}
	if err != nil {
		s.log.Error("restart not announced, the leader may mark this worker lost", "error", err)
	}
}

// agentEnded decides what follows an agent.
func (s *supervisor) agentEnded(a *agent) {
	if a.program != s.program {
		a.program.close()
	}
	if a == s.active {
		s.active = nil
	} else {
		s.next = nil
	}
	failedReload := a.hello.Reason == Reloaded && !a.ready
	switch {
	case !s.everReady || a.exiting || !failedReload && slices.Contains(s.cfg.FinalCodes, a.exitCode()):
		s.exit(a.exitCode())
	case failedReload:
		s.reloadEnded(a)
	case s.next != nil:
		s.handOver()
	case s.rollback != "":
		s.restart(RolledBack, s.rollback)
	case s.previous != nil && a.status.Exited(): // by itself, so the new binary is to blame
		reason := "the new agent exited soon after its start: " + a.outcome()
		s.log.Error("reload failed, restarting the previous binary", "binary", s.installed, "error", reason)
		s.program.close()
		s.program, s.previous = s.previous, nil
		s.restart(RolledBack, reason)
	default:
		s.log.Error("agent exited, restarting it", "pid", a.cmd.Process.Pid, "error", a.outcome())
		reason := Crashed
		if !a.ready && a.hello.Reason == RolledBack {
			reason = RolledBack
		}
		s.restart(reason, a.outcome())
	}
}

// reloadEnded handles an agent of the installed binary that has exited before it was ready.
func (s *supervisor) reloadEnded(a *agent) {
	reason := a.outcome()
	if a.problem == "" {
		reason = fmt.Sprintf("%s did not start as an agent: %s", a.program.path, reason)
	}
	if s.active != nil && !s.active.detaching {
		s.reloadFailed(reason)
		s.deliver()
		return
	}
	s.log.Error("reload failed, restarting the previous binary", "binary", s.installed, "error", reason)
	s.rollback = reason
	if s.active == nil {
		s.restart(RolledBack, reason)
	}
}

// restart starts the binary of the last agent that was ready, after a delay if agents keep failing.
func (s *supervisor) restart(reason Reason, detail string) {
	s.rollback = ""
	if s.giveUp == nil {
		var timer *time.Timer
		timer = s.after(s.cfg.GiveUpAfter, func() {
			if s.giveUp == timer {
				s.log.Error("agent keeps failing, stopping the worker", "for", s.cfg.GiveUpAfter)
				s.exit(1)
			}
		})
		s.giveUp = timer
	}
	s.failures++
	var timer *time.Timer
	timer = s.after(backOff(s.failures), func() {
		if s.backOff != timer { // a reload has started an agent meanwhile
			return
		}
		if err := s.start(s.program, reason, detail); err != nil {
			s.log.Error("agent not started", "error", err)
			s.restart(reason, detail)
		}
	})
	s.backOff = timer
	s.deliver()
}

// backOff returns the delay after the n-th failure in a row.
func backOff(n int) (wait time.Duration) {
	for ; n > immediateRestarts && wait < maxBackOff; n-- {
		wait = delay.Backoff{First: firstBackOff, Max: maxBackOff}.After(wait)
	}
	return wait
}

// ReloadSignal makes a worker replace its agent, unless it is configured as the drain signal.
const ReloadSignal = syscall.SIGUSR1

func (s *supervisor) notifySignals() {
	signal.Notify(s.signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, ReloadSignal)
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signal.Notify(s.signals, syscall.SIGHUP)
	}
}

func (s *supervisor) setDrainSignal(sig syscall.Signal) {
	if s.drainSignal = sig; sig != 0 {
		signal.Notify(s.signals, sig)
	}
}

func (s *supervisor) signalled(sig syscall.Signal) {
	switch sig {
	case s.drainSignal:
		s.wantDrain = true
		s.notifySystemd("", statusDrain, "")
	case ReloadSignal:
		s.wantReload = true
	case syscall.SIGQUIT: // the agent prints its goroutines and exits
		s.forward(sig)
		return
	case syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP:
		if s.stopping { // a second signal ends the worker at once
			signal.Reset(sig)
			_ = syscall.Kill(os.Getpid(), sig)
			return
		}
		s.stopping = true
		if !s.everReady {
			s.forward(sig) // it may be waiting for a master or for the shuffle service
		}
	}
	s.deliver()
}

// forward sends a signal to the agent, with which the worker then exits.
func (s *supervisor) forward(sig syscall.Signal) {
	a := cmp.Or(s.active, s.next)
	if a == nil {
		s.exit(128 + int(sig))
		return
	}
	a.exiting = true
	_ = a.cmd.Process.Signal(sig) // it may have exited
}
