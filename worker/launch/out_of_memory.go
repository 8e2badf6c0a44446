package launch

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

const (
	// outOfMemoryCode is the exit code of an executor after an OutOfMemoryError (Spark: SparkExitCode.OOM).
	outOfMemoryCode = 52
	// errorTailBytes is how much of the end of each log is searched for that error.
	errorTailBytes = 256 << 10
)

var (
	outOfMemoryError = regexp.MustCompile(`java\.lang\.OutOfMemoryError: (.*)|\.OutOfDirectMemoryError: `)
	// ownError matches an error that was thrown in this JVM, as the JVM, a logger and Py4J print
	// it. The error of a task is only a cause, or part of a message.
	ownError = regexp.MustCompile(`^(Exception in thread "[^"]*" |Terminating due to |: |)java\.lang\.OutOfMemoryError`)
)

// outOfMemory returns which memory of an exited JVM ran out according to its logs, and what to raise; "" if none.
func (p *preparation) outOfMemory(m *memoryLimit) string {
	if p.kind&jvms == 0 || p.kind == connectClient { // a client's log has the errors of its server
		return ""
	}
	var log []byte
	_ = p.runAs.Do(func() error { // without logs, the cause is unknown
		log = slices.Concat(readTail(filepath.Join(p.dir, "stdout")), []byte("\n"),
			readTail(filepath.Join(p.dir, "stderr")))
		return nil
	})
	role := "executor"
	if p.driver != nil {
		role = "driver"
	}
	kind, advice := lastOutOfMemory(log, p.driver != nil), ""
	switch options := "spark." + role + ".extraJavaOptions"; kind {
	case "":
		return ""
	case "Java heap space":
		advice = m.heapAdvice(p.memorySetting())
	case "Metaspace":
		advice = ": raise -XX:MaxMetaspaceSize in " + options
	case "Compressed class space":
		advice = ": raise -XX:CompressedClassSpaceSize in " + options
	case "direct buffer memory":
		advice = ": raise -XX:MaxDirectMemorySize in " + options + "; its default is " + p.memorySetting()
	case "native threads":
		advice = ": start fewer threads, or raise the worker's limit of processes (ulimit -u, " +
			config.KeyMaxProcesses + ")"
	case "array size":
		advice = ": no heap permits a larger array; split the data into smaller rows or partitions"
	}
	return fmt.Sprintf("the %s ran out of memory (%s)%s", role, kind, advice)
}

// isHistoryServer reports whether the process is a History Server.
func (p *preparation) isHistoryServer() bool {
	return p.kind == server && p.driver.spec.Server.Kind == string(fsm.HistoryServer)
}

// memorySetting returns the property with which the process requests memory.
func (p *preparation) memorySetting() string {
	switch {
	case p.executor != nil:
		return appconf.ExecutorMemoryKey
	case p.isHistoryServer():
		return appconf.HistoryMemoryKey
	}
	return appconf.DriverMemoryKey
}

// heapAdvice describes a heap that was too small.
func (m *memoryLimit) heapAdvice(setting string) string {
	if m.plan.Ceiling > 0 {
		return fmt.Sprintf(" at its ceiling of %d MiB, with a request of %d MiB: raise %s", m.plan.Ceiling/config.MiB,
			m.heap/config.MiB, setting)
	}
	advice := fmt.Sprintf(" with a fixed heap of %d MiB: raise %s", m.heap/config.MiB, setting)
	if m.plan.Fixed != "" {
		advice += " (it could not borrow: " + m.plan.Fixed + ")"
	}
	return advice
}

// lastOutOfMemory returns the kind of the last OutOfMemoryError in a log; "" if there is none. A driver also logs
// the errors of failed tasks, which are not its own.
func lastOutOfMemory(log []byte, isDriver bool) (kind string) {
	hasTaskErrors := isDriver && bytes.Contains(log, []byte("Lost task "))
	for line := range bytes.Lines(log) {
		if !bytes.Contains(line, []byte("MemoryError: ")) || hasTaskErrors && !ownError.Match(line) {
			continue
		}
		m := outOfMemoryError.FindSubmatch(line)
		if m == nil {
			continue
		}
		switch text := strings.ToLower(string(m[1])); {
		case m[1] == nil, strings.Contains(text, "direct buffer memory"):
			kind = "direct buffer memory"
		case strings.HasPrefix(text, "java heap space"), strings.HasPrefix(text, "gc overhead"):
			kind = "Java heap space"
		case strings.HasPrefix(text, "metaspace"):
			kind = "Metaspace"
		case strings.HasPrefix(text, "compressed class space"):
			kind = "Compressed class space"
		case strings.Contains(text, "native thread"):
			kind = "native threads"
		case strings.Contains(text, "array size"), strings.Contains(text, "array length"):
			kind = "array size"
		}
	}
	return kind
}

// readTail returns the end of a log; nil if it is not a readable, regular file.
func readTail(path string) []byte { return (&logFollower{path: path}).read() }
