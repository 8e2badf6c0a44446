package ui

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// appHistory is what happened to an application: a picture of its executors, a line each, and its events.
type appHistory struct {
	Text           string
	Height, Bottom int // of the picture and of its rows, in pixels
	Bars           []bar
	At             []tick
	Marks          []mark
	eventList
}

// bar is a line from X, Width long, in percent; Y and Height are pixels.
type bar struct {
	X, Width, Y, Height string
	Bad                 bool
	Title               string
	Label, LabelY       string // the executor's ID; empty if the rows are too narrow for all labels
}

// In pixels: the space above the rows, their greatest total height, the widest row, the height of a label
// and that of the axis.
const chartTop, chartHeight, chartLine, chartLabel, chartAxis = 18.0, 240.0, 18.0, 12.0, 22

func (v *view) appHistory(a *fsm.App, executors []*fsm.Executor) appHistory {
	end := v.Now
	if a.Ended != 0 {
		end = a.Ended
	}
	length := float64(max(1, end-a.Submitted))
	s := appHistory{eventList: v.happened(a.ID, v.around(a, executors)...)}
	if len(executors) < 2 || len(executors) > 400 {
		return s // nothing to compare, or no line could be seen
	}
	pitch := min(chartLine, chartHeight/float64(len(executors)))
	s.Bottom = int(chartTop + pitch*float64(len(executors)))
	s.Height = s.Bottom + chartAxis
	bad, labelEvery := 0, int(math.Ceil(chartLabel/pitch))
	// Most of the lost workers are those of others.
	stamps := slices.DeleteFunc(v.stamps(), func(s stamp) bool { return strings.HasSuffix(s.Many, "lost") })
	for i, e := range executors {
		until := end
		if e.State.Finished() {
			until = e.Changed
		}
		b := bar{X: percent(float64(e.Launched-a.Submitted) / length),
			Width: percent(float64(until-e.Launched) / length),
			Y:     fmt.Sprintf("%.1f", chartTop+pitch*float64(i)), Height: fmt.Sprintf("%.1f", pitch*0.7),
			Bad: failed(e), Title: fmt.Sprintf("Executor %d on %s: %s", e.ID, e.WorkerHost, executorCondition(e))}
		if i%labelEvery == 0 {
			b.Label, b.LabelY = fmt.Sprint(e.ID), fmt.Sprintf("%.1f", chartTop+pitch*(float64(i)+0.35))
		}
		if b.Bad {
			bad++
		}
		s.Bars = append(s.Bars, b)
	}
	const share = 0.5 // of the page's width
	s.Marks = marksOf(stamps, a.Submitted, end+1, share, 1)
	s.At = ticks(a.Submitted, end)
	s.Text = fmt.Sprintf("%s from %s to %s, one line each; %d failed or were lost.",
		layout.Plural(len(executors), "executor"),
		layout.Clock(a.Submitted, v.Now), layout.Clock(end, v.Now), bad)
	return s
}

// around returns what happened to the masters and to the application's workers while it ran.
func (v *view) around(a *fsm.App, executors []*fsm.Executor) []history.Event {
	on := map[string]bool{}
	for _, e := range executors {
		on[e.WorkerID] = true
	}
	events := v.read.Events(history.EventFilter{Kinds: []history.Kind{history.LeaderChanged,
		history.WorkerSuspected, history.WorkerAnswers, history.WorkerDrained, history.WorkerLost}})
	return slices.DeleteFunc(events, func(e history.Event) bool {
		return e.At < a.Submitted || a.Ended != 0 && e.At > a.Ended || e.Worker != "" && !on[e.Worker]
	})
}
