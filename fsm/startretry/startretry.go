// Package startretry has the times with which failed starts are retried. The leader applies them, and the scheduler
// and clusterctl doctor rely on them.
package startretry

import "time"

const (
	// MaxDelay is the longest time between two attempts.
	MaxDelay = time.Minute
	// Limit is how long work is retried, unless it is supervised and has run before.
	Limit = 15 * time.Minute
	// Long is after how long a driver that is unable to start needs attention.
	Long = 5 * time.Minute
	// minAttempts protects work that has spent the limit waiting for a worker, or in one slow attempt.
	minAttempts = 3
)

// Delay returns the time between a number of failures in a row and the next attempt. It doubles from one second.
func Delay(failures int) time.Duration {
	return min(time.Second<<min(max(failures-1, 0), 16), MaxDelay)
}

// GivesUp reports whether work that is subject to Limit ends after a number of failures in a row.
func GivesUp(failures int, sinceFirst time.Duration) bool {
	return failures >= minAttempts && sinceFirst >= Limit
}
