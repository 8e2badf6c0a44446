package workers

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/workers/dispatch"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// Spark's own Worker registers with every master that it knows. The leader answers on the
// connection that the worker opened, or opens one. The worker then sends an inventory, and only
// then is it used: it must not be sent a launch that it may have already (docs/internals/spark-protocol.md,
// "Launching executors").

// Registered returns the answer to a worker whose registration was committed before. asked is the
// address at which the worker knows this master.
func (m *Manager) Registered(workerID string, asked wire.Address) *messages.RegisteredWorker {
	// The first copy may have come through another master a moment ago. Then this is the first
	// answer after all.
	_, used := m.deps.Dispatcher.Conn(workerID)
	return m.registeredWorker(used, asked)
}

func (m *Manager) registeredWorker(duplicate bool, asked wire.Address) *messages.RegisteredWorker {
	ref := m.deps.Master.Ref
	if asked.Host == "" {
		asked = ref.Address()
	}
	return &messages.RegisteredWorker{Master: ref, WebUIURL: m.deps.Master.WebUIURL, MasterAddress: asked,
		Duplicate: duplicate}
}

// announce answers a worker's registration or, with takeover, tells it of the new leader.
func (m *Manager) announce(w *fsm.Worker, takeover bool) {
	msg := messages.Message(m.registeredWorker(false, m.dialedBy(w.ID)))
	if takeover {
		msg = &messages.MasterChanged{Master: m.deps.Master.Ref, WebUIURL: m.deps.Master.WebUIURL}
	}
	m.deps.Tasks.GoRecord("worker "+w.ID, func() {
		p, err := m.connect(m.ctx, w)
		if err == nil {
			err = peers.Send(m.ctx, p, peers.Worker, msg)
		}
		if err != nil && m.ctx.Err() == nil {
			m.deps.Log.Warn("Spark worker not reached", "worker", w.ID, "error", err)
			m.deps.Monitor.CheckID(m.ctx, w.ID)
		}
	})
}

const (
	// A new leader tells unpacedWorkers stock Spark Workers of itself at once, and then one every
	// announceInterval.
	unpacedWorkers   = 100
	announceInterval = 2 * time.Millisecond
)

// announceTakeover tells the stock Spark Workers of a new leader. Most register again by themselves
// before their turn, unless the previous leader is still running or its host is unreachable.
func (m *Manager) announceTakeover(s *fsm.State) {
	announced := 0
	for w := range s.Workers() {
		if w.Kind != fsm.WorkerJVM || w.State == fsm.WorkerDead || m.deps.Monitor.HasSession(w.ID) {
			continue
		}
		m.announce(w, true)
		if announced++; announced >= unpacedWorkers && !delay.For(m.ctx, announceInterval) {
			return
		}
	}
}

// dialTimeout bounds how long a connection to a worker takes.
const dialTimeout = 3 * time.Second

// connect returns the connection that a worker opened, or opens one that lasts as long as the term.
func (m *Manager) connect(ctx context.Context, w *fsm.Worker) (*rpcenv.Peer, error) {
	addr := wire.Address{Host: w.Host, Port: w.Port}
	if p, ok := m.deps.Peers.Find(addr); ok {
		return p, nil
	}
	dialect, err := peers.WorkerDialect(w)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	p, err := m.deps.Prober.Dial(ctx, addr, dialect)
	if err != nil {
		return nil, err
	}
	forget := context.AfterFunc(m.ctx, p.Close)
	p.AfterDone(func() { forget() })
	return p, nil
}

// TakeInventory commits what one of Spark's own workers says it runs, and begins to use the worker.
func (m *Manager) TakeInventory(p *rpcenv.Peer, report *fsm.WorkerReport) error {
	if err := m.deps.Propose(m.ctx, report, nil); err != nil {
		return err
	}
	inv := dispatch.Inventory{Drivers: report.Drivers}
	apps := map[string]bool{}
	for _, e := range report.Executors {
		inv.Executors = append(inv.Executors, fsm.ExecutorKey{AppID: e.AppID, ID: e.ID})
		apps[e.AppID] = true
	}
	inv.Apps = slices.Collect(maps.Keys(apps))
	m.attach(report.ID, p, inv)
	return nil
}

func (m *Manager) attach(workerID string, p *rpcenv.Peer, inv dispatch.Inventory) {
	m.deps.Monitor.Heard(workerID)
	// A worker sends several inventories, also on different connections, if it registers through several
	// masters or while a new leader dials it. A connection in use stays attached as long as it works:
	// on another one, a kill could overtake its launch.
	broken := m.brokenConn(workerID, p)
	m.attaching.Lock()
	defer m.attaching.Unlock()
	if old, ok := m.deps.Dispatcher.Conn(workerID); ok {
		if conn, ok := old.(*sparkWorkerConn); ok && conn != broken {
			m.loseUnconfirmed(workerID, conn, m.deps.Dispatcher.Attach(workerID, workerID, conn, inv))
			return
		}
	}
	conn := newSparkWorkerConn(m.ctx, m.deps.Log.With("worker", workerID), p, m.deps.Master.URL,
		func() { m.deps.Monitor.CheckID(m.ctx, workerID) })
	conn.nameAfterDriver, conn.route = m.deps.Settings.UseDriverIDAsAppName, m.routeOf(workerID)
	conn.masters = m.masters
	if w, ok := m.deps.State().Worker(workerID); ok {
		conn.releases = releases.MostExact(w.Releases)
	}
	m.loseUnconfirmed(workerID, conn, m.deps.Dispatcher.Attach(workerID, workerID, conn, inv))
	m.deps.Reschedule()
}

// oldConnTimeout is how long a worker's earlier connection may take to show that it works.
const oldConnTimeout = 2 * time.Second

// brokenConn returns the connection in use if that is not p and the worker does not answer on it.
func (m *Manager) brokenConn(workerID string, p *rpcenv.Peer) *sparkWorkerConn {
	old, _ := m.deps.Dispatcher.Conn(workerID)
	conn, ok := old.(*sparkWorkerConn)
	if !ok || conn.peer == p {
		return nil
	}
	ctx, cancel := context.WithTimeout(m.ctx, oldConnTimeout)
	defer cancel()
	if exists, err := peers.Exists(ctx, conn.peer, peers.Worker); err == nil && exists {
		return nil
	}
	return conn
}

// loseUnconfirmed commits launches as lost whose outcome is unknown: the worker may have been told
// to start them, and they may have ended without a report that reached a master. Others are placed
// under new IDs.
func (m *Manager) loseUnconfirmed(workerID string, conn dispatch.Conn, u dispatch.Unconfirmed) {
	if len(u.Executors) > 0 {
		m.deps.Tasks.GoRecord("worker "+workerID, func() { m.loseExecutors(workerID, u.Executors) })
	}
	if len(u.Drivers) > 0 {
		m.deps.Tasks.GoRecord("worker "+workerID, func() { m.loseRuns(workerID, conn, u.Drivers) })
	}
}

// Heartbeat takes a heartbeat of one of Spark's own workers. It reports whether the worker has to
// register again, since it counts as dead or has sent no inventory in this term.
func (m *Manager) Heartbeat(workerID string) (reconnect bool) {
	w, ok := m.deps.State().Worker(workerID)
	switch {
	case !ok:
		m.deps.Log.Warn("heartbeat of an unknown worker", "worker", workerID)
		return false
	case w.State == fsm.WorkerDead:
		m.deps.Log.Info("heartbeat of a dead worker, asking it to register again", "worker", workerID)
		return true
	}
	m.deps.Monitor.Heard(workerID)
	if _, used := m.deps.Dispatcher.Conn(workerID); !used {
		m.deps.Log.Info("heartbeat of a worker without inventory, asking it to register again", "worker", workerID)
		return true
	}
	return false
}

// HeardOfExecutor takes a report about an executor as a heartbeat of its worker: one that is
// busy need not be probed.
func (m *Manager) HeardOfExecutor(appID string, id int) {
	s := m.deps.State()
	if a, ok := s.App(appID); ok {
		if x, ok := s.Executor(a, id); ok {
			m.deps.Monitor.Heard(x.WorkerID)
		}
	}
}
