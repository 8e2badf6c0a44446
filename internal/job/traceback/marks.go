package traceback

import (
	"path"
	"regexp"
	"strings"
)

var (
	pythonFrame = regexp.MustCompile(`^\s+File "(.*)", line \d+`)
	// submittedFile matches a path in the directory of a driver or an executor, unless it is the worker's launcher.
	submittedFile = regexp.MustCompile(`/(driver|app)-[^/]*/(\.uploads/|[^.])`)
	exceptionLine = regexp.MustCompile(`^(Exception in thread |Caused by: |: |SystemExit: |[\w.$]*(Exception|Error)\b)`)
)

// Marks returns the numbers, from 0, of the lines that a reader looks for: the exceptions, and the frames of the
// user's own Python code with their source lines. program is the file name of the script.
func (t Trace) Marks(program string) map[int]bool {
	marked, inOwnFrame := map[int]bool{}, false
	for i, line := range strings.Split(t.Text, "\n") {
		if frame := pythonFrame.FindStringSubmatch(line); frame != nil {
			inOwnFrame = path.Base(frame[1]) == program || submittedFile.MatchString(frame[1])
		} else if !strings.HasPrefix(line, "    ") {
			inOwnFrame = false
		}
		marked[i] = inOwnFrame || exceptionLine.MatchString(line) || oneLine(line) == t.Cause
	}
	return marked
}
