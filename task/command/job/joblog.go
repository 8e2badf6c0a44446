package job

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/textfile"
)

// logHeading is the first line of GNU parallel's job log.
const logHeading = "Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSignal\tCommand\n"

// Ended is a task that has ended: a line of the job log.
type Ended struct {
	Seq     int
	Host    string
	Started time.Time
	Took    time.Duration
	// Sent and Received are bytes: files to the task, files and output from it.
	Sent, Received int64
	// ExitCode is -1 if the program was ended after the timeout.
	ExitCode, Signal int
	Command          string
}

// line returns the line of the log, as GNU parallel writes it.
func (e *Ended) line() string {
	command := strings.ReplaceAll(e.Command, "\n", "\x00") // likewise
	return fmt.Sprintf("%d\t%s\t%.3f\t%10.3f\t%d\t%d\t%d\t%d\t%s\n", e.Seq, e.Host, float64(e.Started.UnixMilli())/1000,
		e.Took.Seconds(), e.Sent, e.Received, e.ExitCode, e.Signal, command)
}

// Resume says which tasks of an earlier run of the job are not run again.
type Resume int

// ResumeNothing runs all tasks, ResumeEnded those that have not ended, ResumeFailed also those that
// have failed.
const (
	ResumeNothing Resume = iota
	ResumeEnded
	ResumeFailed
)

// SeqSet is a set of the numbers of tasks. A million of them take 125 kB.
type SeqSet struct {
	words []uint64
	size  int
}

// Add adds a number of 0 or more.
func (s *SeqSet) Add(seq int) {
	for seq/64 >= len(s.words) {
		s.words = append(s.words, make([]uint64, max(1, len(s.words)))...)
	}
	if !s.Has(seq) {
		s.size++
	}
	s.words[seq/64] |= 1 << (seq % 64)
}

// Has reports whether a number is in the set, which may be nil.
func (s *SeqSet) Has(seq int) bool {
	return s != nil && seq/64 < len(s.words) && s.words[seq/64]&(1<<(seq%64)) != 0
}

// Len returns how many numbers the set has.
func (s *SeqSet) Len() int {
	if s == nil {
		return 0
	}
	return s.size
}

// logEntry is a line of a job log that was read.
type logEntry struct {
	seq       int
	succeeded bool
	// started is the start time as it is written, and line the whole line without its end.
	started, command, line string
	// unterminated is set for a last line without its end, whose command may be cut short.
	unterminated bool
}

var errNotALog = errors.New("invalid job log")

// maxLogLine is far more than the arguments that Linux gives to a program, in bytes.
const maxLogLine = 64 << 20

// readLog yields the entries of a job log, which an editor or a spreadsheet may have saved. An
// incomplete last line is ignored: a disk may have been full.
func readLog(r io.Reader, yield func(logEntry) error) error {
	text := textfile.NewReader(bufio.NewReaderSize(r, bufferSize))
	lines := lineReader{r: text.Reader, ends: "\n", limit: maxLogLine}
	if head, _ := lines.r.Peek(2 * len(logHeading)); bytes.Contains(head, []byte("Command\r")) &&
		!bytes.Contains(head, []byte("Command\r\n")) && !bytes.Contains(head, []byte("Command\r\r")) {
		lines.ends = "\r\n" // otherwise a CR may be a part of a command
	}
	for {
		line, err := lines.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		line = strings.TrimRight(strings.TrimPrefix(line, byteOrderMark), "\r")
		switch e, ok := parseEntry(line); {
		case ok && !text.IsCorrupt(line): // a command may have any bytes
			e.unterminated = !lines.ended
			if err := yield(e); err != nil {
				return err
			}
		case strings.Trim(line, " \t\x1a") == "" || isHeading(line):
		case !lines.ended && (lines.number > 1 || strings.HasPrefix(logHeading, line)):
		case text.Check(line) != nil:
			return fmt.Errorf("%w: line %d: %w", errNotALog, lines.number, text.Check(line))
		default:
			return fmt.Errorf("%w: line %d does not have nine tab-separated columns: %.80q",
				errNotALog, lines.number, line)
		}
	}
}

func isHeading(line string) bool {
	return slices.EqualFunc(strings.Fields(withoutQuotes(line)), strings.Fields(logHeading), strings.EqualFold)
}

func parseEntry(line string) (logEntry, bool) {
	fields := strings.SplitN(line, "\t", 9)
	if len(fields) < 9 {
		return logEntry{}, false
	}
	seq, err1 := strconv.Atoi(strings.Trim(fields[0], `" `))
	code, err2 := strconv.Atoi(strings.Trim(fields[6], `" `))
	signal, err3 := strconv.Atoi(strings.Trim(fields[7], `" `))
	e := logEntry{seq: seq, succeeded: code == 0 && signal == 0, started: fields[2], command: fields[8], line: line}
	return e, errors.Join(err1, err2, err3) == nil && seq > 0 && seq <= math.MaxInt32
}
