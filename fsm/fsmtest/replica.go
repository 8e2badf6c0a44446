package fsmtest

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
)

// ReadBarrier implements fsm.Replica. A Machine is never behind.
func (m *Machine) ReadBarrier(context.Context) error { return nil }

// Propose implements fsm.Replica.
func (m *Machine) Propose(_ context.Context, c fsm.Command, result any) error {
	return m.Try(c, result)
}

// Replica is an fsm.Replica whose methods a test supplies, to observe or fail them.
type Replica struct {
	OnState     func() *fsm.State
	OnSubscribe func() (*fsm.State, *fsm.Subscription)
	// OnReadBarrier may be nil for a replica that is never behind.
	OnReadBarrier func(context.Context) error
	OnPropose     func(ctx context.Context, c fsm.Command, result any) error
}

// State implements fsm.Replica.
func (r *Replica) State() *fsm.State { return r.OnState() }

// Subscribe implements fsm.Replica.
func (r *Replica) Subscribe() (*fsm.State, *fsm.Subscription) { return r.OnSubscribe() }

// ReadBarrier implements fsm.Replica.
func (r *Replica) ReadBarrier(ctx context.Context) error {
	if r.OnReadBarrier == nil {
		return nil
	}
	return r.OnReadBarrier(ctx)
}

// Propose implements fsm.Replica.
func (r *Replica) Propose(ctx context.Context, c fsm.Command, result any) error {
	return r.OnPropose(ctx, c, result)
}

// Override replaces a replica, which may be nil, by one that calls it until the test supplies other methods.
func Override(r *fsm.Replica) *Replica {
	override := &Replica{}
	if old := *r; old != nil {
		override = &Replica{OnState: old.State, OnSubscribe: old.Subscribe, OnReadBarrier: old.ReadBarrier,
			OnPropose: old.Propose}
	}
	*r = override
	return override
}
