// Package traceback finds the uncaught Python or Java exception in the logs of a driver.
package traceback

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Trace is an exception as a process has printed it.
type Trace struct {
	Stream string // stdout or stderr
	Text   string
	// Cause is one line: the Python exception, or the root cause of a Java exception. If a task has failed, it is
	// the exception of that task.
	Cause string
}

// ExitCode returns the code with which the exception ends a process. After any other, it was handled.
func (t Trace) ExitCode() int {
	if usageError.MatchString(t.Cause) {
		return 2
	}
	return 1
}

const (
	pythonHeader = "Traceback (most recent call last):"
	javaHeader   = `Exception in thread "main" `
	javaCause    = "Caused by: "
	// scriptFailed is thrown by the JVM of a Python driver, and only repeats the script's exit code.
	scriptFailed = "org.apache.spark.SparkUserAppException"
	// exitPrefix is printed before the text of sys.exit by the launcher of Spark Connect clients.
	exitPrefix = "SystemExit: "
	// maxCause limits Trace.Cause, in bytes.
	maxCause = 500
)

var (
	// logLine matches the start of a line of Spark's or Python's logging, which ends a trace.
	logLine = regexp.MustCompile(`^(\d\d/\d\d/\d\d |\d{4}-\d\d-\d\d[ T]\d\d:|\{"ts":)`)
	// Python prints no header for a syntax error in the script itself, and no traceback for an error of argparse.
	syntaxError = regexp.MustCompile(`^(Syntax|Indentation|Tab)Error: `)
	usageError  = regexp.MustCompile(`^\S+: error: `)
)

// Last returns the exception with which a driver has exited, from the ends of its logs. A script's output, with
// its traceback, is in stdout if a JVM has started it, and otherwise in stderr.
func Last(stdout, stderr []byte) (Trace, bool) {
	out, errs := lines(stdout), lines(stderr)
	for _, search := range []struct {
		stream string
		lines  []string
		find   func([]string) (trace []string, cause string)
	}{{"stderr", errs, java}, {"stdout", out, python}, {"stderr", errs, python}} {
		if trace, cause := search.find(search.lines); cause != "" {
			text := strings.TrimSpace(strings.Join(trace, "\n"))
			return Trace{search.stream, strings.ToValidUTF8(text, "?"), oneLine(cause)}, true
		}
	}
	return Trace{}, false
}

// LastOutput returns the last line that a classic Python driver has printed. The text of sys.exit is there, and
// nothing distinguishes it from other output.
func LastOutput(stdout []byte) string {
	out := lines(stdout)
	return oneLine(out[len(out)-1])
}

func oneLine(cause string) string {
	cause = strings.Join(strings.Fields(cause), " ")
	if len(cause) > maxCause {
		cause = cause[:maxCause] + "..."
	}
	return strings.ToValidUTF8(cause, "")
}

func lines(log []byte) []string {
	return strings.Split(strings.TrimSpace(strings.ReplaceAll(string(log), "\r\n", "\n")), "\n")
}

// lastIndex returns the index of the last line for which match returns true; -1 if there is none.
func lastIndex(lines []string, match func(string) bool) int {
	for i, line := range slices.Backward(lines) {
		if match(line) {
			return i
		}
	}
	return -1
}

func hasPrefix(prefix string) func(string) bool {
	return func(line string) bool { return strings.HasPrefix(line, prefix) }
}

// untilLogging returns the lines before the next line of a logger.
func untilLogging(lines []string) []string {
	if end := slices.IndexFunc(lines, logLine.MatchString); end >= 0 {
		return lines[:end]
	}
	return lines
}

func java(lines []string) (trace []string, cause string) {
	start := lastIndex(lines, hasPrefix(javaHeader))
	if start < 0 || strings.HasPrefix(lines[start], javaHeader+scriptFailed) {
		return nil, ""
	}
	trace = untilLogging(lines[start:])
	return trace, rootCause(trace, strings.TrimPrefix(trace[0], javaHeader))
}

// rootCause returns the last cause in a Java stack trace, or else the exception itself.
func rootCause(trace []string, exception string) string {
	if i := lastIndex(trace, hasPrefix(javaCause)); i >= 0 {
		return strings.TrimPrefix(trace[i], javaCause)
	}
	return exception
}

func python(lines []string) (trace []string, cause string) {
	// The traceback of a task is part of the driver's exception, at the end of a line of it.
	header := lastIndex(lines, func(line string) bool { return strings.HasSuffix(line, pythonHeader) })
	switch last, exit := len(lines)-1, lastIndex(lines, hasPrefix(exitPrefix)); {
	case exit > header:
		trace = lines[exit : exit+1+len(untilLogging(lines[exit+1:]))]
		return trace, strings.TrimPrefix(strings.Join(trace, " "), exitPrefix)
	case syntaxError.MatchString(lines[last]) && header < 0:
		return lines[max(lastIndex(lines, hasPrefix(`  File "`)), 0):], lines[last]
	case usageError.MatchString(lines[last]):
		return lines[max(lastIndex(lines, hasPrefix("usage: ")), 0):], lines[last]
	case header < 0:
		return nil, ""
	}
	start := lastIndex(lines[:header+1], hasPrefix(pythonHeader))
	if start < 0 {
		start = header
	}
	rest := untilLogging(lines[header+1:])
	exception := slices.IndexFunc(rest, func(line string) bool { return line != "" && !unicode.IsSpace(rune(line[0])) })
	if exception < 0 {
		return nil, ""
	}
	trace, cause = lines[start:header+1+len(rest)], rest[exception]
	switch next := rest[exception+1:]; {
	case len(next) == 0:
	case strings.HasPrefix(next[0], ": "): // Py4J's message is a Java stack trace
		cause = rootCause(next, strings.TrimPrefix(next[0], ": "))
	case strings.HasSuffix(strings.TrimSpace(cause), ":"): // the message begins with a line break
		cause += " " + next[0]
	}
	return trace, cause
}
