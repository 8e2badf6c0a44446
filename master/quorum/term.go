package quorum

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Term is what the leader does for the quorum in one term: it adds masters, gives and takes votes,
// and compares the masters' states.
type Term struct {
	m    *Member
	log  *slog.Logger
	ctx  context.Context
	term uint64
	deps TermDeps

	autopilot  *raftnode.Autopilot
	outsiders  *outsiders
	stateCheck *stateCheck
	files      atomic.Pointer[fileSummary] // of the latest census; nil before the first
	removing   sync.Mutex                  // held while a master's removal is checked and committed
}

// TermDeps is what a Term needs of the leader.
type TermDeps struct {
	SetMasters     func(*clusterpb.MasterList)        // tells the workers which masters there are
	RefusedWorkers func() []*clusterpb.RefusedWorkers // for operators
}

// NewTerm begins a term in which this master leads. End must be called at its end.
func (m *Member) NewTerm(ctx context.Context, term uint64, log *slog.Logger, deps TermDeps) *Term {
	d := &Term{m: m, log: log, ctx: ctx, term: term, deps: deps, outsiders: newOutsiders(log)}
	d.autopilot = raftnode.NewAutopilot(raftnode.AutopilotConfig{Node: m.node, Settings: m.autopilot,
		Ask: m.askPosition, MayRemove: d.mayDrop, Logger: log})
	d.stateCheck = &stateCheck{d: d}
	deps.SetMasters(m.MasterAddresses())
	m.term.Store(d)
	return d
}

// Run starts the work.
func (d *Term) Run(g *goroutines.Group) {
	g.Go(d.recordFailover)
	g.Go(func() { d.autopilot.Run(d.ctx) })
	g.Go(func() { d.stateCheck.run(d.ctx) })
	g.Go(func() { d.followFiles(d.ctx) })
	g.Go(func() { d.reconcileMasters(d.ctx) })
}

// End is called when this master leads no more.
func (d *Term) End() { d.m.term.Store(nil) }
