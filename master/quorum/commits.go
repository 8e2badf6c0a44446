package quorum

import (
	"slices"
	"sync"
	"time"
)

// commitTimes has how long the last log entries took that this master has committed as the leader.
type commitTimes struct {
	mu   sync.Mutex
	last []time.Duration // at most maxCommits, a ring
	next int
}

// maxCommits is how many are kept, minCommits how many percentiles need.
const maxCommits, minCommits = 1000, 10

func (c *commitTimes) add(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.last) < maxCommits {
		c.last = append(c.last, d)
		return
	}
	c.last[c.next] = d
	c.next = (c.next + 1) % maxCommits
}

// percentiles returns the median and the 99th percentile in microseconds, or 0.
func (c *commitTimes) percentiles() (median, p99 int64) {
	c.mu.Lock()
	sorted := slices.Clone(c.last)
	c.mu.Unlock()
	if len(sorted) < minCommits {
		return 0, 0
	}
	slices.Sort(sorted)
	return sorted[len(sorted)/2].Microseconds(), sorted[len(sorted)*99/100].Microseconds()
}

func (m *Member) committed(d time.Duration) {
	m.commits.add(d)
	if m.cfg.Committed != nil {
		m.cfg.Committed(d)
	}
}
