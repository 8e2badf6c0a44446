package master

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/spark/wire"
)

const peerGoneTimeout = 3 * time.Second

// endRelay ends a relay to a driver whose connection to another master has ended. It reports whether
// this master leads.
func (m *Master) endRelay(driver wire.Address) bool {
	d := m.leader.Load()
	if d != nil {
		d.apps.PeerGone(driver)
	}
	return d != nil
}

// relayedGone tells the leader that a driver to which it speaks through this master is gone.
func (m *Master) relayedGone(driver wire.Address) {
	leader := m.node.LeaderID()
	if m.endRelay(driver) || leader == "" || leader == m.cfg.ID {
		return
	}
	m.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(m.ctx, peerGoneTimeout)
		defer cancel()
		if err := (peers.Relays{Pool: m.pool}).ReportGone(ctx, leader, driver); err != nil {
			m.log.Debug("leader not told of a lost connection", "error", err) // it finds out by itself
		}
	})
}
