package executorinit

import (
	"runtime"
	"sync"
)

const (
	// executorProcs bounds the threads that run Go code. An executor only starts programs and copies their output.
	executorProcs = 4
	// spareThreads are for blocking system calls, such as waiting for a program or reading its files.
	spareThreads = 8
)

// reserveThreads starts the threads that an executor will need. Its tasks share its process limit, and the Go
// runtime aborts if it cannot start a thread. The runtime keeps idle threads for later use.
func reserveThreads() {
	procs := min(runtime.GOMAXPROCS(0), executorProcs)
	runtime.GOMAXPROCS(procs)
	var locked sync.WaitGroup
	locked.Add(procs + spareThreads)
	for range procs + spareThreads {
		go func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		}()
	}
	locked.Wait()
}
