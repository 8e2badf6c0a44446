package reaper

import (
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// Instant is a time in nanoseconds of CLOCK_BOOTTIME. It means the same in every process of a
// machine.
type Instant int64

// Now returns the current time.
func Now() Instant {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // cannot fail: the clock exists and ts is valid
	return Instant(ts.Nano())
}

// Add returns the instant d later, or the last possible one if the sum overflows.
func (i Instant) Add(d time.Duration) Instant {
	if sum := i + Instant(d); d <= 0 || sum >= i {
		return sum
	}
	return math.MaxInt64
}
