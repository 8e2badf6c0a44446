package apps

import (
	"context"
	"errors"

	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// driverConn is a way to a driver: a connection to it, or one of another master.
type driverConn interface {
	send(m messages.Message) error
	done() <-chan struct{}
	close()
}

// directConn is a connection between this master and a driver.
type directConn struct {
	ctx  context.Context // the term
	peer *rpcenv.Peer
	own  bool // this master opened it, so it closes it
}

var _ driverConn = (*directConn)(nil)

// findDriver returns the connection that a driver opened to this master.
func (n *Notifier) findDriver(d *driverNotifier) (driverConn, bool) {
	p, ok := n.deps.Peers.Find(d.driver)
	if !ok {
		return nil, false
	}
	p.Adopt(d.dialectOn(p))
	return &directConn{ctx: n.ctx, peer: p}, true
}

// dialectOn returns what a driver's own connection does not tell of its dialect. A connection on
// which it registered has its ref; its class table is known by the application's build.
func (d *driverNotifier) dialectOn(p *rpcenv.Peer) rpcenv.Dialect {
	if d.readDialect != nil && p.Dialect().Ref != nil {
		build, _ := releases.SplitLabel(d.app.Release)
		if t, ok := releases.ForBuild(build); ok {
			return rpcenv.Dialect{Table: t}
		}
	}
	d.loadDialect()
	return d.dialect
}

// dialDriver opens a connection to a driver and asks for its endpoint, as Spark's own processes do
// before they use one: after a driver's end any process may have its port. A driver that is too
// busy to answer in time counts as there.
func (n *Notifier) dialDriver(ctx context.Context, d *driverNotifier) (driverConn, error) {
	p, err := n.deps.Dial(auth.ForUser(ctx, d.app.Owner), d.driver, d.dialect)
	if err != nil {
		return nil, err
	}
	exists, err := peers.Exists(ctx, p, peers.Driver)
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		p.Close()
		return nil, err
	}
	if err == nil && !exists {
		p.Close()
		return nil, errNoDriver
	}
	return &directConn{ctx: n.ctx, peer: p, own: true}, nil
}

func (c *directConn) send(m messages.Message) error {
	return peers.Send(c.ctx, c.peer, peers.Driver, m)
}

// done is closed when what the driver sent last has taken effect: a driver that unregisters and
// closes at once must not be taken for one that vanished.
func (c *directConn) done() <-chan struct{} { return c.peer.Served() }

func (c *directConn) close() {
	if c.own {
		c.peer.Close()
	}
}
