// Package delivery passes items from one process to another in order, each once, although the
// connection between them may break. The sender keeps them in a [Log] until the receiver has said
// how many it has.
package delivery

import (
	"fmt"
	"sync"

	"github.com/firesteel/firesteel/lib/mailbox"
)

// Log has the items that the other side has not acknowledged. Items are numbered from 0.
type Log[T any] struct {
	size  func(T) int
	ready chan struct{}

	mu    sync.Mutex
	first uint64 // number of items[0]
	items []T
	sent  int  // of items, over the present connection
	now   bool // a message is due even without items
}

// New returns an empty log. The size of an item is in bytes.
func New[T any](size func(T) int) *Log[T] { return &Log[T]{size: size, ready: make(chan struct{}, 1)} }

// Append adds items, which are sent soon.
func (l *Log[T]) Append(items ...T) {
	l.mu.Lock()
	l.items = append(l.items, items...)
	l.mu.Unlock()
	l.signal()
}

// Flush makes Take report true once although there may be no items: an acknowledgement is due.
func (l *Log[T]) Flush() {
	l.mu.Lock()
	l.now = true
	l.mu.Unlock()
	l.signal()
}

func (l *Log[T]) signal() { mailbox.Signal(l.ready) }

// Ready returns a channel that receives when there may be something to send.
func (l *Log[T]) Ready() <-chan struct{} { return l.ready }

// Large is the size from which on an input or a result is sent as a file, not in a message.
const Large = 256 << 10

// maxMessage is the size from which on a message gets no further items.
const maxMessage = 1 << 20

// Take returns items to send in one message, with the number of the first. It reports whether a
// message is due.
func (l *Log[T]) Take() (first uint64, items []T, due bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	end := l.sent
	for size := 0; end < len(l.items) && size < maxMessage; end++ {
		size += l.size(l.items[end])
	}
	first, items = l.first+uint64(l.sent), append([]T(nil), l.items[l.sent:end]...)
	due = l.now || len(items) > 0
	l.sent, l.now = end, false
	return first, items, due
}

// Acknowledge forgets the items that the other side has received.
func (l *Log[T]) Acknowledge(received uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledge(received)
}

func (l *Log[T]) acknowledge(received uint64) {
	if received <= l.first {
		return
	}
	n := int(min(received-l.first, uint64(len(l.items))))
	clear(l.items[:n])
	l.first, l.items, l.sent = l.first+uint64(n), l.items[n:], max(l.sent-n, 0)
}

// Resume begins a new connection, whose other side has received so many items. The others are sent
// again.
func (l *Log[T]) Resume(received uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledge(received)
	l.sent = 0
	l.signal()
}

// Fresh returns the items of a message that are not among the received ones, and how many are
// received then.
func Fresh[T any](received, first uint64, items []T) ([]T, uint64, error) {
	if first > received {
		return nil, received, fmt.Errorf("items from %d on have come, but there are none from %d on", first, received)
	}
	old := min(received-first, uint64(len(items)))
	return items[old:], max(received, first+uint64(len(items))), nil
}
