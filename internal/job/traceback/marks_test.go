package traceback

import (
	"strings"
	"testing"
)

func TestMarksAreTheUsersLinesAndTheException(t *testing.T) {
	const marked = ` Traceback (most recent call last):
*  File "/work/driver-1/main.py", line 11, in <module>
*    print(frame.first())
   File "/opt/spark/sql/connect/dataframe.py", line 635, in first
     return self.head()
*  File "/work/app-1/1/./c944/shop.zip/shop/clean.py", line 4, in pretty
*ModuleNotFoundError: No module named 'humanize'`
	var text []string
	for line := range strings.Lines(marked) {
		text = append(text, line[1:])
	}
	trace, _ := Last(nil, []byte(strings.Join(text, "")))
	marks := trace.Marks("main.py")
	for i, line := range strings.Split(marked, "\n") {
		if marks[i] != (line[0] == '*') {
			t.Errorf("marked %t: %s", marks[i], line)
		}
	}
}

func TestTextOfExit(t *testing.T) {
	handled := "Traceback (most recent call last):\n  File \"a.py\", line 1\nKeyError: 1\n"
	if trace, _ := Last(nil, []byte(handled+"SystemExit: no rows:\n  today\n")); trace.Cause != "no rows: today" {
		t.Errorf("a Connect client has the cause %q", trace.Cause)
	}
	if got := LastOutput([]byte("reading\nno rows\n")); got != "no rows" {
		t.Errorf("a classic driver has the cause %q", got)
	}
}
