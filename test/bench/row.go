package bench

import (
	"context"
	"fmt"
	"time"
)

// Row is one measurement.
type Row struct {
	// Name selects it on the command line.
	Name string
	// Title describes what is measured.
	Title string
	// Goal describes the goal. The lines have its numbers.
	Goal string
	// Limit is the time after which it fails.
	Limit time.Duration
	Run   func(ctx context.Context, b *Bench) ([]Line, error)
}

// Rating is whether a line reached its goal.
type Rating string

// None is the rating of lines without a goal, such as those of Spark's own Master.
const (
	Reached Rating = "reached"
	Missed  Rating = "missed"
	None    Rating = ""
)

// Line is one line of the table: a figure of one subject.
type Line struct {
	Subject string `json:"subject"`        // such as "Firesteel, three masters"
	Goal    string `json:"goal,omitempty"` // in numbers
	Figure  string `json:"figure"`
	Runs    int    `json:"runs,omitempty"`
	Rating  Rating `json:"rating,omitempty"`
	// Values are the numbers of the figure, by a name with the unit ("p50_ms").
	Values map[string]float64 `json:"values,omitempty"`
	// Samples are all measurements in milliseconds, in their order.
	Samples []float64 `json:"samples_ms,omitempty"`
	// StockSamples are those of stock Spark, if the line compares both.
	StockSamples []float64 `json:"stock_samples_ms,omitempty"`
}

// Most returns a line whose goal is a value of at most limit; 0 is no goal.
func Most(subject, name, unit string, value, limit float64, runs int) Line {
	return bounded(subject, name, unit, value, limit, runs, "<=", value <= limit)
}

// Least returns a line whose goal is a value of at least limit; 0 is no goal.
func Least(subject, name, unit string, value, limit float64, runs int) Line {
	return bounded(subject, name, unit, value, limit, runs, ">=", value >= limit)
}

// zero returns a line whose goal is a count of 0.
func zero(subject, name string, n int) Line {
	return Line{Subject: subject, Goal: "0", Figure: fmt.Sprint(n), Runs: 1, Rating: rating(n == 0),
		Values: map[string]float64{name: float64(n)}}
}

func bounded(subject, name, unit string, value, limit float64, runs int, sign string, ok bool) Line {
	l := Line{Subject: subject, Figure: number(value) + " " + unit, Runs: runs, Values: map[string]float64{name: value}}
	if limit != 0 {
		l.Goal, l.Rating = fmt.Sprintf("%s %s %s", sign, number(limit), unit), rating(ok)
	}
	return l
}

func rating(ok bool) Rating {
	if ok {
		return Reached
	}
	return Missed
}

// number formats a value with about three significant digits.
func number(v float64) string {
	switch {
	case v >= 100 || v == float64(int64(v)):
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	default:
		return fmt.Sprintf("%.2f", v)
	}
}
