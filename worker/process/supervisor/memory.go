package supervisor

import (
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"
)

// limitRuntime trades CPU time, of which the supervisor needs little, for memory.
func limitRuntime() {
	runtime.GOMAXPROCS(2) // not 1, because a fork blocks one while its disk hangs
	debug.SetGCPercent(25)
}

// trimDelay is the least time between two calls of debug.FreeOSMemory.
const trimDelay = time.Second

// trimmer returns free memory to the kernel after a burst of launches, exits or a handover. The runtime
// would keep it for minutes. The zero value is ready for use.
type trimmer struct{ due atomic.Bool }

func (t *trimmer) soon() {
	if t.due.CompareAndSwap(false, true) {
		time.AfterFunc(trimDelay, func() {
			t.due.Store(false)
			debug.FreeOSMemory()
		})
	}
}
