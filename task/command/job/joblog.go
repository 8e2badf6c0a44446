package job

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"strconv"
	"strings"
	"time"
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
func (s *SeqSet) Len() int { return s.size }

// readLog adds the tasks that a log has to a set, and returns the length of its whole lines: a disk
// may have been full.
func readLog(r io.Reader, mode Resume, done *SeqSet) (size int64, err error) {
	b := bufio.NewReader(r)
	for n := 1; ; n++ {
		line, err := b.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			if n == 1 && !strings.HasPrefix(logHeading, string(line)) {
				return 0, fmt.Errorf("line 1 is none of a job log: %.80q", line)
			}
			return size, nil
		}
		if err != nil {
			return size, err
		}
		size += int64(len(line))
		if n == 1 && string(line) == logHeading {
			continue
		}
		fields := bytes.SplitN(line, []byte("\t"), 9)
		seq, err := strconv.Atoi(string(fields[0]))
		if err != nil || seq <= 0 || seq > math.MaxInt32 || len(fields) < 9 {
			return size, fmt.Errorf("line %d is none of a job log: %.80q", n, line)
		}
		if mode == ResumeEnded || string(fields[6]) == "0" && string(fields[7]) == "0" {
			done.Add(seq)
		}
	}
}

// FileLog is a job log in a file.
type FileLog struct {
	file *os.File
}

// OpenLog opens a job log for more lines, - being the standard output.
// Without a mode a file that is there is replaced.
func OpenLog(path string, mode Resume) (*FileLog, error) {
	if path == "-" {
		_, err := os.Stdout.WriteString(logHeading)
		return &FileLog{file: os.Stdout}, err
	}
	flags := os.O_RDWR | os.O_CREATE
	if mode == ResumeNothing {
		flags = os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	}
	f, err := os.OpenFile(path, flags, 0o666)
	if err != nil {
		return nil, err
	}
	l := &FileLog{file: f}
	if mode != ResumeNothing {
		size, err := readLog(f, mode, &SeqSet{})
		if err == nil {
			_, err = f.Seek(size, io.SeekStart)
		}
		if err == nil && size > 0 {
			_ = f.Truncate(size) // a torn line; not for pipes
			return l, nil
		}
		if err != nil {
			f.Close()
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	if _, err := f.WriteString(logHeading); err != nil {
		f.Close()
		return nil, err
	}
	return l, nil
}

// ReadLog returns the tasks of a job log that are not run again. A missing file has none.
func ReadLog(path string, mode Resume) (*SeqSet, error) {
	done := &SeqSet{}
	if mode == ResumeNothing {
		return done, nil
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return done, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if _, err := readLog(f, mode, done); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return done, nil
}

// Add writes a line.
func (l *FileLog) Add(e *Ended) error {
	_, err := l.file.WriteString(e.line())
	return err
}

// Close closes the file.
func (l *FileLog) Close() error { return l.file.Close() }
