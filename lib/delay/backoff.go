package delay

import (
	"context"
	"time"
)

// Backoff is a delay between retries that doubles from First up to Max.
type Backoff struct {
	First, Max time.Duration
	last       time.Duration
}

// After returns the delay that follows previous, which is 0 before the first retry.
func (b Backoff) After(previous time.Duration) time.Duration {
	if previous > b.Max/2 { // doubling could overflow
		return b.Max
	}
	return min(max(2*previous, b.First), b.Max)
}

// Next returns the next delay.
func (b *Backoff) Next() time.Duration {
	b.last = b.After(b.last)
	return b.last
}

// Wait waits for the next delay, and reports whether ctx has not ended.
func (b *Backoff) Wait(ctx context.Context) bool { return For(ctx, b.Next()) }

// Reset makes the next delay First again.
func (b *Backoff) Reset() { b.last = 0 }
