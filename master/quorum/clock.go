package quorum

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/master/quorum/clockskew"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// Clock returns the comparison of this master's clock with those of the other voters.
func (m *Member) Clock() *clockskew.Monitor { return m.clock }

func (m *Member) newClock() *clockskew.Monitor {
	voters := func() (ids []string) {
		for _, s := range m.node.Servers() {
			if s.Voter {
				ids = append(ids, s.ID)
			}
		}
		return ids
	}
	return clockskew.New(clockskew.Deps{ID: m.cfg.ID, Now: m.wallClock, Ask: m.readClock, Voters: voters})
}

func (m *Member) wallClock() time.Time {
	if m.cfg.WallClock != nil {
		return m.cfg.WallClock()
	}
	return time.Now()
}

func (m *Member) followClocks() { m.clock.Run(m.ctx) }

// noteDial records what a connection attempt has revealed of another master's clock. A large skew makes
// its certificate appear invalid, so that it cannot be asked.
func (m *Member) noteDial(id string, err error) {
	if closest, ok := authority.MasterClock(err, id); ok {
		m.dates.Store(id, closest)
	} else {
		m.dates.Delete(id)
	}
}

// readClock implements clockskew.Deps.Ask.
func (m *Member) readClock(ctx context.Context, id string) (time.Time, error) {
	theirs, err := m.askTime(ctx, id)
	if closest, ok := m.dates.Load(id); ok && err != nil {
		return closest.(time.Time), nil
	}
	return theirs, err
}

// askTime returns another master's time; zero if its version does not report it.
func (m *Member) askTime(ctx context.Context, id string) (time.Time, error) {
	c, err := m.pool.Quorum(id)
	if err != nil {
		return time.Time{}, err
	}
	r, err := c.Position(ctx, &clusterpb.PositionRequest{Id: id, ClusterId: m.clusterID()}, grpc.WaitForReady(true))
	if r.GetTimeMs() == 0 {
		return time.Time{}, err
	}
	return time.UnixMilli(r.GetTimeMs()), nil
}
