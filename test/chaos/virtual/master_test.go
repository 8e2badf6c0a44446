package virtual

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/quorum/progress"
	"github.com/firesteel/firesteel/raftnode"
)

// master is a member of the quorum: a disk, and its process if it runs.
type master struct {
	id      string // and address
	cluster *cluster
	ledger  *ledger
	disk    *disk
	// raftWakesAfter is how long after a thaw only raft's main loop is still frozen.
	raftWakesAfter time.Duration

	mu sync.Mutex
	up *process
}

// process is one process of a master.
type process struct {
	master     *master
	addr       string
	node       *raftnode.Node
	state      *fsm.Machine
	files      *files
	trans      *transport
	gone       chan struct{} // closed at the crash
	leaderTerm atomic.Pointer[leaderTerm]
	host       atomic.Pointer[grayHost] // nil without a progress check
	once       sync.Once
}

func (m *master) running() *process {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.up
}

// start starts a process with the data of the disk.
func (m *master) start() {
	c := m.cluster
	p := &process{master: m, addr: m.id, gone: make(chan struct{})}
	p.state = fsm.New(fsm.Config{Fatal: func(err error) { p.fatal(err) }})
	p.files = openFiles(m.disk, c.random, p.awake)
	p.files.acksEarly = c.cfg.earlyAcks
	if at, ok := p.files.hole(); ok { // hashicorp/raft would panic; on a real disk raftnode checks this
		m.ledger.violate("lost", "%s does not start on its own disk: entry %d is missing", m.id, at)
		return
	}
	p.trans = newTransport(c.net, p, raftnode.ProfileNormal.RPC)
	var machine raftnode.Machine = stateMachine{p.state}
	if c.cfg.sabotage != nil {
		machine = c.cfg.sabotage(m.id, machine)
	}
	node, err := raftnode.OpenOn(raftnode.Config{
		ID: m.id, Machine: &replica{Machine: machine, p: p}, Forwarder: forwarder{p}, Lead: p.lead, Fatal: p.fatal,
		Logger:            logger(m.id),
		Unfit:             p.unfit,
		StallLimit:        c.cfg.stallLimit,
		SnapshotThreshold: 60, SnapshotInterval: 1500 * time.Millisecond, TrailingLogs: c.cfg.trailingLogs(),
	}, raftnode.Parts{Logs: p.files, Stable: p.files, Snapshots: snapshotFiles{p.files}, Transport: p.trans})
	if err != nil {
		m.ledger.violate("start", "%s does not start on its own disk: %v", m.id, err)
		return
	}
	p.node = node
	m.mu.Lock()
	m.up = p
	m.mu.Unlock()
	c.net.change(func() { c.net.procs[m.id] = p })
}

// crash ends the process as a power loss does: nothing that it still does reaches the network, the
// disk or clients.
func (m *master) crash() {
	m.mu.Lock()
	p := m.up
	if p == nil {
		m.mu.Unlock()
		return
	}
	p.once.Do(func() { close(p.gone) })
	p.files.detach() // before another process opens the disk
	m.up = nil
	m.mu.Unlock()
	c := m.cluster
	c.net.change(func() { delete(c.net.procs, m.id); delete(c.net.frozen, m.id) })
	c.closing.Go(func() {
		if err := p.node.Close(); err != nil {
			m.ledger.violate("close", "%s: %v", m.id, err)
		}
	})
}

// freeze freezes the process as SIGSTOP does: messages to it wait, and it sends none. Raft's main
// loop is blocked, so that its timers fire late.
func (m *master) freeze() {
	c := m.cluster
	c.net.change(func() { c.net.frozen[m.id] = true })
	if p := m.running(); p != nil {
		go func() {
			select {
			case p.trans.consumer <- raft.RPC{Command: &blockingRPC{p}, RespChan: make(chan raft.RPCResponse, 1)}:
			case <-p.gone:
			case <-p.trans.closed:
			}
		}()
	}
}

func (m *master) thaw() {
	m.cluster.net.change(func() { delete(m.cluster.net.frozen, m.id) })
}

// blockingRPC is a message that blocks raft's main loop until the process is thawed.
type blockingRPC struct{ p *process }

func (s *blockingRPC) GetRPCHeader() raft.RPCHeader {
	s.p.awake()
	m := s.p.master
	time.Sleep(m.raftWakesAfter + m.cluster.random.upTo(normalLatency)) // other goroutines run before raft
	return raft.RPCHeader{}
}

func (p *process) dead() bool {
	select {
	case <-p.gone:
		return true
	default:
		return false
	}
}

// awake waits until the process is not frozen or has crashed.
func (p *process) awake() { _ = p.awakeWithin(context.Background()) } // which never ends

// awakeWithin is awake with a context.
func (p *process) awakeWithin(ctx context.Context) error {
	if p.dead() {
		return nil
	}
	return p.master.cluster.net.thawed(ctx, p.addr)
}

// fatal ends the process after a fatal error, which only a hung disk may cause. cluster.repair
// starts it again.
func (p *process) fatal(err error) {
	switch {
	case p.dead():
	case errors.Is(err, raftnode.ErrStalled):
		go p.master.crash()
	default:
		p.master.ledger.violate("fatal", "%s: %v", p.addr, err)
	}
}

// stateMachine is the state machine with snapshots, as in package master.
type stateMachine struct{ *fsm.Machine }

func (w stateMachine) Snapshot() (raftnode.MachineSnapshot, error) { return image{w.State()}, nil }

type image struct{ state *fsm.State }

func (i image) Persist(w io.Writer) error { return i.state.Write(w) }
func (i image) Release()                  {}

// replica records everything that a process applies in the ledger.
type replica struct {
	raftnode.Machine
	p *process
}

func (r *replica) Apply(index, term uint64, cmds [][]byte) [][]byte {
	r.p.awake()
	r.p.hangWhile(progress.Apply)
	results := r.Machine.Apply(index, term, cmds)
	if !r.p.dead() {
		r.p.master.ledger.applied(r.p.addr, index, cmds, results)
		if index%digestInterval == 0 {
			r.p.master.ledger.digest(r.p.addr, r.p.state.State())
		}
	}
	return results
}

func (r *replica) Restore(source io.Reader) error {
	if err := r.Machine.Restore(source); err != nil {
		r.p.master.ledger.violate("restore", "%s: %v", r.p.addr, err)
		return err
	}
	r.p.master.ledger.restored(r.p.addr, r.p.state.State())
	return nil
}

// forwarder sends requests of a follower to the leader.
type forwarder struct{ p *process }

func (f forwarder) Forward(ctx context.Context, leaderID, _ string, cmd []byte) (result []byte, index uint64,
	err error) {
	err = f.ask(ctx, leaderID, func(leader *process) (err error) {
		result, index, err = leader.node.ApplyLocal(ctx, cmd)
		return err
	})
	return result, index, err
}

func (f forwarder) ReadIndex(ctx context.Context, leaderID, _ string) (index uint64, err error) {
	err = f.ask(ctx, leaderID, func(leader *process) (err error) {
		index, err = leader.node.ReadIndex(ctx)
		return err
	})
	return index, err
}

// ask sends a request to the leader. It fails if the answer cannot return.
func (f forwarder) ask(ctx context.Context, leaderID string, call func(*process) error) error {
	f.p.awake()
	defer f.p.awake()
	net := f.p.master.cluster.net
	leader, err := net.travel(ctx, f.p, leaderID)
	if err != nil {
		return fmt.Errorf("%w: %w", raftnode.ErrUnavailable, err)
	}
	answer := call(leader)
	if _, err := net.travel(ctx, leader, f.p.addr); err != nil {
		return fmt.Errorf("%w: %w", raftnode.ErrUnavailable, err)
	}
	if errors.Is(answer, raftnode.ErrClosed) {
		return fmt.Errorf("%w: connection closed", raftnode.ErrUnavailable)
	}
	return answer
}

// logger returns a logger to stderr if FIRESTEEL_LOG is set.
func logger(id string) *slog.Logger {
	if os.Getenv("FIRESTEEL_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("master", id)
}
