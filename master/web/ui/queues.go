package ui

import (
	"cmp"
	"math"
	"slices"

	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/units"
)

// maxShareCharts is the number of queues that have a chart on the page of all queues.
const maxShareCharts = 12

// queues is the page of all queues.
func queues(v *view) page {
	list := views.QueueListOf(v.read.ListQueues())
	summary := struct {
		*views.QueueList
		Total string
		Table table
	}{list, cmp.Or(views.AmountText(list.Capacity), "no workers"), v.queueTable(list.Queues)}

	charted := list.Queues
	if len(charted) > maxShareCharts {
		charted = slices.SortedStableFunc(slices.Values(charted), func(a, b views.Queue) int {
			return cmp.Compare(max(b.Share, b.Entitlement), max(a.Share, a.Entitlement))
		})[:maxShareCharts]
	}
	charts := v.shareCharts(charted, "?")
	charts.Omitted = len(list.Queues) - len(charted)
	return page{Title: "Queues of " + v.server.name(), Nav: "queues/", Parts: []part{
		{"queues", "queues", summary}, {"shares", "shares", charts},
	}}
}

func (v *view) queueLink(name string) Link { return v.link("queue/", "name", name, name) }

func (v *view) queueTable(all []views.Queue) table {
	setting := func(key, title string) column[views.Queue] {
		return textColumn(key, title, "n p2", func(q *views.Queue) string { return q.Setting(key) })
	}
	columns := slices.Concat([]column[views.Queue]{
		{Title: "Queue", Cell: func(q *views.Queue) cell { return linkCell(v.queueLink(q.Name), "cut") }},
		setting("weight", "Weight"), setting("guaranteed", "Guaranteed"), setting("max", "Max"),
	}, loadColumns(func(q *views.Queue) views.QueueLoad { return q.QueueLoad }))
	return tableOf(pointers(all), columns, func(q *views.Queue) string { return "q-" + q.Name })
}

// loadColumns returns the columns that queues and their users have in common.
func loadColumns[T any](load func(*T) views.QueueLoad) []column[T] {
	text := func(title, class string, value func(views.QueueLoad) string) column[T] {
		return textColumn("", title, class, func(r *T) string { return value(load(r)) })
	}
	return []column[T]{
		{Title: "Share", Class: "n", Cell: func(r *T) cell {
			return cell{Text: views.Percent(load(r).Share), Class: "m " + shareBar(load(r).Share)}
		}},
		text("Entitlement", "n", func(l views.QueueLoad) string { return views.Percent(l.Entitlement) }),
		text("Running", "n p2", func(l views.QueueLoad) string { return units.Count(l.Running) }),
		text("Waiting", "n p2", func(l views.QueueLoad) string { return units.Count(l.Waiting) }),
		text("Allocated", "w p2", func(l views.QueueLoad) string { return views.AmountText(l.Allocated) }),
		text("Pending", "w p2", views.QueueLoad.PendingText),
	}
}

func shareBar(share float64) string { return layout.Bar(int(math.Round(1000*share)), 1000) }

func pointers[T any](values []T) []*T {
	out := make([]*T, len(values))
	for i := range values {
		out[i] = &values[i]
	}
	return out
}
