package ui

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/internal/web/layout"
)

// tick is a time on the axis, in percent.
type tick struct{ X, Text string }

func percent(part float64) string { return fmt.Sprintf("%.1f%%", min(100, max(0, part*100))) }

// steps are the distances between times on an axis, in milliseconds.
var steps = []int64{1000, 5000, 15_000, 60_000, 300_000, 900_000, 3_600_000, 3 * 3_600_000, 6 * 3_600_000,
	24 * 3_600_000, 7 * 24 * 3_600_000}

// ticks returns up to 8 round times between two.
func ticks(from, to int64) (out []tick) {
	step := steps[len(steps)-1]
	for _, s := range steps {
		if (to-from)/s <= 8 {
			step = s
			break
		}
	}
	format := func(at int64) string {
		text := layout.Second(at)
		switch {
		case step >= 24*3_600_000:
			return time.UnixMilli(at).UTC().Format("2 Jan")
		case step >= 60_000:
			return text[:5]
		}
		return text
	}
	for at := from - from%step + step; at < to; at += step {
		x := float64(at-from) / float64(to-from)
		if x > 0.04 && x < 0.93 {
			out = append(out, tick{percent(x), format(at)})
		}
	}
	return out
}
