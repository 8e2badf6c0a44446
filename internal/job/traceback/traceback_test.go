package traceback

import (
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	frame       = "  File \"job.py\", line 3, in <module>\n    run()\n"
	header      = pythonHeader + "\n" + frame
	logged      = "26/12/29 03:00:00 INFO ShutdownHookManager: Shutdown hook called\n"
	javaFrame   = "\tat Job.main(Job.java:3)\n"
	scriptEnded = javaHeader + scriptFailed + ": User application exited with 1\n" + javaFrame + logged
	py4j        = header + "py4j.protocol.Py4JJavaError: An error occurred while calling o1.load.\n"
)

var cases = map[string]struct{ stdout, stderr, stream, cause string }{
	"python":               {"progress\n" + header + "KeyError: 'day'\n", scriptEnded, "stdout", "KeyError: 'day'"},
	"python without a JVM": {"", header + "KeyError: 'day'\r\n", "stderr", "KeyError: 'day'"},
	"chained": {header + "KeyError: 1\n\nDuring handling of the above exception, another exception occurred:\n\n" +
		header + "ValueError: late\nsecond line\n", "", "stdout", "ValueError: late"},
	"message on the next line": {header + "Invalid: \n  no rows\n", "", "stdout", "Invalid: no rows"},
	"syntax": {frame + "    ^\nSyntaxError: '(' was never closed\n", "", "stdout",
		"SyntaxError: '(' was never closed"},
	"arguments": {"usage: job.py --date D\njob.py: error: --date is required\n", "", "stdout",
		"job.py: error: --date is required"},
	"java under python": {py4j + ": java.sql.SQLException: No suitable driver\n" + javaFrame, "", "stdout",
		"java.sql.SQLException: No suitable driver"},
	"java cause under python": {py4j + ": Outer\n" + javaFrame + "Caused by: Inner: why\n" + javaFrame, "", "stdout",
		"Inner: why"},
	"task": {py4j + ": SparkException: Job aborted: PythonException: " + header + "ZeroDivisionError: by zero\n\n" +
		javaFrame + "Caused by: PythonException: " + header + "ZeroDivisionError: by zero\n\n" + javaFrame, "",
		"stdout",
		"ZeroDivisionError: by zero"},
	"java": {"", "Caused by: Earlier\n" + javaHeader + "InvocationTargetException\n" + javaFrame +
		"Caused by: Middle\n" + javaFrame + "Caused by: Root: why\n" + logged + "Caused by: Later\n", "stderr",
		"Root: why"},
	"java without a cause": {"", javaHeader + "NoSuchMethodException: main\n", "stderr", "NoSuchMethodException: main"},
	"only an exit code":    {"done\n", scriptEnded, "", ""},
	"cut off":              {header, "", "", ""},
}

func TestLast(t *testing.T) {
	for name, c := range cases {
		trace, found := Last([]byte(c.stdout), []byte(c.stderr))
		if trace.Cause != c.cause || trace.Stream != c.stream || found != (c.cause != "") ||
			strings.Contains(trace.Text, "progress") || strings.Contains(trace.Text, "Shutdown") {
			t.Errorf("%s: got %+v, want %q in %q", name, trace, c.cause, c.stream)
		}
	}
}

func FuzzLast(f *testing.F) {
	for _, c := range cases {
		f.Add([]byte(c.stdout), []byte(c.stderr))
	}
	f.Add([]byte(header+strings.Repeat("é", 1<<20)), []byte(strings.Repeat(javaCause, 1<<16)))
	f.Fuzz(func(t *testing.T, stdout, stderr []byte) {
		trace, _ := Last(stdout, stderr)
		if len(trace.Cause) > maxCause+3 || strings.Contains(trace.Cause, "\n") ||
			!utf8.ValidString(trace.Cause+trace.Text) {
			t.Errorf("the trace is %+v", trace)
		}
	})
}
