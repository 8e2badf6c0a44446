package releases

import "strings"

// Tasks is the label of programs that are not Spark's: executors that run the worker's own program, and
// drivers. Executors that run a program of their driver have the label of its platform, see TasksOn.
const Tasks = "native"

// TasksOn returns the label of a driver's program for a platform, such as linux/amd64.
func TasksOn(platform string) string { return Tasks + " " + platform }

// IsForTasks reports whether a label is that of programs that are not Spark's.
func IsForTasks(label string) bool { return label == Tasks || strings.HasPrefix(label, Tasks+" ") }

// describeTasks describes the label of a task program to users: "native programs for linux/amd64".
func describeTasks(label string) string {
	if platform, ok := strings.CutPrefix(label, Tasks+" "); ok {
		return "native programs for " + platform
	}
	return "native programs"
}
