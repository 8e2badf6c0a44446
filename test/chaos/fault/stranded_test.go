package fault

import (
	"context"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/probe"
)

func TestOnlyALongWorkerFaultUnderAProbeStrandsIt(t *testing.T) {
	t.Parallel()
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	r := probe.Result{Start: at(10), End: at(40), Err: context.DeadlineExceeded}
	for e, want := range map[episode]bool{
		{kind: StopWorker, start: at(11), end: at(60)}: true,
		{kind: StopWorker, start: at(11), end: at(15)}: false,
		{kind: StopWorker, start: at(5), end: at(60)}:  false,
		{kind: StopLeader, start: at(11), end: at(60)}: false,
	} {
		if got := (history{e}).stranded(r); got != want {
			t.Errorf("%+v: stranded %t", e, got)
		}
	}
}
