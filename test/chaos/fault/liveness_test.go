package fault

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/chaos/timeline"
	"github.com/firesteel/firesteel/test/harness/probe"
)

func TestOnlyALostQuorumExcusesAProbe(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	h := history{{kind: KillAll, start: at(10), end: at(20)}, {kind: BlackHole, start: at(30), end: at(70)}}
	for _, c := range []struct {
		start, end int64
		err        error
		want       bool
	}{
		{5, 11, context.DeadlineExceeded, false},
		{5, 9, context.DeadlineExceeded, true},
		{31, 61, context.DeadlineExceeded, true},
		{5, 125, context.DeadlineExceeded, true},
		{31, 35, nil, false},
		{11, 12, probe.ErrWrongOutput, true},
	} {
		if got := h.violatedBy(probe.Result{Start: at(c.start), End: at(c.end), Err: c.err}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestGrowthIgnoresPeaks(t *testing.T) {
	for last, want := range map[float64]string{120: "<nil>", 400: "goroutines of m1 grew from 100 to 400"} {
		d := daemon{id: "m1",
			readings: map[resource][]timeline.Point{resources[0]: {{Value: 100}, {Value: 900}, {Value: last}}}}
		if got := fmt.Sprint(d.growth()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
