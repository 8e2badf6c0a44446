package job

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"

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
	in := &Inputs{}
	for _, word := range words {
		var err error
		switch _, missing := os.Lstat(word); {
		case word == "-" || word == "@-":
			if stdin == nil {
				return nil, errors.New("-: the standard input can be read once")
			}
			in.lines("the standard input", stdin)
			stdin = nil
		case strings.HasPrefix(word, "@") && missing != nil:
			err = in.file(word[1:])
		case span.MatchString(word):
			err = in.span(word)
		case command.IsPattern(word) && missing != nil:
			err = in.pattern(word)
		default:
			in.add(1, func(yield func(string) bool) error { return once(yield(word)) })
		}
		if err != nil {
			return nil, err
		}
	}
	return in, nil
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

func (in *Inputs) pattern(word string) error {
	found, err := command.Glob(".", word)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return fmt.Errorf("no file matches %s", word)
	}
	in.add(len(found), func(yield func(string) bool) error {
		for _, name := range found {
			if !yield(name) {
				return errStop
			}
		}
		return nil
	})
	return nil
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
		return fmt.Errorf("%s: give a range such as 1..1000, or 0..100..5 with a step", word)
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
		return fmt.Errorf("%s: these are more than 2147483647 inputs", word)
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

// file adds the lines of a file. It is read once more to count them, unless it is a pipe.
func (in *Inputs) file(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("read inputs: %w", err)
	}
	info, err := f.Stat()
	if err != nil || info.IsDir() {
		f.Close()
		return fmt.Errorf("read inputs: %s is no file", name)
	}
	if !info.Mode().IsRegular() { // the end of the process closes it
		in.lines(name, f)
		return nil
	}
	defer f.Close()
	n := 0
	if err := readLines(name, f, func(string) bool { n++; return true }); err != nil {
		return err
	}
	in.add(n, func(yield func(string) bool) error {
		f, err := os.Open(name)
		if err != nil {
			return fmt.Errorf("read inputs: %w", err)
		}
		defer f.Close()
		return readLines(name, f, yield)
	})
	return nil
}

func (in *Inputs) lines(name string, r io.Reader) {
	in.add(-1, func(yield func(string) bool) error { return readLines(name, r, yield) })
}

// readLines yields the lines that are not empty, without the ends and the mark that Windows writes.
func readLines(name string, r io.Reader, yield func(string) bool) error {
	b := bufio.NewReaderSize(r, maxInput+2)
	for n := 1; ; n++ {
		line, err := b.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			return fmt.Errorf("line %d of %s is longer than an argument can be (%d bytes)", n, name, maxInput)
		}
		text := strings.TrimSuffix(strings.TrimSuffix(string(line), "\n"), "\r")
		if n == 1 {
			text = strings.TrimPrefix(text, "\ufeff")
		}
		if strings.Contains(text, "\x00") {
			return fmt.Errorf("line %d of %s has a zero byte, which no argument can have", n, name)
		}
		if text != "" && !yield(text) {
			return errStop
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
	}
}
