package serverjar

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/lib/redact"
)

// ActivityFile is the name of the file beside the port file in which a server keeps the line "idle" if it
// has not been used for 10 seconds, and otherwise "busy". It overwrites the line in place, which works on a
// full disk too.
const ActivityFile = ".firesteel-service-activity"

// maxLine is the size of the longest line that a server writes, in bytes.
const maxLine = len("65535\n")

// ReadLine returns the line that a server has written to a file, once it is complete.
func ReadLine(file string) (line string, ok bool) {
	return strings.CutSuffix(read(file, maxLine), "\n")
}

// read returns the beginning of a file, or "" after an error. The file belongs to the server's account, so it may be a
// link, a pipe or very large.
func read(file string, limit int) string {
	f, err := os.OpenFile(file, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	text, err := io.ReadAll(io.LimitReader(f, int64(limit)))
	if err != nil {
		return ""
	}
	return string(text)
}

// ReadActivity reports whether the server with this directory is idle. known is false if it has no
// ActivityFile, like other drivers and the servers of earlier versions.
func ReadActivity(dir string) (idle, known bool) {
	line, ok := ReadLine(filepath.Join(dir, ActivityFile))
	return ok && line == "idle", ok
}

// FailedStreamsFile is the name of the file beside the port file in which a Connect server lists its last
// maxFailedStreams failed streaming queries. Each line has a number that counts from 1, a space and a text.
const FailedStreamsFile = ".firesteel-failed-streams"

const maxFailedStreams = 20

// FailedStream is a line of FailedStreamsFile.
type FailedStream struct {
	Number int
	Text   string
}

// ReadFailedStreams returns the last failures of the server with this directory, oldest first.
func ReadFailedStreams(dir string) (failures []FailedStream) {
	for line := range strings.Lines(read(filepath.Join(dir, FailedStreamsFile), 64<<10)) {
		line, complete := strings.CutSuffix(line, "\n")
		digits, text, _ := strings.Cut(line, " ")
		if n, err := strconv.ParseInt(digits, 10, 32); err == nil && complete && len(failures) < maxFailedStreams {
			failures = append(failures, FailedStream{Number: int(n), Text: redact.Text(strings.ToValidUTF8(text, "?"))})
		}
	}
	return failures
}
