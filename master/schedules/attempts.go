package schedules

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// Time limits and retry delays are durations. For an attempt that this leader has seen running, they must also pass on
// the monotonic clock, so that neither a jump of the time nor the clock that dated the attempt's end shortens them.

// attempts has what this leader has observed of the runs of one schedule, by driver ID.
type attempts map[string]observation

// observation has readings of Deps.Elapsed in milliseconds.
type observation struct {
	started int64 // when the attempt was submitted; negative if that was before this term
	ended   int64 // when it was first seen to have ended; never until then
}

// observe returns a copy of a schedule with the observed times of its attempts, and the new observations. now
// and elapsed are the same instant.
func (before attempts) observe(sc *fsm.Schedule, now, elapsed int64) (*fsm.Schedule, attempts) {
	observed, after := *sc, attempts{}
	observed.Runs = slices.Clone(sc.Runs)
	for i := range observed.Runs {
		run := &observed.Runs[i]
		o, known := before[run.DriverID()]
		switch {
		case run.State == fsm.RunActive:
			if !known {
				o = observation{started: elapsed - max(0, now-run.Started), ended: never}
			}
			run.Started = max(run.Started, now-(elapsed-o.started)) // the time may have been wrong at first
		case run.State == fsm.RunWaiting && known:
			o.ended = min(o.ended, elapsed)
			run.Ended = now - (elapsed - o.ended)
		default:
			continue
		}
		after[run.DriverID()] = o
	}
	return &observed, after
}
