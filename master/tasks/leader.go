package tasks

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/master/submission/ids"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// driverGrace is how long a driver may be without a connection before it is looked for. Its application
	// then fails if its port refuses connections, and otherwise after spark.worker.timeout.
	driverGrace = 10 * time.Second
	// electionGrace is the same for the drivers that a new leader has not heard of yet.
	electionGrace = 30 * time.Second
	// checkInterval is the time between two checks for drivers that are gone.
	checkInterval = time.Second
)

// Deps is what a Leader needs of its master.
type Deps struct {
	fsm.Replica
	Log      *slog.Logger
	Settings config.Master
	Health   health.Settings
	Secrets  access.Secrets
	AppIDs   *ids.Pattern
	// Masters returns where all masters serve.
	Masters func() *clusterpb.MasterList
	// NotLeader returns the status that names the leader.
	NotLeader func() error
	// NoProgress returns why this leader fails its progress check, or "". Optional.
	NoProgress func() string
}

// Leader serves the task drivers during one leader's term.
type Leader struct {
	deps Deps
	ctx  context.Context // the term

	mu      sync.Mutex
	drivers map[uint64]*driver // of all live task applications, by App.Seq
}

// driver is the driver of a live application.
type driver struct {
	conn *conn // nil while it has none
	// Without a connection, it has been away since a time, and is not looked for during grace.
	since   time.Time
	grace   time.Duration
	tunnels map[string]*tunnel // by id
}

// New returns the Leader of the term that ctx stands for.
func New(ctx context.Context, d Deps) *Leader {
	return &Leader{deps: d, ctx: ctx, drivers: map[uint64]*driver{}}
}

// Adopt takes over the applications that an earlier leader has registered.
func (l *Leader) Adopt(s *fsm.State) {
	for a := range s.Apps() {
		l.expect(a, electionGrace)
	}
}

// expect waits for the driver of an application for some time.
func (l *Leader) expect(a *fsm.App, grace time.Duration) {
	if a.Workload() != fsm.WorkloadTasks {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.drivers[a.Seq] == nil {
		l.drivers[a.Seq] = &driver{since: time.Now(), grace: grace}
	}
}

// Handle takes a committed change to the driver that it concerns. Events must come in the order of
// their commits.
func (l *Leader) Handle(ev fsm.Event) {
	if ev.App == nil || ev.App.Workload() != fsm.WorkloadTasks {
		return
	}
	switch ev.Kind {
	case fsm.AppChanged:
		l.expect(ev.App, driverGrace)
	case fsm.ExecutorPlaced, fsm.ExecutorChanged, fsm.ExecutorKillRequested:
		l.put(ev.App.Seq, notice{Event: ev})
	case fsm.AppEnded:
		l.put(ev.App.Seq, notice{Event: ev})
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.drivers, ev.App.Seq)
	}
}

func (l *Leader) put(appSeq uint64, n notice) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.drivers[appSeq]; d != nil && d.conn != nil {
		d.conn.notices.Put(n)
	}
}

// connected makes c the connection of its driver, in place of an earlier one.
func (l *Leader) connected(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.drivers[c.app]
	if d == nil {
		d = &driver{}
		l.drivers[c.app] = d
	}
	if d.conn != nil {
		close(d.conn.replaced)
	}
	d.conn = c
}

// disconnected begins to wait for a driver whose connection has ended.
func (l *Leader) disconnected(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.drivers[c.app]; d != nil && d.conn == c {
		d.conn, d.since, d.grace = nil, time.Now(), driverGrace
	}
}

// Run ends the applications of drivers that are gone and tells others why they wait, until the term ends.
func (l *Leader) Run() {
	for delay.For(l.ctx, checkInterval) {
		s := l.deps.State() // before the look: a driver that connects later has a later index
		for _, seq := range l.gone(s) {
			l.endAbandoned(s, seq)
		}
		l.tellWaiting(s)
	}
}

// away returns how long each driver has had no connection, by App.Seq, if its grace has passed.
func (l *Leader) away() map[uint64]time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	away := map[uint64]time.Duration{}
	for seq, d := range l.drivers {
		if d.conn == nil && time.Since(d.since) > d.grace {
			away[seq] = time.Since(d.since)
		}
	}
	return away
}

// gone returns the applications whose drivers have exited, or have been away for spark.worker.timeout.
func (l *Leader) gone(s *fsm.State) (apps []uint64) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for seq, away := range l.away() {
		all.Go(func() {
			a, live := s.AppWithSeq(seq)
			exited := live && !s.DriverUnreachable(a) && l.refuses(a)
			if !live || away >= l.deps.Settings.WorkerTimeout || exited {
				mu.Lock()
				defer mu.Unlock()
				apps = append(apps, seq)
			}
		})
	}
	all.Wait()
	return apps
}

// refuses reports whether nothing listens at the address of an application's driver.
func (l *Leader) refuses(a *fsm.App) bool {
	// On a cluster of several hosts, a loopback address may be that of a client behind an SSH tunnel.
	if a.DriverHost == "" || isLoopback(a.DriverHost) && !isLoopback(l.deps.Settings.Host) {
		return false
	}
	ctx, cancel := context.WithTimeout(l.ctx, checkInterval)
	defer cancel()
	conn, err := resolve.Dial(ctx, config.HostPort(a.DriverHost, a.DriverPort))
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func (l *Leader) endAbandoned(s *fsm.State, seq uint64) {
	a, ok := s.AppWithSeq(seq)
	if !ok {
		l.forget(seq)
		return
	}
	end := fsm.AppFailed
	if d, ok := s.DriverOf(a); ok && d.KillRequested {
		end = fsm.AppKilled
	}
	err := l.deps.Propose(l.ctx, &fsm.FinishApplication{
		AppID: a.ID, AppSeq: a.Seq, State: end, At: now(), Retained: l.deps.Settings.RetainedApplications,
		Message:    "its driver is gone without unregistering: it has no connection to the leader any more",
		DriverGone: true, SeenIndex: s.Index(),
	}, nil)
	if err != nil && l.ctx.Err() == nil {
		l.deps.Log.Warn("end of application not committed, trying again", "app", a.ID, "error", err)
	}
}

// forget drops an application that had ended when its driver connected.
func (l *Leader) forget(seq uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.drivers[seq]; d != nil && d.conn == nil {
		delete(l.drivers, seq)
	}
}

func now() int64 { return time.Now().UnixMilli() }
