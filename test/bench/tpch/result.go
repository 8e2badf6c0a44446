package tpch

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// ErrWrongAnswer means that an answer is missing, or differs from DuckDB's.
var ErrWrongAnswer = errors.New("wrong answer")

// Result is what the application reports. It finds executors in /proc, so it measures only those on
// its own host.
type Result struct {
	AppID     string
	Ready     int64 // when the tables were registered, in Unix nanoseconds
	Rounds    [][]Query
	Driver    JVM
	Executors []JVM
}

// Query is one execution of a query.
type Query struct {
	Number                       int
	Wall, DriverCPU, ExecutorCPU time.Duration
	Comet                        bool // its plan has native operators of Comet
	Rows                         [][]string
}

// JVM describes the driver or an executor after the last query.
type JVM struct {
	Command      string // its arguments, joined by spaces
	Archive      bool   // it has mapped a class data archive other than the JDK's
	HugePagesMiB int
	CPU          time.Duration // since its start
}

// Result returns the result of a job that has exited. It returns ErrWrongAnswer unless every query
// of every round has the expected answer.
func (j *Job) Result() (*Result, error) {
	var r Result
	if err := readJSON(j.output, &r); err != nil {
		return nil, fmt.Errorf("read the application's result: %w", err)
	}
	if len(r.Rounds) != j.rounds {
		return nil, fmt.Errorf("%w: %d of %d rounds ran", ErrWrongAnswer, len(r.Rounds), j.rounds)
	}
	for i, round := range r.Rounds {
		if !slices.EqualFunc(round, j.queries, func(q Query, number int) bool { return q.Number == number }) {
			return nil, fmt.Errorf("%w: round %d did not run the queries %v", ErrWrongAnswer, i+1, j.queries)
		}
		for _, q := range round {
			if err := j.workload.answers[q.Number].check(q.Rows); err != nil {
				return nil, fmt.Errorf("%w to query %d in round %d: %w", ErrWrongAnswer, q.Number, i+1, err)
			}
		}
	}
	return &r, nil
}

// answer is DuckDB's answer to a query.
type answer struct {
	SortColumns []int
	Rows        [][]string
}

// check compares rows with the answer, in order. Rows with equal sort keys may change places.
func (a answer) check(rows [][]string) error {
	if len(rows) != len(a.Rows) {
		return fmt.Errorf("%d rows, want %d", len(rows), len(a.Rows))
	}
	left := slices.Clone(a.Rows)
	for i, row := range rows {
		at := slices.IndexFunc(left, func(want []string) bool { return slices.EqualFunc(row, want, sameValue) })
		if at < 0 || slices.ContainsFunc(a.SortColumns, func(c int) bool { return !sameValue(row[c], a.Rows[i][c]) }) {
			return fmt.Errorf("row %d is %q, want %q", i+1, row, a.Rows[i])
		}
		left[at] = left[0]
		left = left[1:]
	}
	return nil
}

// tolerance allows for Spark's rounding of decimal quotients to six places.
var tolerance = big.NewRat(1, 1_000_000)

func sameValue(got, want string) bool {
	if got == want {
		return true
	}
	x, isNumber := new(big.Rat).SetString(got)
	y, wantNumber := new(big.Rat).SetString(want)
	return isNumber && wantNumber && x.Abs(x.Sub(x, y)).Cmp(tolerance) <= 0
}
