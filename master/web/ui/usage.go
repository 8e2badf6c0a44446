package ui

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"time"

	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// usageRange is a choice of the usage page: so many periods of a length.
type usageRange struct {
	Key, Text string
	Period    time.Duration
	Periods   int
}

// usageMeasure is a resource that the usage chart can show.
type usageMeasure struct {
	Key, Text, Unit string
	Of              func(views.UsageHours) float64
}

const day = 24 * time.Hour

var (
	usageRanges = []usageRange{{"24h", "24 hours", time.Hour, 24}, {"7d", "7 days", day, 7},
		{"30d", "30 days", day, 30}, {"90d", "90 days", day, 90}}
	defaultUsageRange = usageRanges[2]

	usageMeasures = []usageMeasure{
		{"cores", "Cores", "Core-hours", func(h views.UsageHours) float64 { return h.CoreHours }},
		{"memory", "Memory", "Memory GiB-hours", func(h views.UsageHours) float64 { return h.MemoryGiBHours }},
		{"gpus", "GPUs", "GPU-hours", func(h views.UsageHours) float64 { return h.GPUHours }},
		{"unused", "Unused memory", "Unused GiB-hours",
			func(h views.UsageHours) float64 { return h.UnusedMemoryGiBHours }},
	}
)

// usageReport is the page of the usage of all users or queues.
type usageReport struct {
	Title   string
	Problem string // why there is no report
	Choices []tabGroup
	Cleared string // the page without its filters; empty if it has none
	Since   string // set if older records have been dropped
	Chart   usageChart
	Table   table
	Shown   string
}

// tabGroup is a row of links of which one is current.
type tabGroup struct {
	Label string
	Tabs  []layout.Link
}

// usagePage shows what was allocated to users or queues over time. It is not kept up to date.
func usagePage(v *view) page {
	p := page{Title: "Usage of " + v.server.name(), Nav: "usage/"}
	if v.streaming {
		return p
	}
	span := chosen(usageRanges, defaultUsageRange, func(r usageRange) bool { return r.Key == v.query.Get("range") })
	measure := chosen(usageMeasures, usageMeasures[0], func(m usageMeasure) bool { return m.Key == v.query.Get("of") })
	q := views.UsageQuery{Period: span.Period, Periods: span.Periods, User: v.query.Get("user"),
		Queue: v.query.Get("queue"), ByQueue: v.query.Get("by") == "queue", Measure: measure.Of}
	r := usageReport{Title: "Usage", Choices: v.usageChoices(span, measure, q.ByQueue)}
	if q.User != "" {
		r.Title += " of " + q.User
	}
	if q.Queue != "" {
		r.Title += " in queue " + q.Queue
	}
	if q.User+q.Queue != "" {
		r.Cleared = v.withQuery("user", "", "queue", "")
	}
	if series, err := v.read.UsageSeries(q); err != nil {
		r.Problem = sentence(err.Error())
	} else {
		r.Chart = newUsageChart(series, span, measure)
		r.Table, r.Shown = v.usageTable(series, q.ByQueue, measure)
		if series.Truncated {
			r.Since = layout.Clock(int64(series.Since), v.Now)
		}
	}
	p.Parts = []part{{"", "usage-report", r}}
	return p
}

// chosen returns the first choice that matches, or else the default.
func chosen[T any](all []T, otherwise T, matches func(T) bool) T {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return otherwise
}

// withQuery returns the address of this page with other values of some parameters. An empty value removes one.
func (v *view) withQuery(namesAndValues ...string) string {
	q := url.Values{}
	maps.Copy(q, v.query)
	for pair := range slices.Chunk(namesAndValues, 2) {
		if q.Set(pair[0], pair[1]); pair[1] == "" {
			q.Del(pair[0])
		}
	}
	return "./?" + q.Encode()
}

func (v *view) usageChoices(span usageRange, measure usageMeasure, byQueue bool) []tabGroup {
	ranges, measures := tabGroup{Label: "Period"}, tabGroup{Label: "Resource"}
	for _, r := range usageRanges {
		ranges.Tabs = append(ranges.Tabs,
			layout.Link{Text: r.Text, URL: v.withQuery("range", r.Key), Current: r.Key == span.Key})
	}
	for _, m := range usageMeasures {
		measures.Tabs = append(measures.Tabs,
			layout.Link{Text: m.Text, URL: v.withQuery("of", m.Key), Current: m.Key == measure.Key})
	}
	return []tabGroup{ranges, measures, {"Grouping", []layout.Link{
		{Text: "By user", URL: v.withQuery("by", ""), Current: !byQueue},
		{Text: "By queue", URL: v.withQuery("by", "queue"), Current: byQueue},
	}}}
}

// usageTable returns the largest groups and the total. A user links to their queues, and a queue to its users.
func (v *view) usageTable(s *views.UsageSeries, byQueue bool, measure usageMeasure) (t table, shown string) {
	noun, title, next := "user", "User", "queue"
	if byQueue {
		noun, title, next = "queue", "Queue", ""
	}
	total := &views.UsageGroup{Name: "Total", UsageHours: s.Total}
	rows := append(pointers(s.Groups[:min(len(s.Groups), maxRows)]), total)
	columns := []column[views.UsageGroup]{{Title: title, Cell: func(g *views.UsageGroup) cell {
		if g == total || g.Name == "" || g.Removed {
			return cell{Text: groupName(g), Class: "cut"}
		}
		return linkCell(Link{v.withQuery(noun, g.Name, "by", next), g.Name}, "cut")
	}}, {Title: "Share", Class: "n", Cell: func(g *views.UsageGroup) cell {
		share := 0.0
		if all := measure.Of(s.Total); all > 0 {
			share = measure.Of(g.UsageHours) / all
		}
		return cell{Text: views.Percent(share), Class: "m " + shareBar(share)}
	}}}
	for _, m := range usageMeasures {
		class := "n p2"
		if m.Key == measure.Key {
			class = "n"
		}
		columns = append(columns,
			textColumn("", m.Unit, class, func(g *views.UsageGroup) string { return hours(m.Of(g.UsageHours)) }))
	}
	shown = layout.Plural(len(s.Groups), noun)
	if len(s.Groups) > maxRows {
		shown = "the largest " + layout.Count(maxRows) + " of " + shown
	}
	return tableOf(rows, columns, nil), shown
}

func groupName(g *views.UsageGroup) string { return cmp.Or(g.Name, "(none)") }

// ownUsage is the usage on the page of a user's work.
type ownUsage struct {
	URL, Words string
	Facts      []fact
	Chart      usageChart
}

// ownUsage returns a user's usage in the default period, by queue; nil if usage is not recorded.
func (v *view) ownUsage(user string) *ownUsage {
	span, measure := defaultUsageRange, usageMeasures[0]
	series, err := v.read.UsageSeries(views.UsageQuery{Period: span.Period, Periods: span.Periods, User: user,
		ByQueue: v.state.QueueConfig() != nil, Measure: measure.Of})
	if err != nil {
		return nil
	}
	out := &ownUsage{URL: v.link("usage/", "user", user, "").URL + "&by=queue", Words: span.Text,
		Chart: newUsageChart(series, span, measure)}
	for _, m := range usageMeasures {
		out.Facts = append(out.Facts, fact{Name: m.Unit, Text: hours(m.Of(series.Total))})
	}
	return out
}
