package servers

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
)

// Releases closes the sessions of completed Connect jobs, and stops their servers, during one leader term. A job that
// is killed cannot do that itself, and its queries would continue.
type Releases struct {
	m    *Manager
	wake chan struct{}
}

// NewReleases returns the Releases of a leader term.
func (m *Manager) NewReleases() *Releases { return &Releases{m: m, wake: make(chan struct{}, 1)} }

// Handle receives the events of the state machine.
func (r *Releases) Handle(ev fsm.Event) {
	if ev.Driver == nil {
		return
	}
	if ev.Driver.Workload() == fsm.WorkloadConnectJob || ev.Driver.Workload() == fsm.WorkloadServer {
		mailbox.Signal(r.wake)
	}
}

// Run works until ctx ends.
func (r *Releases) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	type key struct {
		server  string
		session fsm.ClientSession // zero for the server itself
	}
	begun := map[key]bool{}
	for ctx.Err() == nil {
		s, last := r.m.deps.State(), maps.Clone(begun)
		clear(begun)
		for d := range s.Servers() {
			exclusive := d.Server.Role().Purpose == fsm.ForOneRun
			whole := key{server: d.ID}
			begun[whole] = exclusive && outlivesRun(s, d) && !d.Ending()
			if begun[whole] && !last[whole] {
				all.Go(func() { r.retire(ctx, d.ID) })
			}
			for _, session := range d.Sessions {
				k := key{d.ID, session}
				begun[k] = !exclusive && s.ProcessEnded(session.Process())
				if begun[k] && !last[k] {
					all.Go(func() { r.release(ctx, r.m.serverOf(s, d), session) })
				}
			}
		}
		select {
		case <-r.wake:
		case <-ctx.Done():
		}
	}
}

// release closes a session and removes its record. It retries until it succeeds, or ctx ends.
func (r *Releases) release(ctx context.Context, server Server, session fsm.ClientSession) {
	backoff := delay.Backoff{First: 100 * time.Millisecond, Max: 10 * time.Second}
	for {
		err := r.m.ReleaseSession(ctx, server, session.User, session.ID)
		if err == nil {
			err = r.m.commit(ctx, &fsm.DetachSession{ServerID: server.ID, Session: session})
		}
		if err == nil || !delay.For(ctx, backoff.Next()) {
			return
		}
		r.m.deps.Log.Warn("session of driver not released", "driver", session.Run, "server", server.ID, "error", err)
	}
}

// retire stops a server whose run has ended. It retries until the server is stopping, or ctx ends.
func (r *Releases) retire(ctx context.Context, id string) {
	backoff := delay.Backoff{First: 250 * time.Millisecond, Max: 10 * time.Second}
	for {
		d, live := r.m.deps.State().Driver(id)
		if !live || d.Ending() {
			return
		}
		if err := r.m.withdraw(ctx, d, fsm.WithdrawnRunEnded); err != nil && ctx.Err() == nil {
			r.m.deps.Log.Warn("server not withdrawn", "driver", id, "error", err)
		}
		if !delay.For(ctx, backoff.Next()) {
			return
		}
	}
}
