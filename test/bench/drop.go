package bench

import (
	"context"
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
)

// In the rows here every master and worker has a network namespace of its own, and one of them is
// cut off from all others and from drivers. They need root.

// driverHost returns the address at which a cluster reaches simulated drivers; "" is loopback.
func driverHost(c cluster.Config) string {
	if c.Net == nil {
		return ""
	}
	return c.Net.Outside().IP.String()
}

// isolation ends cuts and checks that they dropped packets.
type isolation struct{ net *netns.Net }

func (i isolation) heal() error {
	dropped, err := i.net.Heal()
	if err == nil && dropped == 0 {
		return errors.New("the cut dropped no packet")
	}
	return err
}

func withNet(f func(*netns.Net) error) error {
	n, err := netns.New()
	if err != nil {
		return fmt.Errorf("make network namespaces: %w", err)
	}
	return errors.Join(f(n), n.Close())
}

func dropRow(ctx context.Context, b *Bench) ([]Line, error) {
	var s Samples
	err := withNet(func(n *netns.Net) (err error) {
		i := isolation{n}
		s, err = b.oursAfter(ctx, cluster.Config{Net: n}, fault{
			do:   func(m *cluster.Master) error { return n.Isolate(m.Host()) },
			undo: func(*cluster.Master) error { return i.heal() },
		})
		return err
	})
	return []Line{s.Line(ours, freezeBounds)}, err
}

func workerDropRow(ctx context.Context, b *Bench) ([]Line, error) {
	var l losses
	err := withNet(func(n *netns.Net) (err error) {
		i := isolation{n}
		l, err = b.oursLosses(ctx, cluster.Config{Net: n}, silence{
			do:   func(w *cluster.Worker) error { return n.Isolate(w.Host()) },
			undo: func(*cluster.Worker) error { return i.heal() },
		})
		return err
	})
	return l.lines(ours), err
}
