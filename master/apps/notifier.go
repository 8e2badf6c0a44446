package apps

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// Notifier informs the drivers of all applications during one leader's term. One goroutine for each
// application speaks to its driver, so a driver that is slow or gone does not delay the others.
type Notifier struct {
	deps Deps
	ctx  context.Context // the term
	new  func(a *fsm.App, takeover bool) *driverNotifier

	mu sync.Mutex
	// by App.Seq: an ID may be given again while the last application with it comes to its end
	drivers map[uint64]*driverNotifier
	wg      sync.WaitGroup
}

// Deps is what a Notifier needs of its master.
type Deps struct {
	fsm.Replica
	Log *slog.Logger
	// applications that have ended and are remembered
	Retained int
	// WorkerTimeout is spark.worker.timeout. A silent driver is waited for at least as long.
	WorkerTimeout time.Duration

	Master func() (ref messages.Ref, webUIURL string) // this master
	Peers  *peers.Registry
	Dial   func(ctx context.Context, driver wire.Address, d rpcenv.Dialect) (*rpcenv.Peer, error)
	// Relay sends messages to a driver through a master that it is connected to. Without messages
	// it only checks that.
	Relay        func(ctx context.Context, master string, driver wire.Address, payloads [][]byte) error
	OtherMasters func() []string

	// MayLackAnswer reports whether the driver of an application may still wait for the answer to
	// its registration.
	MayLackAnswer func(a *fsm.App) bool
}

// New returns the Notifier of the term that ctx stands for.
func New(ctx context.Context, d Deps) *Notifier {
	n := &Notifier{deps: d, ctx: ctx, drivers: map[uint64]*driverNotifier{}}
	n.new = n.newDriverNotifier
	return n
}

// Wait returns when nothing of the term is left. The term must have ended.
func (n *Notifier) Wait() { n.wg.Wait() }

// Adopt tells the drivers of all live applications of the new leader. It repeats the end of
// applications that were ended against their drivers' will a moment ago, since the last leader may
// have died before it could tell them.
func (n *Notifier) Adopt(s *fsm.State) {
	p := &pacer{term: n.ctx, began: time.Now()}
	for a := range s.Apps() {
		n.start(a, hostsOf(s, a), p)
	}
	oldest := time.Now().Add(-recentEnds).UnixMilli()
	for c := range s.CompletedApps() {
		if c.App.Ended >= oldest && len(c.App.DriverRef) > 0 {
			n.wg.Go(func() { n.repeatEnd(c.App) })
		}
	}
}

func (n *Notifier) repeatEnd(a *fsm.App) {
	defer goroutines.Recover(n.deps.Log, "application "+a.ID)
	d := n.new(a, false)
	conn, err := d.dialOnce(n.ctx)
	if err != nil {
		return // the driver is gone
	}
	defer conn.close()
	d.tellEndAfterStartup(n.ctx, conn, a)
}

// start begins to inform a driver, unless it is a task driver (package tasks). takeover is nil
// unless the application is adopted from the previous leader.
func (n *Notifier) start(a *fsm.App, hosts usedHosts, takeover *pacer) {
	if a.Workload() == fsm.WorkloadTasks {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, ok := n.drivers[a.Seq]; ok {
		return
	}
	d := n.new(a, takeover != nil)
	d.hosts, d.pacer = hosts, takeover
	n.drivers[a.Seq] = d
	n.wg.Go(func() {
		defer func() {
			n.mu.Lock()
			defer n.mu.Unlock()
			delete(n.drivers, a.Seq)
		}()
		defer goroutines.Recover(n.deps.Log, "application "+a.ID)
		d.run(n.ctx)
	})
}

// Handle takes a committed change to the drivers that it concerns. Events must come in the order of
// their commits.
func (n *Notifier) Handle(ev fsm.Event) {
	switch ev.Kind {
	case fsm.AppChanged:
		n.start(ev.App, usedHosts{incomplete: ev.App.NextExecID > 0}, nil)
	case fsm.AppRegisteredAgain, fsm.ExecutorPlaced, fsm.ExecutorChanged, fsm.AppEnded:
		n.put(ev.App.Seq, notice{Event: ev})
	case fsm.PrivateFilesNoted:
		n.put(ev.App.Seq, notice{waits: view.PrivateFilesWarning(ev.App)})
	case fsm.WorkerRemoved:
		// Drivers would drop the shuffle output of the whole host, including what was migrated to another
		// worker there. Without a shuffle service, a pool's drained worker leaves no output behind.
		if ev.Worker.Leaving() && !ev.Worker.ShuffleService {
			return
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, d := range n.drivers {
			if d.hosts.mayInclude(ev.Worker.Host) {
				d.notices.Put(notice{Event: ev})
			}
		}
	}
}

// Waits tells the driver of an application why it gets no executor.
func (n *Notifier) Waits(a *fsm.App, reason string) { n.put(a.Seq, notice{waits: reason}) }

// Disown tells a driver that an executor without a record is killed, as after a restore. The driver would count
// an unexplained end against the executor's tasks.
func (n *Notifier) Disown(key fsm.ExecutorKey) {
	s := n.deps.State()
	a, live := s.App(key.AppID)
	if !live || key.ID >= a.NextExecID { // a restore skips the IDs that the driver may have seen
		return
	}
	if _, recorded := s.Executor(a, key.ID); !recorded {
		n.put(a.Seq, notice{disowned: &key})
	}
}

func (n *Notifier) put(appSeq uint64, x notice) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if d, ok := n.drivers[appSeq]; ok {
		if x.Kind == fsm.ExecutorPlaced {
			d.hosts.add(x.Executor.WorkerHost)
		}
		d.notices.Put(x)
	}
}

// PeerGone ends a relay to a driver whose connection to another master has ended.
func (n *Notifier) PeerGone(addr wire.Address) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, d := range n.drivers {
		if d.driver == addr {
			d.signalRelayLost()
		}
	}
}

func now() int64 { return time.Now().UnixMilli() }
