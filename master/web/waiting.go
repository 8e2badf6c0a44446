package web

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

// WaitingOf returns the pending drivers and applications under the default scheduler settings.
func WaitingOf(s *fsm.State, at time.Time) view.Waiting {
	return view.Waiting{Index: s.Index(), Waiting: view.NewReader(s, scheduler.DefaultSettings(), at).Waits()}
}

// WaitingKinds is like WaitingOf, but returns only the first of the drivers with the same needs.
func WaitingKinds(s *fsm.State, exclude func(workerID string) bool) view.Waiting {
	if exclude == nil {
		exclude = func(string) bool { return false }
	}
	r := view.NewReader(s, scheduler.DefaultSettings(), time.Now())
	return view.Waiting{Index: s.Index(), Waiting: r.WaitKinds(exclude)}
}

// Explainer explains why applications and drivers are pending.
type Explainer struct {
	Settings scheduler.Settings
	// DriverReach has workers connect to the driver of an application. It returns what is known when
	// the context ends. If it is nil, no worker tries.
	DriverReach func(ctx context.Context, a *fsm.App) *view.DriverReach
}

// Explain returns why an active application or driver is pending. ok is false if the ID is not found.
func (e Explainer) Explain(ctx context.Context, s *fsm.State, id string, at time.Time) (out view.Explained, ok bool) {
	return view.NewReader(s, e.Settings, at).Explain(ctx, id, e.DriverReach)
}
