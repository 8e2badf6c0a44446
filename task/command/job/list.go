package job

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
)

// Format says how inputs are read and combined. The zero value takes each line of a list as one input.
type Format struct {
	// Grid combines each input of each word with each one of the others, as columns.
	Grid bool
	// Separator splits inputs into columns. One character, or \t, follows the quoting rules of CSV.
	// Anything longer is a regular expression.
	Separator string
	// Header takes the first line of each list as the names of its columns.
	Header bool
	// Null ends the inputs of a list with zero bytes instead of newlines.
	Null bool
}

func (f Format) isTable() bool { return f.Separator != "" || f.Header }

// list reads the inputs of a file or stream.
type list struct {
	name   string
	format Format
	warn   func(string)
	lines  lineReader
	// text is the source of lines. It is nil with Format.Null, whose inputs are arbitrary bytes.
	text *textfile.Reader
	// separator is nil if lines are not split. header is nil without Format.Header.
	separator *separator
	header    []string
	// width is the number of columns that each row must have; 0: any.
	width   int
	started bool // the first row was read
	// keepBlank makes a line of only spaces an input; see opener.
	keepBlank bool
}

// openList reads a list up to its first input.
func openList(name string, r io.Reader, f Format, warn func(string)) (_ *list, err error) {
	l := &list{name: name, format: f, warn: warn, lines: lineReader{ends: "\r\n", limit: maxInput}}
	if f.Null {
		l.lines.r, l.lines.ends = bufio.NewReader(r), "\x00"
	} else {
		l.text = textfile.NewReader(bufio.NewReaderSize(r, bufferSize))
		l.lines.r = l.text.Reader
	}
	if l.separator, err = parseSeparator(f.Separator); err != nil || !f.Header {
		return l, err
	}
	if l.header, err = l.row(); errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("--header: %s is empty", name)
	}
	l.header = trimEmpty(l.header, 0)
	l.width = len(l.header)
	return l, err
}

// trimEmpty removes empty columns at the end, which spreadsheets add, but keeps at least n.
func trimEmpty(columns []string, n int) []string {
	for len(columns) > n && columns[len(columns)-1] == "" {
		columns = columns[:len(columns)-1]
	}
	return columns
}

// summaryRow matches the first cell of the row that spreadsheets add below a table.
var summaryRow = regexp.MustCompile(`^(Grand )?(Total|TOTAL|Sum):?$`)

// each yields the inputs, with columnBreak between their columns.
func (l *list) each(yield func(string) bool) error {
	for {
		columns, err := l.row()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if l.width == 0 && l.format.Grid { // or the columns of later words would shift
			l.width = len(columns)
		}
		if l.width > 0 {
			if columns = trimEmpty(columns, l.width); len(columns) != l.width {
				return l.errorf("has %d columns, but the first line has %d", len(columns), l.width)
			}
		}
		if slices.Equal(columns, l.header) {
			l.warn(l.name + " has rows equal to its header, as concatenated files do; they are skipped")
			continue
		}
		if l.format.isTable() && summaryRow.MatchString(columns[0]) {
			l.warn(fmt.Sprintf("%s has a row %q, which is treated as an ordinary input", l.name, columns[0]))
		}
		if !yield(strings.Join(columns, columnBreak)) {
			return errStop
		}
	}
}

func (l *list) errorf(format string, args ...any) error {
	return fmt.Errorf("line %d of %s %s", l.lines.number, l.name, fmt.Sprintf(format, args...))
}

func isBlank(line string) bool { return strings.Trim(line, " \t\u00a0\x1a") == "" }

// row returns the columns of the next line that is not empty, or io.EOF.
func (l *list) row() ([]string, error) {
	for {
		line, err := l.line()
		switch {
		case err != nil:
			return nil, err
		case line == "" || !l.format.Null && !l.keepBlank && isBlank(line):
			continue
		case !l.format.isTable():
			if !l.format.Null && strings.TrimRight(line, " \t\u00a0") != line {
				l.warn(l.name + " has lines that end with spaces, which are kept in the inputs")
			}
			return []string{line}, nil
		}
		if !l.started {
			if declared, ok := strings.CutPrefix(line, "sep="); ok && len(declared) == 1 { // Excel's convention
				l.separator = &separator{char: declared}
				continue
			}
			if err := l.checkSeparator(line); err != nil {
				return nil, err
			}
		}
		columns, err := l.split(line)
		if err != nil || len(trimEmpty(columns, 0)) > 0 {
			l.started = true
			return columns, err
		}
	}
}

// line returns the next line. It is UTF-8, unless it is the path of a local file or Format.Null is set.
func (l *list) line() (string, error) {
	line, err := l.lines.next()
	switch {
	case errors.Is(err, io.EOF):
		return "", err
	case errors.Is(err, errLongLine):
		return "", l.errorf("exceeds the maximum argument length (%d bytes)", maxInput)
	case err != nil:
		return "", fmt.Errorf("read %s: %w", l.name, err)
	case l.format.Null:
		if l.lines.number == 1 && !l.lines.ended && strings.Contains(line, "\n") {
			l.warn(l.name + " has newlines but no NUL byte, so with -0 it is a single input")
		}
		return line, nil
	case strings.Contains(line, "\x00"):
		return "", l.errorf("contains a NUL byte; use -0 for the output of find -print0, or save the file as UTF-8")
	}
	line = strings.TrimPrefix(line, byteOrderMark)
	err = l.text.Check(line)
	switch {
	case err == nil || exists(line): // the names that find prints are arbitrary bytes
		return line, nil
	case !l.format.isTable():
		err = fmt.Errorf("%w; for file names in another encoding, use find -print0 and -0", err)
	}
	return "", fmt.Errorf("line %d of %s: %w", l.lines.number, l.name, err)
}
