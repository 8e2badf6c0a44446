// Package taskthread tells from the names of its threads whether an executor is running tasks.
//
// CPU usage cannot tell: a task that waits for a database uses none. Spark runs tasks in a pool of
// threads named "Executor task launch worker", which exit 60 s after their last task. That is not a
// Spark API, so the tests with real Spark verify it for each version. Task executors name one thread
// accordingly, see [Marker]. Linux shows the names to every user.
package taskthread

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// The kernel keeps the first 15 bytes of a thread's name.
const (
	sparkTask = "Executor task"
	// sparkRPC shows that Spark has started, and that this JVM passes names on to the kernel.
	sparkRPC   = "dispatcher-"
	nativeBusy = "tasks: running"
	nativeOnce = "tasks: once"
	nativeIdle = "tasks: none"
)

// How long executors look busy after their last task.
const (
	sparkLinger  = 60 * time.Second
	nativeLinger = 5 * time.Second
)

// Reading is what the threads of a process show. The zero value means that they show nothing: the
// process is still starting, has exited, or is not a known kind of executor.
type Reading struct {
	Known bool
	// Busy is set if a task is running, or has finished within the last Linger.
	Busy   bool
	Linger time.Duration
	// Native is set for a task executor, and Once if it is busy with a task that must not be repeated.
	Native, Once bool
}

// Read returns what the threads of a process show.
func Read(pid int) Reading {
	dir := "/proc/" + strconv.Itoa(pid) + "/task/"
	threads, _ := os.ReadDir(dir) // none if the process has exited
	var r Reading
	for _, thread := range threads {
		name, _ := os.ReadFile(dir + thread.Name() + "/comm") // empty if the thread has exited
		switch name := strings.TrimSpace(string(name)); {
		case hasPrefix(name, sparkTask):
			return Reading{Known: true, Busy: true, Linger: sparkLinger}
		case name == nativeBusy, name == nativeOnce, name == nativeIdle:
			return Reading{Known: true, Busy: name != nativeIdle, Linger: nativeLinger, Native: true,
				Once: name == nativeOnce}
		case hasPrefix(name, sparkRPC):
			r = Reading{Known: true, Linger: sparkLinger}
		}
	}
	return r
}

// hasPrefix reports whether a thread's full name may begin with prefix. From Java 26, the JVM shortens a
// long name by replacing its middle with ".." (JDK-8368124).
func hasPrefix(name, prefix string) bool {
	const minHead = 6
	head, _, shortened := strings.Cut(name, "..")
	return strings.HasPrefix(name, prefix) || shortened && len(head) >= minHead && strings.HasPrefix(prefix, head)
}
