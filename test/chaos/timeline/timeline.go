// Package timeline writes the report of a chaos run: one HTML file, without scripts, that shows faults,
// leaders and measurements on a common time axis.
package timeline

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"math"
	"os"
	"path/filepath"
	"time"
)

// Page is a report.
type Page struct {
	Title, Command, Summary string
	Start, End              time.Time
	Faults, Leaders         []Span
	Charts                  []Chart
}

// Span is a period, drawn in the row of its lane.
type Span struct {
	Lane, Text string
	Start, End time.Time
}

// Chart shows up to five series of one quantity.
type Chart struct {
	Title  string
	Series []Series
}

// Series has the points of one color.
type Series struct {
	Name   string
	Points []Point
}

// Point is one measurement.
type Point struct {
	At    time.Time
	Value float64
}

// Top returns the upper end of the chart's axis.
func (c Chart) Top() float64 {
	top := 1.0
	for _, s := range c.Series {
		for _, p := range s.Points {
			top = max(top, math.Ceil(p.Value))
		}
	}
	return top
}

//go:embed page.html
var pageTemplate string

// WriteFile writes the page, and creates the file's directory if necessary.
func (p Page) WriteFile(path string) error {
	percent := func(part, whole float64) string { return fmt.Sprintf("%.2f%%", 100*part/whole) }
	width := func(from, to time.Time) string { return percent(to.Sub(from).Seconds(), p.End.Sub(p.Start).Seconds()) }
	t := template.Must(template.New("page").Funcs(template.FuncMap{
		"x":       func(at time.Time) string { return width(p.Start, at) },
		"y":       func(value, top float64) string { return percent(top-value, top) },
		"seconds": func(at time.Time) string { return fmt.Sprintf("%.0f s", at.Sub(p.Start).Seconds()) },
		"width":   width, "lanes": lanes, "ticks": p.ticks,
	}).Parse(pageTemplate))
	var text bytes.Buffer
	if err := t.Execute(&text, p); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return os.WriteFile(path, text.Bytes(), 0o644)
}

// ticks returns up to ten times for the axis, at a multiple of ten seconds.
func (p Page) ticks() (all []time.Time) {
	step := (p.End.Sub(p.Start) / 10).Truncate(10*time.Second) + 10*time.Second
	for at := p.Start; at.Before(p.End); at = at.Add(step) {
		all = append(all, at)
	}
	return all
}

func lanes(spans []Span) map[string][]Span {
	byLane := map[string][]Span{}
	for _, s := range spans {
		byLane[s.Lane] = append(byLane[s.Lane], s)
	}
	return byLane
}
