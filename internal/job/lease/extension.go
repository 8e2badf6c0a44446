package lease

import "time"

// Extension lets a scheduled run outlast its worker's lease while no successor could start. The leader holds the
// run for that much longer. The zero value extends nothing.
type Extension struct {
	// Until is when the next run is due.
	Until time.Time
	// Max is the most that is added to the lease.
	Max time.Duration
}

// after returns how long a run may continue after a lease that expires at a time.
func (e Extension) after(expiry time.Time) time.Duration {
	return min(max(e.Until.Sub(expiry), 0), e.Max)
}

// Fence returns how much longer than the function [Fence] a leader waits, if it begins now.
func (e Extension) Fence(now time.Time) time.Duration {
	e.Max = time.Duration(float64(e.Max) * (1 + slack))
	return e.after(now)
}

// Extension returns the extension of a launch that has just been received, and was sent untilDue before the next due
// time. The launch may have been delayed, but it was sent after the last acknowledged heartbeat.
func (l *Lease) Extension(untilDue, most time.Duration) Extension {
	if untilDue <= 0 {
		return Extension{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return Extension{Until: l.lastConfirmed.Add(untilDue), Max: most}
}

// LeftWith is Left for a run with an extension.
func (l *Lease) LeftWith(e Extension) time.Duration {
	left := l.Left()
	return left + e.after(time.Now().Add(left))
}
