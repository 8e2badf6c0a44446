package lease

import (
	"context"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/mailbox"
)

// Lease measures the time since a leader last confirmed that it counts on this worker. After the
// term a leader may have declared the worker lost, and will launch its supervised drivers elsewhere
// once the worker's promise has passed. It uses the monotonic clock of this process, and the time
// when an acknowledged heartbeat was sent, not when the answer arrived.
type Lease struct {
	term    time.Duration
	onRenew func(left time.Duration)

	mu            sync.Mutex
	lastConfirmed time.Time
	sent          map[uint64]time.Time // unacknowledged heartbeats of this session, by sequence
	renewed       chan struct{}
}

// New returns a lease that starts now. onRenew, if not nil, is called with the remaining time after
// each renewal.
func New(term time.Duration, onRenew func(left time.Duration)) *Lease {
	return &Lease{term: term, onRenew: onRenew, lastConfirmed: time.Now(), sent: map[uint64]time.Time{},
		renewed: make(chan struct{}, 1)}
}

// Resume returns a lease with the time that an earlier agent's lease had left, which is negative if
// that has expired. A new lease would let the agent restart a driver that already runs elsewhere.
func Resume(term, left time.Duration, onRenew func(left time.Duration)) *Lease {
	l := New(term, onRenew)
	l.lastConfirmed = l.lastConfirmed.Add(min(left, term) - term)
	return l
}

// Left returns the time until the lease expires; it is negative afterwards.
func (l *Lease) Left() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.remaining()
}

// SessionStarted renews the lease when a leader has accepted a session whose hello was sent at the
// given time.
func (l *Lease) SessionStarted(helloSent time.Time) {
	l.mu.Lock()
	clear(l.sent)
	l.mu.Unlock()
	l.renew(helloSent)
}

// HeartbeatSent notes a heartbeat. Call it before sending.
func (l *Lease) HeartbeatSent(sequence uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sent[sequence] = time.Now()
}

// Acknowledged renews the lease when a leader has acknowledged a heartbeat, and so all earlier
// ones.
func (l *Lease) Acknowledged(sequence uint64) {
	l.mu.Lock()
	at, ok := l.sent[sequence]
	for s := range l.sent {
		if s <= sequence {
			delete(l.sent, s)
		}
	}
	l.mu.Unlock()
	if ok {
		l.renew(at)
	}
}

func (l *Lease) renew(at time.Time) {
	l.mu.Lock()
	if at.After(l.lastConfirmed) {
		l.lastConfirmed = at
	}
	left := l.remaining()
	onRenew := l.onRenew
	l.mu.Unlock()
	if onRenew != nil && left > 0 {
		onRenew(left)
	}
	mailbox.Signal(l.renewed)
}

// Expired reports whether the term has passed. No supervised driver may be started then.
func (l *Lease) Expired() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.remaining() <= 0
}

// remaining returns the time until the lease expires. The caller holds mu.
func (l *Lease) remaining() time.Duration { return l.term - time.Since(l.lastConfirmed) }

// Watch calls expired each time the lease expires, until ctx ends.
func (l *Lease) Watch(ctx context.Context, expired func()) {
	for {
		l.mu.Lock()
		left := l.remaining()
		l.mu.Unlock()
		var due <-chan time.Time
		if left > 0 {
			due = time.After(left)
		} else {
			expired()
		}
		select {
		case <-due:
		case <-l.renewed:
		case <-ctx.Done():
			return
		}
	}
}
