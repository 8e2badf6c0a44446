package job

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/task/command"
)

// maxInput is the longest argument that Linux gives to a program (MAX_ARG_STRLEN), without its end.
const maxInput = 128<<10 - 1

// Inputs are what a program is run for. They are read while the job runs, so there may be more of
// them than fit into the memory.
type Inputs struct {
	// Total is their number, -1 if it is not known before the last one.
	Total int

	parts []part
	names []string // of the columns; nil without a header
}

// part is one of several sources of inputs. It returns an error that ends the job.
type part func(yield func(string) bool) error

// errStop ends a part whose inputs are not wanted any more.
var errStop = errors.New("stopped")

// All returns the inputs in their order, each with an error that ends them.
func (in *Inputs) All() iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for _, p := range in.parts {
			err := p(func(text string) bool { return yield(text, nil) })
			if errors.Is(err, errStop) {
				return
			}
			if err != nil {
				yield("", err)
				return
			}
		}
	}
}

// span matches ranges of numbers, as in shells: 1..1000, 001..100, 0..100..5.
var span = regexp.MustCompile(`^(-?\d+)\.\.(-?\d+)(?:\.\.(-?\d+))?$`)

// OpenInputs returns the inputs that words stand for. A word is a range, a pattern of files, @FILE
// for the lines of a file, - for those of stdin, or else an input itself.
func OpenInputs(words []string, stdin io.Reader) (*Inputs, error) {
	return (&opener{stdin: stdin, warn: func(string) {}}).open(words)
}

// opener turns the words of --each into inputs.
type opener struct {
	Format
	stdin io.Reader // nil once it is taken
	warn  func(string)
	// keepBlank makes lines of only spaces inputs, as they are in the job logs of GNU parallel and of earlier
	// releases. A stream uses the value from when it is first read.
	keepBlank bool
}

func (o *opener) open(words []string) (*Inputs, error) {
	if _, err := parseSeparator(o.Separator); err != nil {
		return nil, err
	}
	in := &Inputs{}
	var axes []*Inputs
	for _, word := range words {
		if o.Grid {
			in = &Inputs{}
			axes = append(axes, in)
		}
		if err := o.addWord(in, word); err != nil {
			return nil, err
		}
	}
	if o.Grid {
		return grid(axes)
	}
	return in, nil
}

func (o *opener) addWord(in *Inputs, word string) error {
	switch {
	case word == "-" || word == "@-":
		stdin := o.stdin
		if o.stdin = nil; stdin == nil {
			return errors.New("-: standard input can be read only once")
		}
		return o.addStream(in, "the standard input", stdin)
	case strings.HasPrefix(word, "@") && !exists(word):
		return o.addFile(in, expandHome(word[1:], asText))
	case span.MatchString(word):
		return in.span(word)
	case command.IsPattern(word) && !exists(word):
		found, err := (&Spec{Single: true}).findFiles(Item{}, word)
		in.addAll(found)
		return err
	}
	values := []string{word}
	if o.Grid && hasAlternatives(word) && !exists(word) {
		var err error
		if values, err = expandBraces(word); err != nil {
			return fmt.Errorf("%s: %w", word, err)
		}
	} else if hint := wordHint(word, o.Format); hint != "" {
		o.warn(hint)
	}
	if o.Separator != "" && !o.Header {
		lines, f := strings.NewReader(strings.Join(values, "\x00")), o.Format
		values, f.Null = nil, true
		l, err := openList("--each "+word, lines, f, func(string) {})
		if err == nil {
			err = l.each(func(row string) bool { values = append(values, row); return true })
		}
		if err != nil {
			return err
		}
	}
	in.addAll(values)
	return nil
}

func once(more bool) error {
	if !more {
		return errStop
	}
	return nil
}

func (in *Inputs) add(n int, p part) {
	in.parts = append(in.parts, p)
	if n < 0 || in.Total < 0 {
		in.Total = -1
		return
	}
	in.Total += n
}

func (in *Inputs) addAll(values []string) {
	in.add(len(values), func(yield func(string) bool) error {
		for _, value := range values {
			if !yield(value) {
				return errStop
			}
		}
		return nil
	})
}

func (in *Inputs) span(word string) error {
	m := span.FindStringSubmatch(word)
	first, err1 := strconv.Atoi(m[1])
	last, err2 := strconv.Atoi(m[2])
	step, err3 := 1, error(nil)
	if m[3] != "" {
		step, err3 = strconv.Atoi(m[3])
	}
	if errors.Join(err1, err2, err3) != nil || step == 0 || step == math.MinInt {
		return fmt.Errorf("%s: invalid range; use 1..1000, or 0..100..5 with a step", word)
	}
	if step < 0 {
		step = -step
	}
	width := 0
	for _, end := range m[1:3] { // as in bash, 01..10 has two digits everywhere
		if digits := strings.TrimPrefix(end, "-"); len(digits) > 1 && digits[0] == '0' {
			width = max(len(m[1]), len(m[2]))
		}
	}
	distance := uint64(last) - uint64(first)
	if last < first {
		distance = uint64(first) - uint64(last)
	}
	n := distance/uint64(step) + 1
	if n == 0 || n > math.MaxInt32 {
		return fmt.Errorf("%s: too many inputs (the limit is 2147483647)", word)
	}
	in.add(int(n), func(yield func(string) bool) error {
		for i := range int(n) {
			value := first + i*step
			if last < first {
				value = first - i*step
			}
			if !yield(fmt.Sprintf("%0*d", width, value)) {
				return errStop
			}
		}
		return nil
	})
	return nil
}

// addFile adds the inputs of a list. It is read once more to count them, unless it is a pipe.
func (o *opener) addFile(in *Inputs, name string) error {
	f, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("read inputs: %w", err)
	}
	info, err := f.Stat()
	if err != nil || info.IsDir() {
		f.Close()
		return fmt.Errorf("read inputs: %s is not a file", name)
	}
	if !info.Mode().IsRegular() { // the end of the process closes it
		return o.addStream(in, name, f)
	}
	defer f.Close()
	if ext := strings.ToLower(filepath.Ext(name)); (ext == ".csv" || ext == ".tsv") && !o.isTable() {
		o.warn("each line of " + name + " is a single input, with its quotes and header; see --colsep and --header")
	}
	n := 0
	l, err := o.openList(in, name, f)
	if err == nil {
		err = l.each(func(string) bool { n++; return true })
	}
	in.add(n, func(yield func(string) bool) error {
		f, err := os.Open(name)
		if err != nil {
			return fmt.Errorf("read inputs: %w", err)
		}
		defer f.Close()
		l, err := openList(name, f, o.Format, o.warn)
		if err != nil {
			return err
		}
		l.keepBlank = o.keepBlank
		return l.each(yield)
	})
	return err
}

// addStream adds a list that can be read only once. Unless it has a header, it is not read yet.
func (o *opener) addStream(in *Inputs, name string, r io.Reader) error {
	open := sync.OnceValues(func() (*list, error) { return o.openList(in, name, r) })
	if o.Header {
		if _, err := open(); err != nil {
			return err
		}
	}
	in.add(-1, func(yield func(string) bool) error {
		l, err := open()
		if err != nil {
			return err
		}
		return l.each(yield)
	})
	return nil
}

// openList opens a list whose header, if any, names the columns of in.
func (o *opener) openList(in *Inputs, name string, r io.Reader) (*list, error) {
	l, err := openList(name, r, o.Format, o.warn)
	if err != nil {
		return nil, err
	}
	if l.keepBlank = o.keepBlank; !o.Header {
		return l, nil
	}
	if in.names != nil && !slices.Equal(in.names, l.header) {
		return nil, fmt.Errorf("--header: %s has the columns %.200q, but an earlier list has %.200q; --grid combines "+
			"lists", name, l.header, in.names)
	}
	in.names = l.header
	return l, nil
}
