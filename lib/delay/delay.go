// Package delay waits for a while or for the end of a context, whichever comes first. It also reports
// whether a channel is closed, without waiting.
package delay

import (
	"context"
	"time"
)

// For waits for d, and reports whether ctx has not ended. It does not wait if d is not positive.
func For(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Closed reports whether a channel on which nothing is sent has been closed. It does not wait.
func Closed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}
