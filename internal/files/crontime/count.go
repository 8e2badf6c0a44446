package crontime

import (
	"math/bits"
	"time"
)

const (
	allMinutes = 1<<60 - 1
	oneDay     = 24 * time.Hour
)

// Count returns the number of due times in the interval (after, until], and the last of them. It takes a day
// without a change of the offset in one step.
func (c *Times) Count(after, until time.Time) (n int, last time.Time) {
	hours, minutes := c.wall.Hour&allHours, c.wall.Minute&allMinutes
	perDay := bits.OnesCount64(hours) * bits.OnesCount64(minutes)
	lastOfDay := time.Duration(bits.Len64(hours)-1)*time.Hour + time.Duration(bits.Len64(minutes)-1)*time.Minute
	for t := c.Next(after); !t.IsZero() && !t.After(until); t = c.Next(last) {
		offset := offsetAt(t)
		midnight := t.Add(offset).Truncate(oneDay).Add(-offset)
		whole := after.Before(midnight) && last.Before(midnight) && !midnight.Add(oneDay).After(until)
		if whole && offsetAt(midnight.Add(-oneDay)) == offset && offsetAt(midnight.Add(oneDay)) == offset {
			n, last = n+perDay, midnight.Add(lastOfDay)
		} else {
			n, last = n+1, t
		}
	}
	return n, last
}
