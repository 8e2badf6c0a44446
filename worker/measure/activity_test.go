package measure

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/taskthread"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

func TestIdleTimeCountsFromTheLastTask(t *testing.T) {
	t.Parallel()
	idle := taskthread.Reading{Known: true, Linger: time.Minute}
	busy := taskthread.Reading{Known: true, Busy: true, Linger: time.Minute}
	var a activity
	now := time.Unix(1000, 0)
	for i, step := range []struct {
		reading taskthread.Reading
		want    *clusterpb.ExecutorActivity
	}{
		{taskthread.Reading{}, nil},
		{idle, &clusterpb.ExecutorActivity{}},
		{idle, &clusterpb.ExecutorActivity{IdleMs: 2000}},
		{busy, &clusterpb.ExecutorActivity{Busy: true, Used: true}},
		{idle, &clusterpb.ExecutorActivity{IdleMs: 60_000, Used: true}},
		{idle, &clusterpb.ExecutorActivity{IdleMs: 62_000, Used: true}},
	} {
		now = now.Add(interval)
		if a = a.observe(step.reading, now); !proto.Equal(a.proto(now), step.want) {
			t.Errorf("step %d: %v, want %v", i, a.proto(now), step.want)
		}
	}
}
