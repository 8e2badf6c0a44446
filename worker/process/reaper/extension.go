package reaper

import (
	"time"
)

// Extension lets a supervised child outlive the lease: until an instant, but for at most Max. The zero value
// extends nothing.
type Extension struct {
	Until Instant
	Max   time.Duration
}

// deadline returns when a child is killed if the lease ends at an instant.
func (e Extension) deadline(leaseEnd Instant) Instant {
	return max(leaseEnd, min(e.Until, leaseEnd.Add(e.Max)))
}

// Extend sets the extension of a watched child.
func (g *Reaper) Extend(pid int, e Extension) {
	g.mu.Lock()
	defer g.mu.Unlock()
	w, ok := g.watched[pid]
	if !ok || w.extension == e {
		return
	}
	w.extension = e
	g.watched[pid] = w
	if g.reaper != nil {
		g.send(watchLine(pid, w))
	}
}
