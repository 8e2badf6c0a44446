package ui

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// timeRange is what the timeline can show: so many columns of a length.
type timeRange struct {
	Name, Words string
	Column      time.Duration
	Columns     int
}

var timeRanges = []timeRange{
	{"1h", "hour", time.Minute, 60}, {"6h", "6 hours", 5 * time.Minute, 72},
	{"24h", "24 hours", 15 * time.Minute, 96}, {"7d", "7 days", 2 * time.Hour, 84},
}

// rangeFor returns what is shown: what is asked for, else 6 hours, or the first hour of a new cluster.
func rangeFor(name string, samples utilization.History, now int64) timeRange {
	for _, r := range timeRanges {
		if r.Name == name {
			return r
		}
	}
	if hour := time.Hour.Milliseconds(); len(samples) > 0 && samples[0].At > now-hour {
		return timeRanges[0]
	}
	return timeRanges[1]
}

// timeline is a picture of the capacity and its use over time, with a table of the same.
type timeline struct {
	Show    bool
	Words   string // "6 hours"
	Text    string // for screen readers
	Ranges  []layout.Link
	Columns int
	Paths   []areaPath
	Rows    []timelineRow
	Marks   []mark
	At      []tick
	Scale   []level
}

// level is a line of the vertical scale; Y is its distance from the top in percent.
type level struct{ Y, Text string }

// areaPath is the outline of an area, or the line of the capacity, in a coordinate system of a
// column by a percent of the height.
type areaPath struct{ Class, D string }

// timelineRow has the numbers of one column of the timeline, for its table.
type timelineRow struct{ Time, Capacity, Allocated, Used, Waited string }

// tally is the mean of a column's samples.
type tally struct {
	n, nUsed                          int
	capacity, allocated, used, waited float64
}

func (t *tally) add(s utilization.Sample) {
	t.n++
	t.capacity += float64(s.Cores)
	t.allocated += float64(s.CoresAllocated)
	t.waited += float64(s.CoresWaited)
	if s.Used != nil {
		t.nUsed++
		t.used += s.Used.Cores
	}
}

func (t *tally) mean() {
	if t.n > 0 {
		t.capacity, t.allocated, t.waited = t.capacity/float64(t.n), t.allocated/float64(t.n), t.waited/float64(t.n)
	}
	if t.nUsed > 0 {
		t.used /= float64(t.nUsed)
	}
}

// timeline shows the cores. It changes once a minute.
func (v *view) timeline() timeline {
	samples := v.server.cfg.Master.History()
	r := rangeFor(v.query.Get("range"), samples, v.Now)
	t := timeline{Words: r.Words, Columns: r.Columns}
	for _, other := range timeRanges {
		t.Ranges = append(t.Ranges, layout.Link{Text: spaced(other.Name), URL: "?range=" + other.Name,
			Current: other.Name == r.Name})
	}
	width := r.Column.Milliseconds()
	end := (v.Now/width + 1) * width
	start := end - width*int64(r.Columns)
	if len(samples) == 0 {
		return t
	}
	t.Show = true
	columns := make([]tally, r.Columns)
	for _, s := range samples.Since(time.UnixMilli(start)) {
		if i := (s.At - start) / width; i < int64(r.Columns) {
			columns[i].add(s)
		}
	}
	capacity, wanted, last := 1.0, 1.0, -1
	for i := range columns {
		c := &columns[i]
		c.mean()
		capacity, wanted = max(capacity, c.capacity, c.allocated), max(wanted, c.allocated+c.waited)
		if c.n > 0 {
			last = i
		}
		t.Rows = append(t.Rows, row(c, start+int64(i)*width, v.Now))
	}
	const space = 88   // percent of the height; marks have their texts above
	const beyond = 1.5 // of the capacity: what is waited for may be many times as much
	top := max(capacity, min(wanted, beyond*capacity))
	height := func(value float64) string { return fmt.Sprintf("%.4g", 100-space*min(value, top)/top) }
	t.Paths = []areaPath{
		{"fw", area(columns, height, func(c *tally) (float64, bool) { return c.allocated + c.waited, c.n > 0 })},
		{"fa", area(columns, height, func(c *tally) (float64, bool) { return c.allocated, c.n > 0 })},
		{"fu", area(columns, height, func(c *tally) (float64, bool) { return c.used, c.nUsed > 0 })},
		{"t", line(columns, height)},
	}
	for _, n := range slices.Compact([]float64{math.Ceil(capacity / 2), math.Floor(capacity)}) {
		t.Scale = append(t.Scale, level{height(n) + "%", layout.Plural(int(n), "core")})
	}
	if last >= 0 {
		c := columns[last]
		t.Text = fmt.Sprintf("Cores over the last %s. At %s %s of %s were allocated", r.Words, t.Rows[last].Time,
			whole(c.allocated), whole(c.capacity))
		if c.nUsed > 0 {
			t.Text += " and " + cores(c.used) + " used"
		}
		t.Text += "."
	}
	const textRows = 4
	t.Marks = marksOf(v.stamps(), start, end, 1, textRows)
	t.At = ticks(start, end)
	return t
}

func spaced(name string) string { return name[:len(name)-1] + " " + name[len(name)-1:] }

func whole(n float64) string { return layout.Count(int(math.Round(n))) }

func row(c *tally, at, now int64) timelineRow {
	r := timelineRow{Time: layout.Second(at)[:5]}
	if now-at > 24*time.Hour.Milliseconds() {
		r.Time = layout.Clock(at, now)
	}
	if c.n > 0 {
		r.Capacity, r.Allocated, r.Waited = whole(c.capacity), whole(c.allocated), whole(c.waited)
	}
	if c.nUsed > 0 {
		r.Used = cores(c.used)
	}
	return r
}

// area returns the outline of the columns whose value is known.
func area(columns []tally, height func(float64) string, value func(*tally) (float64, bool)) string {
	var b strings.Builder
	open := false
	for i := range columns {
		y, known := value(&columns[i])
		if !known {
			if open {
				b.WriteString("V100z")
			}
			open = false
			continue
		}
		if !open {
			fmt.Fprintf(&b, "M%d 100", i)
		}
		open = true
		fmt.Fprintf(&b, "V%sH%d", height(y), i+1)
	}
	if open {
		b.WriteString("V100z")
	}
	return b.String()
}

// line returns the line of the capacity.
func line(columns []tally, height func(float64) string) string {
	var b strings.Builder
	open := false
	for i := range columns {
		if columns[i].n == 0 {
			open = false
			continue
		}
		command := "V"
		if !open {
			command = fmt.Sprintf("M%d ", i)
		}
		open = true
		fmt.Fprintf(&b, "%s%sH%d", command, height(columns[i].capacity), i+1)
	}
	return b.String()
}

// mark is an event in a picture. Its text is left out if no row has space for it.
type mark struct {
	X, Anchor, DX, Text, Title string
	Top                        int // of its line and its text, in pixels
}

// stamp is what becomes a mark. Many is the text of several that are near each other, with a place
// for their number; empty if each keeps its own.
type stamp struct {
	At         int64
	Text, Many string
}

// In percent of a picture's width: the distance within which marks are merged, and the width of a
// letter.
const together, letter = 1.2, 0.72

// rowHeight is the height of a mark's text, in pixels.
const rowHeight = 13

// marksOf returns the marks of a picture of a time. share is how much of a page's width it has, and rows how many rows
// of text. The newest marks get their texts first.
func marksOf(stamps []stamp, from, to int64, share float64, rows int) []mark {
	type group struct {
		x      float64
		stamps []stamp
	}
	var all []group
	slices.SortStableFunc(stamps, func(a, b stamp) int { return cmp.Compare(a.At, b.At) })
	for _, s := range stamps {
		if s.At < from || s.At >= to {
			continue
		}
		x := 100 * float64(s.At-from) / float64(to-from)
		if len(all) == 0 || x-all[len(all)-1].x > together {
			all = append(all, group{x: x})
		}
		g := &all[len(all)-1]
		g.stamps = append(g.stamps, s)
	}
	out := make([]mark, 0, len(all))
	next := 100.0                   // the line to the right, which a text must not cross
	begins := make([]float64, rows) // where the leftmost text of each row begins
	for row := range begins {
		begins[row] = next
	}
	for _, g := range slices.Backward(all) {
		row := rows // a line begins below the texts that reach over it
		for row > 0 && begins[row-1] > g.x {
			row--
		}
		m := mark{X: fmt.Sprintf("%.1f%%", g.x), Top: row * rowHeight, Title: describe(g.stamps)}
		switch length := letter * float64(len(m.Title)) / share; {
		case row == rows:
		case g.x+length < min(next, begins[row]):
			m.Text, m.Anchor, m.DX = m.Title, "start", "5"
		case g.x-length > 0:
			m.Text, m.Anchor, m.DX, begins[row] = m.Title, "end", "-5", g.x-length
		}
		out, next = append(out, m), g.x
	}
	slices.Reverse(out)
	return out
}

func describe(stamps []stamp) string {
	const most = 2 // texts of the same kind
	var parts []string
	same := map[string]int{}
	for _, s := range stamps {
		same[s.Many]++
	}
	for _, s := range stamps {
		text := s.Text
		if n := same[s.Many]; s.Many != "" && n > most {
			text = fmt.Sprintf(s.Many, layout.Count(n))
		}
		if !slices.Contains(parts, text) {
			parts = append(parts, text)
		}
	}
	return strings.Join(parts, ", ")
}

// stamps returns the changes of the leader, lost workers and whatever else concerns the whole
// cluster.
func (v *view) stamps() (out []stamp) {
	failovers := v.state.History().Failovers()
	for _, e := range v.read.Events(history.EventFilter{Kinds: []history.Kind{history.WorkerLost,
		history.LeaderChanged, history.RemovalsPaused, history.StateRestored, history.FormatRaised}}) {
		s := stamp{At: e.At}
		switch e.Kind {
		case history.WorkerLost:
			s.Text, s.Many = v.workerLink(e.Worker).Text+" lost", "%s workers lost"
		case history.LeaderChanged:
			s.Text, s.Many = leads(&e, failovers), "%s failovers"
		case history.RemovalsPaused:
			s.Text = "many workers unresponsive"
		case history.StateRestored:
			s.Text = "snapshot restored"
		case history.FormatRaised:
			s.Text = "upgraded"
		}
		out = append(out, s)
	}
	return out
}

// leads says who leads, and for how long no master did.
func leads(e *history.Event, failovers []history.Failover) string {
	for _, f := range failovers {
		if f.To != e.Master || f.Ready != e.At {
			continue
		}
		if f.Cause == history.FirstLeader {
			return "masters started"
		}
		if f.DurationUS > 0 {
			return fmt.Sprintf("failover to %s in %s", e.Master, layout.Lasted(f.DurationUS/1000))
		}
	}
	return "failover to " + e.Master
}
