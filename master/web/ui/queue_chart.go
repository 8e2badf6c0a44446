package ui

import (
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// shareCharts shows the share of queues against their entitlement over time. All charts have one scale.
type shareCharts struct {
	Words   string // "6 hours"
	Ranges  []layout.Link
	Charts  []shareChart
	Omitted int // queues without a chart
}

type shareChart struct {
	Link
	Summary string // for screen readers
	Columns int
	Paths   []areaPath
	At      []tick
	Scale   []level

	columns           []tally // allocated is the share, capacity the entitlement
	start, width, now int64
}

// shareRow is one column of a chart as text.
type shareRow struct{ Time, Share, Entitlement string }

// Rows returns the chart as a table.
func (c shareChart) Rows() []shareRow {
	rows := make([]shareRow, len(c.columns))
	for i, t := range c.columns {
		rows[i].Time = row(&tally{}, c.start+int64(i)*c.width, c.now).Time
		if t.n > 0 {
			rows[i].Share, rows[i].Entitlement = views.Percent(t.allocated), views.Percent(t.capacity)
		}
	}
	return rows
}

// shareCharts returns the charts of queues. The links to other ranges begin with base.
func (v *view) shareCharts(queues []views.Queue, base string) shareCharts {
	samples := v.server.cfg.Master.History()
	sinceEnabled := utilization.History{{At: v.Now}}
	if i := slices.IndexFunc(samples, func(s utilization.Sample) bool { return s.Queues != nil }); i >= 0 {
		sinceEnabled = samples[i:]
	}
	r := rangeFor(v.query.Get("range"), sinceEnabled, v.Now)
	out := shareCharts{Words: r.Words}
	for _, other := range timeRanges {
		out.Ranges = append(out.Ranges, layout.Link{Text: spaced(other.Name), URL: base + "range=" + other.Name,
			Current: other.Name == r.Name})
	}
	width := r.Column.Milliseconds()
	end := (v.Now/width + 1) * width
	start := end - width*int64(r.Columns)
	highest := 0.0
	for _, q := range queues {
		c := shareChart{Link: v.queueLink(q.Name), Columns: r.Columns, At: ticks(start, end),
			columns: shareColumns(q, samples, start, r), start: start, width: width, now: v.Now,
			Summary: fmt.Sprintf("Share of queue %s over the last %s. It now holds %s and is entitled to %s.", q.Name,
				r.Words, views.Percent(q.Share), views.Percent(q.Entitlement))}
		for _, t := range c.columns {
			highest = max(highest, t.allocated, t.capacity)
		}
		out.Charts = append(out.Charts, c)
	}
	for i := range out.Charts {
		out.Charts[i].draw(shareScale(highest))
	}
	return out
}

// shareColumns returns the mean share and entitlement in each column. The last one has the current values
// until a sample is taken.
func shareColumns(q views.Queue, samples utilization.History, start int64, r timeRange) []tally {
	columns := make([]tally, r.Columns)
	for _, s := range samples.Since(time.UnixMilli(start)) {
		if i := (s.At - start) / r.Column.Milliseconds(); s.Queues != nil && i < int64(r.Columns) {
			share, c := s.Queues.Of(q.Name), &columns[i]
			c.n++
			c.allocated += float64(share.Share)
			c.capacity += float64(share.Entitlement)
		}
	}
	if last := &columns[r.Columns-1]; last.n == 0 {
		*last = tally{n: 1, allocated: q.Share, capacity: q.Entitlement}
	}
	for i := range columns {
		columns[i].mean()
	}
	return columns
}

// shareScale returns the top of the vertical axis, so that the small shares of many queues stay visible.
func shareScale(highest float64) float64 {
	for _, top := range []float64{0.02, 0.1, 0.2, 0.5} {
		if highest > 0 && highest <= top {
			return top
		}
	}
	return 1
}

func (c *shareChart) draw(top float64) {
	height := func(share float64) string { return fmt.Sprintf("%.4g", 100-100*min(share, top)/top) }
	c.Paths = []areaPath{
		{"fw", area(c.columns, height, func(t *tally) (float64, bool) { return t.capacity, t.n > 0 })},
		{"fa", area(c.columns, height, func(t *tally) (float64, bool) { return t.allocated, t.n > 0 })},
		{"t", line(c.columns, height)},
	}
	for _, share := range []float64{top / 2, top} {
		c.Scale = append(c.Scale, level{height(share) + "%", views.Percent(share)})
	}
}
