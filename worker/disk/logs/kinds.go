package logs

import (
	"io/fs"
	"strings"
)

// IsLog reports whether a file is one that people look at after a failure: a log, rolled or not, or
// what a JVM writes when it crashes.
func IsLog(d fs.DirEntry) bool {
	name := strings.ToLower(d.Name())
	if d.IsDir() {
		return false
	}
	for _, prefix := range []string{"stdout", "stderr", "hs_err_pid", "replay_pid", "gc."} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return strings.HasSuffix(name, ".log") || strings.Contains(name, ".log.") || strings.HasSuffix(name, ".hprof") ||
		strings.HasSuffix(name, ".jfr")
}
