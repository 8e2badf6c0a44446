package proc

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
)

// Member is a master or a worker, whose process may end and be started again.
type Member struct {
	Name string

	run     *Run
	config  Config
	mu      sync.Mutex
	current *Process
	frozen  atomic.Bool
	ended   atomic.Bool // by Kill or Term
}

// NewMember returns a member whose process does not run yet.
func (r *Run) NewMember(c Config) *Member { return &Member{Name: c.Name, run: r, config: c} }

// Start starts the process unless it runs.
func (m *Member) Start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.current != nil && m.current.Running() {
		return nil
	}
	p, err := m.run.start(m.config, &crashWatch{daemon: true})
	if err != nil {
		return err
	}
	m.current = p
	m.frozen.Store(false)
	m.ended.Store(false)
	return nil
}

// WasKilled reports whether the latest process was ended by Kill or Term.
func (m *Member) WasKilled() bool { return m.ended.Load() }

// Process returns the latest process, or nil before the first Start.
func (m *Member) Process() *Process {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.current
}

// Running reports whether the process runs.
func (m *Member) Running() bool { p := m.Process(); return p != nil && p.Running() }

// Answering reports whether the process runs and is not frozen by Stop.
func (m *Member) Answering() bool { return m.Running() && !m.frozen.Load() }

// Kill kills the process by SIGKILL, not its children, and waits for its end.
func (m *Member) Kill() error {
	p := m.Process()
	if p == nil {
		return nil
	}
	m.ended.Store(true)
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.Done()
	return nil
}

// Stop freezes the process by SIGSTOP. Its connections stay open.
func (m *Member) Stop() error { m.frozen.Store(true); return m.signal(syscall.SIGSTOP) }

// Cont continues a frozen process by SIGCONT.
func (m *Member) Cont() error { m.frozen.Store(false); return m.signal(syscall.SIGCONT) }

func (m *Member) signal(s syscall.Signal) error {
	if p := m.Process(); p != nil {
		return p.Signal(s)
	}
	return nil
}

// Term ends the process by SIGTERM and waits for its end. An exit code other than 0 is an error.
func (m *Member) Term(ctx context.Context) error {
	p := m.Process()
	if p == nil || !p.Running() {
		return nil
	}
	m.ended.Store(true)
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	code, err := p.Wait(ctx)
	if err != nil {
		return fmt.Errorf("after SIGTERM: %w", err)
	}
	if code != 0 {
		return fmt.Errorf("%s ended with code %d after SIGTERM; its log %s ends with\n%s", m.Name, code, p.LogPath,
			p.Tail(15))
	}
	return nil
}
