package workers

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/workers/dispatch"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// sparkWorkerConn is a connection to a stock Spark Worker. It has no goroutine while it is idle.
type sparkWorkerConn struct {
	url  string // of this master
	log  *slog.Logger
	peer *rpcenv.Peer
	box  *mailbox.Box[messages.Message]
	end  <-chan struct{}
	stop func()

	nameAfterDriver bool              // see nameAfterDriver
	route           map[string]string // see routeOf
	masters         *masterList
	releases        []string // labels of the worker's release
}

var _ dispatch.Conn = (*sparkWorkerConn)(nil)

// newSparkWorkerConn returns a connection that is in use until Close or the end of term. If the peer's
// connection ends before that, broken is called after the worker's last message has been handled.
func newSparkWorkerConn(
	term context.Context, log *slog.Logger, p *rpcenv.Peer, url string, broken func(),
) *sparkWorkerConn {
	inUse, stop := context.WithCancel(term)
	open, end := context.WithCancel(inUse)
	c := &sparkWorkerConn{url: url, log: log, peer: p, stop: stop, end: open.Done()}
	c.box = mailbox.NewServed(c.sendAll)
	forgetDone := p.AfterDone(end)
	forgetServed := p.AfterServed(func() {
		defer stop()
		if end(); inUse.Err() == nil {
			broken()
		}
	})
	context.AfterFunc(inUse, func() { // the peer's connection may outlive many terms
		forgetDone()
		forgetServed()
	})
	return c
}

// sendAll sends messages unless the connection has ended.
func (c *sparkWorkerConn) sendAll(msgs []messages.Message) {
	if delay.Closed(c.end) {
		return
	}
	for _, msg := range msgs {
		err := goroutines.Catch(c.log, msg.ClassName(), func() error { return c.peer.Send(peers.Worker, msg) })
		if err != nil {
			c.log.Warn("message not sent to Spark worker", "message", msg.ClassName(), "error", err)
		}
	}
}

// LaunchExecutor implements dispatch.Conn.
func (c *sparkWorkerConn) LaunchExecutor(a *fsm.App, e *fsm.Executor) {
	d, err := messages.DecodeApplicationDescription(a.Description, javaser.DefaultLimits())
	if err != nil {
		c.log.Error("stored application description cannot be read", "app", a.ID, "error", err)
		return
	}
	c.box.Put(&messages.LaunchExecutor{
		MasterURL: c.url, AppID: e.AppID, ExecID: e.ID, RPID: e.Profile, App: d, Cores: e.Cores, MemoryMB: e.HeapMB(),
		Resources: e.Resources,
	})
}

// OmitsFinished implements dispatch.Conn. WorkerLatestState and WorkerSchedulerStateResponse list
// only what runs.
func (c *sparkWorkerConn) OmitsFinished() bool { return true }

// KillExecutor implements dispatch.Conn.
func (c *sparkWorkerConn) KillExecutor(k fsm.ExecutorKey) {
	c.box.Put(&messages.KillExecutor{MasterURL: c.url, AppID: k.AppID, ExecID: k.ID})
}

// LaunchDriver implements dispatch.Conn.
func (c *sparkWorkerConn) LaunchDriver(d *fsm.Driver) {
	desc, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	if err != nil {
		c.log.Error("stored driver description cannot be read", "driver", d.ID, "error", err)
		return
	}
	label := d.Release
	if label == releases.AnySpark && len(c.releases) > 0 {
		label = c.releases[0]
	}
	// Spark's Worker gives a driver no module options. The first of them makes a JVM without
	// modules ignore the others.
	desc.Command.JavaOpts = slices.Concat(releases.ModuleOptions(label), desc.Command.JavaOpts,
		[]string{releases.DriverRunOption(d.RunID)})
	command := driverspec.CommandOf(&desc.Command)
	if command.Get(appconf.AuthenticateKey) == "true" {
		// Spark's Worker takes the option off the command line (SPARK-25078).
		const variable = "JAVA_TOOL_OPTIONS"
		command.SetEnv(variable, strings.TrimSpace(command.Environment[variable]+" "+auth.SecretPlaceholder))
	}
	if c.nameAfterDriver {
		nameAfterDriver(desc, d.ID)
	}
	command.UseMasters(c.masters.sparkAddresses())
	command.RouteMasters(c.route)
	desc.Tree = nil // encoded from the fields
	c.box.Put(&messages.LaunchDriver{DriverID: d.RunID, Driver: desc, Resources: d.Resources})
}

// KillDriver implements dispatch.Conn.
func (c *sparkWorkerConn) KillDriver(runID string) { c.box.Put(&messages.KillDriver{DriverID: runID}) }

// ApplicationFinished implements dispatch.Conn.
func (c *sparkWorkerConn) ApplicationFinished(appID string) {
	c.box.Put(&messages.ApplicationFinished{AppID: appID})
}

// Close implements dispatch.Conn.
func (c *sparkWorkerConn) Close() { c.stop() }

// Done implements dispatch.Conn.
func (c *sparkWorkerConn) Done() <-chan struct{} { return c.end }
