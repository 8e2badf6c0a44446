package sparkrpc

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/master/submission/ids"
	"github.com/firesteel/firesteel/master/workers"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// Endpoint is org.apache.spark.deploy.master.Master as its peers see it.
type Endpoint struct {
	deps    Deps
	ctx     context.Context // the master
	drivers *registrations
	waiters *registrationWaiters
	refs    sharedRef // of stock Spark Workers

	abandonedDue sync.Map // of *rpcenv.Peer; see killAbandonedLater
}

var (
	_ rpcenv.Endpoint          = (*Endpoint)(nil)
	_ rpcenv.UnreadableHandler = (*Endpoint)(nil)
	_ rpcenv.Watcher           = (*Endpoint)(nil)
)

// Deps is what an Endpoint needs of its master.
type Deps struct {
	fsm.Replica
	Log      *slog.Logger
	Settings config.Master
	Health   health.Settings

	// Ready returns when State has all that was committed before the call. It may be nil.
	Ready func(context.Context) error

	// OtherLeader reports whether another master leads. changed is closed when the leader changes.
	OtherLeader  func() (leads bool, changed <-chan struct{})
	ForwardDelay time.Duration // for tests: instead of forwardDelay

	Peers      *peers.Registry
	Identifier *peers.Identifier
	AppIDs     *ids.Pattern
	Submission *submission.Server
	Workers    func() *workers.Manager // nil while this master does not lead
	// tells the leader that a peer is gone to which it spoke through this master
	Relayed    func(peer wire.Address)
	BoundPorts func() *messages.BoundPortsResponse // of this master
	URL        func() string                       // spark:// of this master
	// Received is called with every message that was handled, by its type, and the error.
	Received func(kind string, err error)
}

// New returns the endpoint of the master that ctx stands for.
func New(ctx context.Context, d Deps) *Endpoint {
	return &Endpoint{deps: d, ctx: ctx, drivers: newRegistrations(), waiters: newRegistrationWaiters()}
}

// Run follows the applications in the state until the master ends.
func (e *Endpoint) Run() {
	_, sub := e.deps.Subscribe()
	defer sub.Close()
	for {
		_, events, err := sub.Next(e.ctx)
		if err != nil {
			return
		}
		for i := range events {
			switch ev := &events[i]; {
			case ev.App != nil && ev.App.Workload() == fsm.WorkloadTasks:
				// Its driver may have the address of another one.
			case ev.Kind == fsm.AppChanged:
				e.drivers.registered(ev.App)
				e.waiters.notify(ev.App)
			case ev.Kind == fsm.AppEnded:
				e.drivers.ended(ev.App)
			}
		}
	}
}

// Receive takes the messages that are sent (docs/internals/spark-protocol.md, "Messages").
func (e *Endpoint) Receive(p *rpcenv.Peer, msg messages.Message) {
	if err := e.check(p, msg); err != nil {
		e.log(msg, p, errors.Join(err, refuseSender(p, msg, err)))
		return
	}
	e.deps.Peers.Add(p)
	switch msg := msg.(type) { // those that need no context of the connection
	case *messages.RegisterApplication:
		e.log(msg, p, e.registerApplication(p, msg))
		return
	case *messages.UnregisterApplication:
		e.log(msg, p, e.unregisterApplication(p, msg))
		return
	}
	ctx := contextOf(e.ctx, p)
	var err error
	switch msg := msg.(type) {
	case *messages.MasterChangeAcknowledged:
		e.deps.Log.Info("application re-attached", "app", msg.AppID)
		e.killAbandonedLater(ctx, p, msg.AppID) // from now on, its requests reach this master
	case *messages.RegisterWorker:
		err = e.registerWorker(ctx, p, msg)
	case *messages.WorkerLatestState:
		err = e.workerLatestState(p, msg)
	case *messages.WorkerSchedulerStateResponse:
		err = e.workerSchedulerState(p, msg)
	case *messages.Heartbeat:
		err = e.heartbeat(p, msg)
	case *messages.WorkerDecommissioning:
		err = e.deps.Propose(ctx, &fsm.DecommissionWorker{ID: msg.ID, Incarnation: msg.ID, At: now()}, nil)
	case *messages.DecommissionWorkers: // those that are not registered are ignored
		err = e.deps.Propose(ctx, &fsm.DecommissionWorkers{IDs: msg.IDs, At: now()}, nil)
	case *messages.DriverStateChanged:
		err = e.driverStateChanged(ctx, p, msg)
	default:
		e.deps.Log.Warn("message not supported", "message", msg.ClassName(), "peer", p.Address().String())
		e.noteRejected(p, msg, unsupported(msg))
	}
	e.log(msg, p, err)
}

// ReceiveAndReply answers asks.
func (e *Endpoint) ReceiveAndReply(p *rpcenv.Peer, msg messages.Message) (messages.Message, error) {
	refused := e.check(p, msg)
	if refused == nil {
		e.deps.Peers.Add(p)
	}
	ctx := contextOf(e.ctx, p)
	if answer, err := e.submission(withOrigin(ctx, p), p, msg, refused); answer != nil {
		e.log(msg, p, err)
		if errors.Is(err, releases.ErrUnsupported) { // such a client cannot read the ref in an answer
			return nil, err
		}
		return answer, nil
	}
	if refused != nil {
		return e.answer(msg, p, refused)
	}
	switch msg := msg.(type) {
	case *messages.RequestExecutors:
		return e.answer(msg, p, e.followUp(ctx, p, msg.AppID, e.requestExecutors(ctx, p, msg)))
	case *messages.KillExecutors:
		return e.answer(msg, p, e.followUp(ctx, p, msg.AppID, e.killExecutors(ctx, msg)))
	case *messages.ExecutorStateChanged:
		// A late report of an unknown executor is answered true, as Spark's Master does.
		err := e.executorStateChanged(ctx, msg)
		if fsm.IsRefusal(err) {
			e.deps.Log.Debug("report changes nothing", "peer", p.Address().String(), "reason", err)
			err = nil
		}
		return e.answer(msg, p, err)
	case *messages.DecommissionWorkersOnHosts:
		return e.decommissionHosts(withOrigin(ctx, p), msg)
	case *messages.BoundPortsRequest:
		return e.deps.BoundPorts(), nil
	case *messages.RequestClearCompletedDriversAndApps:
		return e.answer(msg, p, e.deps.Submission.Clear(withOrigin(ctx, p)))
	case *messages.RequestReadyz:
		return &messages.Boolean{Value: e.deps.Submission.Ready(ctx) == nil}, nil
	}
	err := unsupported(msg)
	e.noteRejected(p, msg, err)
	return nil, err
}

// submission answers Spark's submission client. refused is why the message is not carried out; nil if
// it is. The answer is nil for any other message.
func (e *Endpoint) submission(ctx context.Context, p *rpcenv.Peer, msg messages.Message,
	refused error) (messages.Message, error) {
	switch msg := msg.(type) {
	case *messages.RequestSubmitDriver:
		return e.deps.Submission.SubmitDriver(ctx, p, msg, refused)
	case *messages.RequestKillDriver:
		return e.deps.Submission.KillDriver(ctx, p, msg, refused)
	case *messages.RequestKillAllDrivers:
		return e.deps.Submission.KillAllDrivers(ctx, p, msg, refused)
	case *messages.RequestDriverStatus:
		if refused != nil {
			return &messages.DriverStatusResponse{Exception: &messages.Throwable{Class: "java.lang.Exception",
				Message: refused.Error()}}, refused
		}
		return e.deps.Submission.DriverStatus(ctx, msg)
	}
	return nil, nil
}

// answer is true for what was done, false for what was refused, an error for what may be asked
// again.
func (e *Endpoint) answer(msg messages.Message, p *rpcenv.Peer, err error) (messages.Message, error) {
	e.log(msg, p, err)
	switch {
	case undecided(err):
		return nil, err
	case err != nil:
		e.noteRejected(p, msg, err)
	default:
		e.noteAccepted(p, msg)
	}
	return &messages.Boolean{Value: err == nil}, nil
}

// undecided reports whether a proposal has failed without being refused.
func undecided(err error) bool { return err != nil && !fsm.IsRefusal(err) }

// log counts a message, and logs why it was not carried out. err may be nil.
func (e *Endpoint) log(msg messages.Message, p *rpcenv.Peer, err error) {
	e.deps.Received(kindOf(msg), err)
	switch {
	case err == nil:
	case errors.Is(err, releases.ErrUnknownBuild):
		e.deps.Log.Warn("unsupported Spark version rejected", "message", msg.ClassName(),
			"peer", p.Address().String(), "error", err)
	case fsm.IsRefusal(err):
		if _, repeated := e.lastRejected(p, msg); !repeated {
			e.deps.Log.Info("message refused", "message", msg.ClassName(), "peer", p.Address().String(), "reason", err)
		}
	case errors.Is(err, context.Canceled), errors.Is(err, raftnode.ErrClosed):
		e.deps.Log.Debug("sender or master is gone", "message", msg.ClassName(), "error", err)
	default:
		e.deps.Log.Warn("message not carried out, its sender will send it again", "message", msg.ClassName(),
			"peer", p.Address().String(), "error", err)
	}
}

// kindOf returns the name of a message's class without its package and outer class.
func kindOf(msg messages.Message) string {
	name := msg.ClassName()
	return name[strings.LastIndexAny(name, ".$")+1:]
}

// Disconnected implements rpcenv.Watcher. The leader watches its own connections; it is told if it
// has spoken to this peer through this master.
func (e *Endpoint) Disconnected(p *rpcenv.Peer, _ error) {
	e.drivers.disconnected(p.Done())
	if relayed := e.deps.Peers.Remove(p); relayed && e.ctx.Err() == nil {
		e.deps.Relayed(p.Address())
	}
}

// contextOf returns a context that ends with the master or with the peer's connection: a driver
// that is gone must not be registered late. It is made with the first message of a connection and
// kept with it.
func contextOf(parent context.Context, p *rpcenv.Peer) context.Context {
	if ctx, ok := p.Note.(context.Context); ok {
		return ctx
	}
	ctx, cancel := context.WithCancel(parent)
	p.AfterDone(cancel)
	p.Note = ctx
	return ctx
}

// withOrigin adds the peer to a context, for the audit trail of what people ask for by Spark's RPC.
func withOrigin(ctx context.Context, p *rpcenv.Peer) context.Context {
	o := &history.Origin{User: p.User(), Via: history.ViaSpark, Checked: p.User() != ""}
	if host, _, err := net.SplitHostPort(p.RemoteAddr().String()); err == nil {
		o.Address = host
	}
	return history.WithOrigin(ctx, o)
}

func now() int64 { return time.Now().UnixMilli() }
