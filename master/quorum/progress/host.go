package progress

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
)

// OutOfDescriptors reports whether this process cannot open a file.
func OutOfDescriptors() bool {
	f, err := os.Open(os.DevNull)
	if err == nil {
		_ = f.Close()
	}
	return resolve.OutOfResources(err)
}

// CPUWait returns the total time that the threads of this process have waited for a processor, or 0
// if the kernel does not report it.
func CPUWait() (total time.Duration) {
	files, _ := filepath.Glob("/proc/self/task/*/schedstat") // the pattern is valid
	for _, file := range files {
		data, _ := os.ReadFile(file) // the thread may have exited
		var ran, waited time.Duration
		if _, err := fmt.Sscan(string(data), &ran, &waited); err == nil {
			total += waited
		}
	}
	return total
}
