package health

import "time"

// maxTickDistance is the most time that counts between two ticks. Any more is a stall.
const maxTickDistance = 2 * checkInterval

// termClock measures how long this process has run since its term began. Time in which the process was stopped or
// got no processor is therefore no silence of the workers. Ticks that come late reveal it.
type termClock struct {
	start    time.Time
	lastTick time.Time     // zero until the monitor runs
	stalls   time.Duration // up to lastTick
	wasLate  bool          // of the last tick
}

// tick must be called every checkInterval.
func (c *termClock) tick() {
	stalls := c.stalled()
	c.stalls, c.wasLate, c.lastTick = stalls, stalls > c.stalls, time.Now()
}

// stalled returns how long the process has stood still in total.
func (c *termClock) stalled() time.Duration {
	if c.lastTick.IsZero() {
		return 0
	}
	return c.stalls + max(0, time.Since(c.lastTick)-maxTickDistance)
}

func (c *termClock) now() time.Duration { return time.Since(c.start) - c.stalled() }
