package task_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/task"
	"github.com/firesteel/firesteel/task/cluster"
)

var double = task.Func("double", func(_ context.Context, n int) (int, error) { return 2 * n, nil })

var echo = task.Func("echo", func(_ context.Context, b []byte) ([]byte, error) { return b, nil })

// open starts an application on four executors.
func open(t testing.TB) *task.Cluster {
	t.Helper()
	c, err := task.Open(t.Context(), task.Config{Cores: 1, Source: &cluster.Local{Cores: 4, Dir: t.TempDir()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(nil); err != nil {
			t.Error(err)
		}
	})
	return c
}

func TestMapReturnsResultsInOrder(t *testing.T) {
	c := open(t)
	inputs := make([]int, 1000)
	for i := range inputs {
		inputs[i] = i
	}
	next := 0
	for r, err := range task.Map(t.Context(), c, double, inputs) {
		if err != nil || r != 2*next {
			t.Fatalf("result %d is %d, %v", next, r, err)
		}
		next++
	}
	if next != len(inputs) {
		t.Errorf("%d results of %d inputs", next, len(inputs))
	}
}

func TestBytesArePassedAsTheyAre(t *testing.T) {
	c := open(t)
	large := []byte(strings.Repeat("0123456789", 1_000_000))
	for _, input := range [][]byte{nil, []byte("x"), large} {
		for r, err := range task.Map(t.Context(), c, echo, [][]byte{input}) {
			if err != nil || string(r) != string(input) {
				t.Errorf("%d bytes came back as %d, %v", len(input), len(r), err)
			}
		}
	}
}

var errOdd = task.ErrorValue(errors.New("odd"))

type rangeError struct{ Value, Max int }

func (e *rangeError) Error() string { return fmt.Sprintf("%d is more than %d", e.Value, e.Max) }

var _ = task.ErrorType[*rangeError]()

var picky = task.Func("picky", func(_ context.Context, n int) (int, error) {
	switch {
	case n < 0:
		panic("negative")
	case n > 10:
		return 0, fmt.Errorf("check: %w", &rangeError{n, 10})
	case n%2 == 1:
		return 0, fmt.Errorf("check: %w", errOdd)
	}
	return n, nil
})

func TestErrorsAreTyped(t *testing.T) {
	c := open(t)
	var errs []error
	o := task.Options{KeepGoing: true, Attempts: 2}
	for _, err := range task.Map(t.Context(), c, picky, []int{2, 3, 11, -1}, o) {
		errs = append(errs, err)
	}
	if len(errs) != 4 {
		t.Fatalf("%d results: %v", len(errs), errs)
	}
	if errs[0] != nil {
		t.Error(errs[0])
	}
	if !errors.Is(errs[1], errOdd) {
		t.Errorf("errors.Is does not find the sentinel in %v", errs[1])
	}
	var tooLarge *rangeError
	if !errors.As(errs[2], &tooLarge) || *tooLarge != (rangeError{11, 10}) {
		t.Errorf("errors.As does not find the type in %v", errs[2])
	}
	var failure *task.Error
	if !errors.As(errs[3], &failure) || failure.Message != "panic: negative" || failure.Attempts != 2 ||
		!strings.Contains(failure.Stack, "map_test.go") {
		t.Errorf("a panic is reported as %v", errs[3])
	}
}

type (
	lineError struct {
		Line int
		err  error
	}
	textError  struct{ text string }
	causeError struct{ Cause error }
)

func (e *lineError) Error() string  { return fmt.Sprintf("bad line %d: %v", e.Line, e.err) }
func (e *textError) Error() string  { return e.text }
func (e *causeError) Error() string { return e.Cause.Error() }

var _, _, _ = task.ErrorType[*lineError](), task.ErrorType[*textError](), task.ErrorType[*causeError]()

var parse = task.Func("parse", func(_ context.Context, i int) (int, error) {
	return 0, []error{&lineError{7, errors.New("odd")}, &textError{"empty"}, &causeError{errors.New("cause")}}[i]
})

func TestErrorsWithFieldsThatCannotBeTransferred(t *testing.T) {
	var got []error
	o := task.Options{Attempts: 1, KeepGoing: true}
	for _, err := range task.Map(t.Context(), open(t), parse, []int{0, 1, 2}, o) {
		got = append(got, err)
	}
	if e, found := errors.AsType[*lineError](got[0]); !found || e.Line != 7 ||
		!strings.HasSuffix(got[0].Error(), ": bad line 7: odd") {
		t.Errorf("errors.As finds %v in %v", e, got[0])
	}
	if _, found := errors.AsType[*textError](got[1]); !found {
		t.Errorf("errors.As does not find the type in %v", got[1])
	}
	if _, found := errors.AsType[*causeError](got[2]); found ||
		!strings.Contains(got[2].Error(), "cause (cannot transfer *task_test.causeError: ") {
		t.Errorf("got %v", got[2])
	}
}

type (
	request struct {
		N     int
		Trace string `json:"-"`
	}
	tally struct{ Sum, steps int }
)

var addUp = task.Func("addUp", func(_ context.Context, r request) (tally, error) { return tally{r.N + 1, 1}, nil })

func TestOmittedFieldsAreAWarning(t *testing.T) {
	var log strings.Builder
	c, err := task.Open(t.Context(), task.Config{Cores: 1, Source: &cluster.Local{Cores: 1, Dir: t.TempDir()},
		Log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		for got, err := range task.Map(t.Context(), c, addUp, []request{{1, "x"}}) {
			if err != nil || got != (tally{Sum: 2}) {
				t.Errorf("got %+v, %v", got, err)
			}
		}
	}
	if err := c.Close(nil); err != nil {
		t.Fatal(err)
	}
	if strings.Count(log.String(), "field=") != 1 || !strings.Contains(log.String(), "field=task_test.tally.steps") {
		t.Errorf("want one warning about the unexported field, got %s", &log)
	}
}

type span struct{ from, to int }

var widen = task.Func("widen", func(_ context.Context, s span) (span, error) { return span{s.from, s.to + 1}, nil })

func TestValuesThatCannotBeTransferred(t *testing.T) {
	c := open(t)
	for input, want := range map[span]string{{1, 100}: "encode the input", {}: "encode the result of widen"} {
		var got error
		for _, err := range task.Map(t.Context(), c, widen, []span{input}) {
			got = err
		}
		if got == nil || !strings.Contains(got.Error(), want+": cannot transfer task_test.span") {
			t.Errorf("%v: got %v", input, got)
		}
	}
}
