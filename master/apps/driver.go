package apps

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

const (
	// driverGrace is how long a driver is waited for that cannot be reached and does not refuse
	// either, unless spark.worker.timeout is longer.
	driverGrace = 60 * time.Second
	dialTimeout = 3 * time.Second
	// recentEnds is how far back a new leader repeats what has ended, since the previous one may
	// not have told it.
	recentEnds = 60 * time.Second
	// AnnouncedLately is how long after an answer another registration of the same driver needs
	// none: a driver registers with all masters at once.
	AnnouncedLately = 5 * time.Second
	// unregisterGrace is how long a new leader waits with a driver that it finds gone and never spoke
	// to: the driver may have unregistered with another master.
	unregisterGrace = 500 * time.Millisecond
	// workerGrace is how long the worker of a driver of cluster mode has to report how the driver has
	// ended, once the driver is gone. A worker needs a moment for it after an election.
	workerGrace = 5 * time.Second
)

// Pauses between attempts to reach a driver. They double up to the last.
const (
	firstDriverRetry = 50 * time.Millisecond
	lastDriverRetry  = 2 * time.Second
)

// driverNotifier speaks to the driver of one application. On a new connection the driver is first
// told all there is to know, since it takes everything more than once, then what changes.
//
// It also notices that a driver is gone: an idle driver is silent, only its connection shows that
// it is there (docs/internals/spark-protocol.md, "Connections").
type driverNotifier struct {
	log         *slog.Logger
	app         *fsm.App
	driver      wire.Address
	readDialect func() (rpcenv.Dialect, error) // from the application's record; nil once it was called
	dialect     rpcenv.Dialect
	dialectErr  error // why dialect is not known
	takeover    bool  // the driver follows another master, or none, and must be told of this one
	notices     *mailbox.Box[notice]
	relayLost   chan struct{} // receives when the master has lost the driver through which it is spoken to
	hosts       usedHosts     // guarded by Notifier.mu
	pacer       *pacer        // nil unless the application was adopted from the previous leader

	state  func() *fsm.State
	master func() (messages.Ref, string)                 // this master's ref and web UI
	find   func() (driverConn, bool)                     // the connection that the driver opened
	dial   func(ctx context.Context) (driverConn, error) // errNoDriver if something else answers
	relay  func(ctx context.Context, d *driverNotifier) (driverConn, error)
	// commitGone commits that the driver is gone. searched is the log index that was applied when
	// it was looked for.
	commitGone    func(ctx context.Context, a *fsm.App, reason string, searched uint64) error
	mayLackAnswer func() bool // see Deps.MayLackAnswer
	workerTimeout time.Duration

	announcedAt   time.Time
	answeredIndex uint64   // the last App.RegisteredAgain that has been answered
	syncedIndex   uint64   // changes up to this index were told when the connection was new
	searchedIndex uint64   // log index that was applied when the driver was last looked for
	ended         *fsm.App // the final record, once its event was taken
	connected     bool     // there was a connection in this term
}

// notice is what a driverNotifier is told: a committed change, or else one of the other fields.
type notice struct {
	fsm.Event
	waits          string           // why the application gets no executor
	decommissioned *fsm.Executor    // the driver is to be told of it again
	disowned       *fsm.ExecutorKey // see Notifier.Disown
}

func (n *Notifier) newDriverNotifier(a *fsm.App, takeover bool) *driverNotifier {
	d := &driverNotifier{
		log: n.deps.Log.With("app", a.ID), app: a, driver: wire.Address{Host: a.DriverHost, Port: a.DriverPort},
		readDialect: func() (rpcenv.Dialect, error) { return peers.Dialect(a.Release, a.DriverRef) },
		takeover:    takeover, notices: mailbox.New[notice](), relayLost: make(chan struct{}, 1), state: n.deps.State,
		master: n.deps.Master, relay: n.relayThrough, answeredIndex: a.RegisteredAgain,
		mayLackAnswer: func() bool { return n.deps.MayLackAnswer(a) },
		workerTimeout: n.deps.WorkerTimeout,
		commitGone: func(ctx context.Context, a *fsm.App, reason string, searched uint64) error {
			return n.deps.Propose(ctx, vanished(n.deps.State(), a, reason, searched, n.deps.Retained), nil)
		},
	}
	d.find = func() (driverConn, bool) { return n.findDriver(d) }
	d.dial = func(ctx context.Context) (driverConn, error) { return n.dialDriver(ctx, d) }
	return d
}

// vanished returns the command that ends an application whose driver is gone.
func vanished(s *fsm.State, a *fsm.App, reason string, searched uint64, retained int) *fsm.FinishApplication {
	end := fsm.AppFailed
	if d, ok := s.DriverOf(a); ok && d.KillRequested {
		end = fsm.AppKilled
	}
	return &fsm.FinishApplication{
		AppID: a.ID, State: end, Message: reason, At: now(), Retained: retained,
		DriverHost: a.DriverHost, DriverPort: a.DriverPort, DriverGone: true, SeenIndex: searched,
	}
}

// errNoDriver means that something answers at a driver's address which is not a driver.
var errNoDriver = errors.New("what answers there is not a Spark driver")

// run works until the application or the term has ended.
func (d *driverNotifier) run(ctx context.Context) {
	backoff := delay.Backoff{First: firstDriverRetry, Max: lastDriverRetry}
	for ctx.Err() == nil {
		conn, reason := d.connect(ctx)
		if conn == nil {
			if ctx.Err() == nil && d.declareGone(ctx, reason) {
				continue
			}
			return
		}
		began := time.Now()
		d.connected = true
		done := d.serve(ctx, conn)
		conn.close()
		if done || d.finishedByDriver(ctx) {
			return
		}
		d.takeover = true
		if time.Since(began) >= lastDriverRetry {
			backoff.Reset()
			continue
		}
		backoff.Wait(ctx) // connections that break at once must not be opened in a spin
	}
}

// current returns the application's record unless it has ended. An ID may be given again, a Seq is
// not.
func (d *driverNotifier) current(s *fsm.State) (*fsm.App, bool) {
	a, ok := s.App(d.app.ID)
	return a, ok && a.Seq == d.app.Seq
}

// serve uses one connection until it breaks. done reports whether there is nothing left to say.
func (d *driverNotifier) serve(ctx context.Context, conn driverConn) (done bool) {
	live, err := d.synchronize(ctx, conn)
	if !live {
		d.tellEnded(ctx, conn)
		return true
	}
	if err != nil {
		d.log.Debug("driver connection broke", "error", err)
		return false
	}
	for {
		notices, ok := d.take(ctx, conn.done())
		if !ok {
			return false
		}
		for _, n := range notices {
			if n.Kind == fsm.AppEnded {
				d.tellEndAfterStartup(ctx, conn, n.App)
				return true
			}
			if err := d.tell(conn, n); err != nil {
				d.log.Debug("driver connection broke", "error", err)
				return false // the next connection begins with what was not told
			}
		}
	}
}

// take waits for notices. It keeps the final record of the application, which no later state has.
func (d *driverNotifier) take(ctx context.Context, done <-chan struct{}) ([]notice, bool) {
	notices, ok := d.notices.Take(ctx, done)
	for _, n := range notices {
		if n.Kind == fsm.AppEnded {
			d.ended = n.App
		}
	}
	return notices, ok
}

// finishedByDriver reports, when a connection has ended, whether the driver had unregistered its
// application: drivers unregister and close their connections at once. The event of that may still
// be on its way.
func (d *driverNotifier) finishedByDriver(ctx context.Context) bool {
	if _, live := d.current(d.state()); live {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	for d.ended == nil {
		if _, ok := d.take(ctx, nil); !ok {
			return false
		}
	}
	return d.ended.State == fsm.AppFinished
}

// tellEnded tells the driver of an application that has ended in the state, while its events may
// still be on their way. A driver whose executors all failed before it was connected learns of
// them. It also learns that it was registered: without that it does not know which application has
// ended, and cannot even unregister it.
func (d *driverNotifier) tellEnded(term context.Context, conn driverConn) {
	ctx, cancel := context.WithTimeout(term, dialTimeout)
	defer cancel()
	if d.announcedAt.IsZero() && !d.replaced() {
		if err := d.announce(conn, false); err != nil {
			d.log.Debug("driver not told of its registration", "error", err)
			return
		}
	}
	for d.ended == nil {
		notices, ok := d.take(ctx, conn.done())
		if !ok {
			return
		}
		for _, n := range notices {
			if err := d.tell(conn, n); err != nil {
				d.log.Debug("driver connection broke", "error", err)
				return
			}
		}
	}
	d.tellEndAfterStartup(term, conn, d.ended)
}

// replaced reports whether another driver has registered from the same address since. What concerns
// this application must not reach that one.
func (d *driverNotifier) replaced() bool {
	a, ok := d.state().AppOfDriver(d.driver.Host, d.driver.Port)
	return ok && a.Seq != d.app.Seq
}

// synchronize tells the driver what the present state has. live is false if the application has
// ended.
func (d *driverNotifier) synchronize(ctx context.Context, conn driverConn) (live bool, err error) {
	s := d.state()
	a, ok := d.current(s)
	if !ok {
		return false, nil
	}
	if err := d.announce(conn, a.RegisteredAgain > d.answeredIndex); err != nil {
		return true, err
	}
	d.answeredIndex = a.RegisteredAgain
	executors := executorsToRepeat(s, a)
	urgent := slices.ContainsFunc(executors, func(e *fsm.Executor) bool { return e.State != fsm.ExecutorRunning })
	for _, e := range executors {
		if d.pacer.omits(e) {
			continue
		}
		if d.pacer != nil && !urgent && d.notices.Len() == 0 {
			d.pacer.wait(d.notices, conn.done())
		}
		if err := ctx.Err(); err != nil { // the next term waits for this one to stop
			return true, err
		}
		if err := conn.send(executorAdded(e)); err != nil {
			return true, err
		}
		if e.State != fsm.ExecutorLaunching {
			if err := d.tellUpdate(conn, e); err != nil {
				return true, err
			}
		}
	}
	d.syncedIndex = s.Index()
	return true, nil
}

// executorsToRepeat returns the executors of which a driver may have missed something.
func executorsToRepeat(s *fsm.State, a *fsm.App) []*fsm.Executor {
	oldest := time.Now().Add(-recentEnds).UnixMilli()
	return slices.DeleteFunc(slices.Collect(s.Executors(a)), func(e *fsm.Executor) bool {
		requested := e.State == fsm.ExecutorKilled && e.ExitStatus == nil && e.Preemption == nil
		// told long ago, or killed at the driver's request, which needs no message
		return e.State.Finished() && (e.Changed < oldest || requested)
	})
}

// announce answers the registration and names this master to a driver that may follow another one.
// Both may be repeated. MasterChanged alone is not enough for a driver that never had the first
// answer (docs/internals/spark-protocol.md, "Changing the master"). asked reports whether the driver has
// registered again, so it lacks the answer.
func (d *driverNotifier) announce(conn driverConn, asked bool) error {
	ref, webUI := d.master()
	if asked || !d.takeover || d.mayLackAnswer() {
		if err := conn.send(&messages.RegisteredApplication{AppID: d.app.ID, Master: ref}); err != nil {
			return err
		}
		d.announcedAt = time.Now()
	}
	if !d.takeover {
		return nil
	}
	return conn.send(&messages.MasterChanged{Master: ref, WebUIURL: webUI})
}

func (d *driverNotifier) tell(conn driverConn, n notice) error {
	switch {
	case n.waits != "":
		return conn.send(waitingMessage(n.waits))
	case n.decommissioned != nil:
		return d.tellAgain(conn, n.decommissioned)
	case n.disowned != nil:
		return conn.send(executorDisowned(n.disowned.ID))
	}
	if n.Index <= d.syncedIndex {
		return nil
	}
	switch n.Kind {
	case fsm.AppRegisteredAgain:
		if time.Since(d.announcedAt) < AnnouncedLately {
			return nil
		}
		return d.announce(conn, true)
	case fsm.ExecutorPlaced:
		return conn.send(executorAdded(n.Executor))
	case fsm.ExecutorChanged:
		return d.tellUpdate(conn, n.Executor)
	case fsm.WorkerRemoved:
		return conn.send(&messages.WorkerRemoved{ID: n.Worker.ID, Host: n.Worker.Host, Reason: n.Message})
	}
	return nil
}

// tellEnd tells the driver that its application has ended, so that it stops
// (Master.removeApplication). A driver that has unregistered knows. Nothing is sent if the driver
// is gone or another one has registered from its address: that would stop the wrong driver.
func (d *driverNotifier) tellEnd(conn driverConn, final *fsm.App) {
	if final.State == fsm.AppFinished || final.DriverGone || d.replaced() {
		return
	}
	reason := final.State.String()
	if diskspace.IsStop(final.Message) {
		reason += ": " + final.Message
	}
	if err := conn.send(&messages.ApplicationRemoved{Reason: reason}); err != nil {
		d.log.Debug("driver not told of its application's end", "error", err)
	}
}

// connect finds a way to the driver. Without one it returns the reason why the driver counts as
// gone.
func (d *driverNotifier) connect(ctx context.Context) (conn driverConn, reason string) {
	since := time.Now()
	backoff := delay.Backoff{First: firstDriverRetry, Max: lastDriverRetry}
	warned := false
	for ctx.Err() == nil {
		d.searchedIndex = d.state().Index()
		if conn, ok := d.find(); ok {
			return conn, ""
		}
		d.loadDialect()
		if d.dialectErr != nil {
			return nil, fmt.Sprintf("its driver at %s cannot be spoken to: %v", d.driver, d.dialectErr)
		}
		conn, err := d.dialOnce(ctx)
		if err == nil {
			return conn, ""
		}
		// A driver behind an address translation may refuse this master and be connected to another
		// one.
		if conn, err := d.relay(ctx, d); err == nil {
			return conn, ""
		}
		if reason := d.certainlyGone(ctx, err); reason != "" {
			return nil, reason
		}
		if _, live := d.current(d.state()); !live {
			return nil, "it has ended"
		}
		if _, refused := errors.AsType[auth.Refusal](err); refused || errors.Is(err, auth.ErrNoSecret) {
			since = time.Now() // the driver is listening: the fault is this master's
			if !warned {
				d.log.Warn("secret of the driver unknown, the application keeps running", "owner", d.app.Owner,
					"error", err)
			}
			warned = true
		}
		if resolve.OutOfResources(err) {
			since = time.Now() // the driver was not dialed
		}
		if silent := time.Since(since); silent >= max(driverGrace, d.workerTimeout) {
			return nil, fmt.Sprintf("its driver at %s cannot be reached for %d s: %v", d.driver,
				int(silent.Seconds()), err)
		}
		if !backoff.Wait(ctx) {
			break
		}
	}
	return nil, ""
}

// certainlyGone returns why the error of a dial proves that the driver is gone, or "".
func (d *driverNotifier) certainlyGone(ctx context.Context, err error) (reason string) {
	const gone = "its driver is gone without unregistering"
	switch {
	case errors.Is(err, syscall.ECONNREFUSED) && !d.vouchedFor():
		reason = fmt.Sprintf("%s: nothing listens at %s", gone, d.driver)
	case errors.Is(err, errNoDriver):
		reason = fmt.Sprintf("%s: at %s %v", gone, d.driver, errNoDriver)
	default:
		return ""
	}
	if !d.connected && d.takeover {
		delay.For(ctx, unregisterGrace)
	}
	return reason
}

// vouchedFor reports whether a refused connection may come from a firewall: this leader has seen no connection of the
// driver end, its worker has reported no exit, and it has registered no later application.
func (d *driverNotifier) vouchedFor() bool {
	s := d.state()
	driver, running := s.DriverOf(d.app)
	if !running || d.connected || driver.Ending() {
		return false
	}
	for a := range s.AppsOfDriver(driver) {
		if a.Seq > d.app.Seq {
			return false
		}
	}
	return true
}

// loadDialect finds out how to speak to the driver on a connection that it has not opened.
func (d *driverNotifier) loadDialect() {
	if d.readDialect == nil {
		return
	}
	d.dialect, d.dialectErr = d.readDialect()
	d.readDialect = nil
	if d.dialectErr != nil {
		d.log.Error("driver reachable only on its own connection", "error", d.dialectErr)
	}
}

func (d *driverNotifier) dialOnce(ctx context.Context) (driverConn, error) {
	d.loadDialect()
	if d.dialectErr != nil {
		return nil, d.dialectErr
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return d.dial(ctx)
}

// declareGone ends the application of a driver that is gone, as FAILED; Spark's Master calls it
// FINISHED. back reports whether the driver must be looked for again: one has registered since the
// last search, or its worker is a suspect, which keeps its work until the timeout.
//
// A driver of cluster mode takes its application with it, in its own final state. So its worker is
// waited for: a driver may have done its work, and have unregistered while there was no leader.
func (d *driverNotifier) declareGone(ctx context.Context, reason string) (back bool) {
	d.awaitDriverEnd(ctx)
	if d.ended == nil && d.state().DriverUnreachable(d.app) {
		return true
	}
	for ctx.Err() == nil {
		if _, live := d.current(d.state()); !live {
			return false
		}
		err := d.commitGone(ctx, d.app, reason, d.searchedIndex)
		switch fsm.RefusalCode(err) {
		case fsm.CodeOK:
		case fsm.CodeDriverReturned:
			return true
		default:
			return false
		}
		if err == nil {
			return false
		}
		d.log.Warn("end of application not committed, trying again", "error", err)
		if !delay.For(ctx, lastDriverRetry) {
			return false
		}
	}
	return false
}

// awaitDriverEnd waits until the end of a driver of cluster mode has ended the application, for at
// most workerGrace. A worker that restarts its agent has the exit code, and gets that time afterwards.
func (d *driverNotifier) awaitDriverEnd(ctx context.Context) {
	for ctx.Err() == nil && d.ended == nil {
		before := d.agentOfDriver()
		d.awaitReport(ctx)
		if after := d.agentOfDriver(); after == (fsm.WorkerAgent{}) || after == before && after.RestartingSince == 0 {
			return
		}
	}
}

// agentOfDriver returns the agent of the worker that runs the driver; zero if there is none.
func (d *driverNotifier) agentOfDriver() fsm.WorkerAgent {
	s := d.state()
	if a, live := d.current(s); live {
		if driver, ok := s.DriverOf(a); ok {
			if w, ok := s.Worker(driver.WorkerID); ok {
				return w.Agent
			}
		}
	}
	return fsm.WorkerAgent{}
}

func (d *driverNotifier) awaitReport(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, workerGrace)
	defer cancel()
	for d.ended == nil {
		s := d.state()
		a, live := d.current(s)
		if !live {
			return
		}
		if _, ok := s.DriverOf(a); !ok {
			return
		}
		if _, ok := d.take(ctx, nil); !ok {
			return
		}
	}
}

func (d *driverNotifier) signalRelayLost() { mailbox.Signal(d.relayLost) }
