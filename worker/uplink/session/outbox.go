package session

import (
	"sync"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Outbox queues messages for the session. It needs no limit: their number is bounded by the
// processes that run here, and a new session drops the queue, since its hello covers everything.
type Outbox struct {
	mu    sync.Mutex
	items []*clusterpb.WorkerMessage
	wake  chan struct{} // signals new messages
}

// NewOutbox returns an empty Outbox.
func NewOutbox() *Outbox { return &Outbox{wake: make(chan struct{}, 1)} }

// Put queues a message.
func (o *Outbox) Put(m *clusterpb.WorkerMessage) {
	o.mu.Lock()
	o.items = append(o.items, m)
	o.mu.Unlock()
	mailbox.Signal(o.wake)
}

// Take returns all queued messages without waiting.
func (o *Outbox) Take() []*clusterpb.WorkerMessage {
	o.mu.Lock()
	defer o.mu.Unlock()
	out := o.items
	o.items = nil
	return out
}

func (o *Outbox) empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.items) == 0
}

// Wake returns a channel with a signal after new messages.
func (o *Outbox) Wake() <-chan struct{} { return o.wake }
