package limits

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

func TestLargeMessagesAreParsedInTurns(t *testing.T) {
	t.Parallel()
	var now, most atomic.Int64
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			done := Turn(1 << 20)
			defer done()
			n := now.Add(1)
			defer now.Add(-1)
			for m := most.Load(); n > m && !most.CompareAndSwap(m, n); m = most.Load() {
			}
			runtime.Gosched()
		})
	}
	all.Wait()
	if limit := int64(cap(turns)); most.Load() > limit {
		t.Errorf("%d at once, limit %d", most.Load(), limit)
	}
	for range cap(turns) {
		defer Turn(1 << 20)()
	}
	Turn(100)() // does not wait
}
