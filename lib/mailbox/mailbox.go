// Package mailbox has the queue between a part that must not wait and the goroutine that speaks to
// one peer, and Signal for a wake-up without an item.
package mailbox

import (
	"context"
	"sync"

	"github.com/firesteel/firesteel/lib/delay"
)

// Box is a queue without a bound: a slow peer must not delay the others. It is dropped with the
// peer's connection.
type Box[T any] struct {
	mu    sync.Mutex
	items []T
	wake  chan struct{}
	taken chan struct{} // for WaitBelow

	serve   func([]T) // see NewServed
	serving bool      // a goroutine is calling serve
}

// New returns an empty Box.
func New[T any]() *Box[T] {
	return &Box[T]{wake: make(chan struct{}, 1), taken: make(chan struct{}, 1)}
}

// NewServed returns an empty Box that passes its items to serve, in order and one call at a time. It has
// a goroutine only while it has items, so thousands of idle peers cost no stacks. Take and Wait must not
// be called.
func NewServed[T any](serve func(items []T)) *Box[T] {
	return &Box[T]{taken: make(chan struct{}, 1), serve: serve}
}

// WaitBelow waits until the box holds fewer than limit items, or until done is closed. One
// goroutine may wait at a time.
func (b *Box[T]) WaitBelow(limit int, done <-chan struct{}) {
	for b.Len() >= limit {
		select {
		case <-b.taken:
		case <-done:
			return
		}
	}
}

// Wait waits until the box holds an item, or until ctx or done has ended. Only the goroutine that calls
// Take may call it.
func (b *Box[T]) Wait(ctx context.Context, done <-chan struct{}) {
	for b.Len() == 0 {
		select {
		case <-b.wake:
		case <-ctx.Done():
			return
		case <-done:
			return
		}
	}
}

// Len returns the number of items that wait.
func (b *Box[T]) Len() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.items)
}

// Put adds an item.
func (b *Box[T]) Put(v T) {
	b.mu.Lock()
	b.items = append(b.items, v)
	if b.serve != nil && !b.serving {
		b.serving = true
		go b.serveAll()
	}
	b.mu.Unlock()
	Signal(b.wake)
}

func (b *Box[T]) serveAll() {
	for items := b.takeAll(); len(items) > 0; items = b.takeAll() {
		b.serve(items)
	}
}

// Take waits for items and returns all of them. ok is false once ctx or done has ended; the box
// then keeps its items.
func (b *Box[T]) Take(ctx context.Context, done <-chan struct{}) (items []T, ok bool) {
	for ctx.Err() == nil && !delay.Closed(done) {
		if items = b.takeAll(); len(items) > 0 {
			return items, true
		}
		select {
		case <-b.wake:
		case <-ctx.Done():
		case <-done:
		}
	}
	return nil, false
}

// takeAll empties the box. If it was empty, the next Put starts a new goroutine for serve.
func (b *Box[T]) takeAll() (items []T) {
	b.mu.Lock()
	defer b.mu.Unlock()
	items, b.items = b.items, nil
	if len(items) == 0 {
		b.serving = false
		return nil
	}
	Signal(b.taken)
	return items
}

// Signal wakes the goroutine that receives from c, which must have a capacity of 1. It never blocks:
// signals that arrive before the receiver has taken the first count as one.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
