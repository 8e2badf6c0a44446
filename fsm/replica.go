package fsm

import "context"

// Replica is the replicated state as the parts of a master use it. The master's member of the quorum implements it,
// and so does package fsmtest.
type Replica interface {
	// State returns what this master has applied.
	State() *State
	// Subscribe returns State, and the events that follow it.
	Subscribe() (*State, *Subscription)
	// ReadBarrier returns when State has all that was committed before the call.
	ReadBarrier(ctx context.Context) error
	// Propose has a command committed, and fills result, which may be nil. A *Refusal is a definite result. After
	// any other error, the outcome is unknown. For the parts of a leader's term, it fails once the term has ended.
	Propose(ctx context.Context, c Command, result any) error
}
