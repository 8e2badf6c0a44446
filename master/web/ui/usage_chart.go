package ui

import (
	"fmt"
	"math"
	"strconv"
	"time"

	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// usageChart is a stacked bar for each period, with a table of the same numbers. It is empty without usage.
type usageChart struct {
	Title, Text string   // Text is for screen readers
	Legend      []string // the name of each part of a bar
	Blocks      []usageBlock
	Scale       []level
	At          []usageTick
	Rows        [][]string // the period, each part, and the total
}

// usageBlock is one part of a bar. Its position and size are in percent.
type usageBlock struct {
	X, Y, Width, Height, Title string
	Part                       int
}

// usageTick is a label on the time axis. Every other one is left out on a phone.
type usageTick struct {
	X, Text   string
	Alternate bool
}

func newUsageChart(s *views.UsageSeries, span usageRange, measure usageMeasure) (c usageChart) {
	if measure.Of(s.Total) == 0 {
		return c
	}
	period, format := "day", "2 Jan"
	if span.Period < day {
		period, format = "hour", "15:04"
	}
	c.Title = measure.Unit + " per " + period
	c.Text = fmt.Sprintf("%s over the last %s, %s in total.", c.Title, span.Text, hours(measure.Of(s.Total)))
	for i := range min(len(s.Groups), views.UsageParts) {
		c.Legend = append(c.Legend, groupName(&s.Groups[i]))
	}
	if n := len(s.Groups) - views.UsageParts; n > 0 {
		c.Legend = append(c.Legend, layout.Plural(n, "other"))
	}
	highest := 0.0
	for _, p := range s.Periods {
		highest = max(highest, p.Total)
	}
	step := scaleStep(highest)
	levels := max(1, int(math.Ceil(highest/step)))
	top := step * float64(levels)
	for i := range levels + 1 {
		c.Scale = append(c.Scale, level{exactPercent(1 - float64(i)/float64(levels)), axisNumber(step * float64(i))})
	}
	const mostTicks = 8
	width, every := 1/float64(len(s.Periods)), (len(s.Periods)+mostTicks-1)/mostTicks
	for i, p := range s.Periods {
		label := time.UnixMilli(int64(p.Start)).UTC().Format(format)
		if i%every == 0 {
			c.At = append(c.At, usageTick{exactPercent((float64(i) + 0.5) * width), label, len(c.At)%2 == 1})
		}
		c.addBar(p, label, float64(i)*width, width, top)
	}
	return c
}

// addBar adds a period. x and width are fractions of the chart's width, and top is the value at its top.
func (c *usageChart) addBar(p views.UsagePeriod, label string, x, width, top float64) {
	const gap = 0.1 // of the width, on each side
	row, below := []string{label}, 0.0
	for part, value := range p.Parts {
		row, below = append(row, hours(value)), below+value
		if value > 0 {
			c.Blocks = append(c.Blocks, usageBlock{X: exactPercent(x + gap*width), Y: exactPercent(1 - below/top),
				Width: exactPercent((1 - 2*gap) * width), Height: exactPercent(value / top), Part: part,
				Title: label + ", " + c.Legend[part] + ": " + hours(value)})
		}
	}
	c.Rows = append(c.Rows, append(row, hours(p.Total)))
}

// scaleStep returns 1, 2 or 5 times a power of ten, so that at most five steps reach a value.
func scaleStep(highest float64) float64 {
	least := max(highest, 0.05) / 5
	power := math.Pow10(int(math.Floor(math.Log10(least))))
	for _, factor := range []float64{1, 2, 5} {
		if factor*power >= least {
			return factor * power
		}
	}
	return 10 * power
}

func exactPercent(part float64) string { return fmt.Sprintf("%.2f%%", 100*max(0, part)) }

// axisNumber formats a round number in at most five characters: 0.05, 200, 15k, 2.5M.
func axisNumber(n float64) string {
	suffix := ""
	if n >= 1e6 {
		n, suffix = n/1e6, "M"
	} else if n >= 1e3 {
		n, suffix = n/1e3, "k"
	}
	return strconv.FormatFloat(n, 'g', 3, 64) + suffix
}

// hours formats resource-hours: 0, 0.25, 12.5, 1,200.
func hours(n float64) string {
	switch {
	case n == 0:
		return "0"
	case n < 10:
		return strconv.FormatFloat(n, 'f', 2, 64)
	case n < 100:
		return strconv.FormatFloat(n, 'f', 1, 64)
	}
	return whole(n)
}
