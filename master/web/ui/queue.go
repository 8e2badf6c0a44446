package ui

import (
	"cmp"
	"net/url"

	views "github.com/firesteel/firesteel/internal/view"
)

// queueSection is a table on the page of a queue. It is hidden without rows.
type queueSection struct {
	ID, Title string
	All       int
	Table     table
}

func newQueueSection[T any](id, title string, rows []T, columns []column[T]) part {
	shown := pointers(rows[:min(len(rows), liveRows)])
	return part{id, "queue-section", queueSection{id, title, len(rows), tableOf(shown, columns, nil)}}
}

// queue is the page of one queue.
func queue(v *view) page {
	name := v.query.Get("name")
	reply, ok := v.read.ShowQueue(name)
	if !ok {
		p := v.notFound("Queue "+name+" not found", "", "It may have been removed, or queues are disabled.",
			Link{v.Root + "queues/", "All queues"})
		p.Nav = "queues/"
		return p
	}
	q := views.QueueDetailOf(reply)
	header := objectHeader{List: "Queues", ListURL: v.Root + "queues/", Name: q.Name, Links: []Link{
		v.link("apps/", "q", q.Name, "Applications"), v.link("drivers/", "q", q.Name, "Drivers")}}
	facts := []fact{
		{Name: "Share", Text: views.Percent(q.Share), Bar: shareBar(q.Share)},
		{Name: "Entitlement", Text: views.Percent(q.Entitlement), Bar: shareBar(q.Entitlement)},
		{Name: "Allocated", Text: cmp.Or(views.AmountText(q.Allocated), "none")},
		{Name: "Pending", Text: cmp.Or(q.PendingText(), "none")},
	}
	users := append(
		[]column[views.QueueHolder]{userColumn(v, "", func(h *views.QueueHolder) string { return h.User })},
		loadColumns(func(h *views.QueueHolder) views.QueueLoad { return h.QueueLoad })...)
	return page{Title: q.Name + ": queue of " + v.server.name(), Nav: "queues/", Parts: []part{
		{"thing", "thing", header}, {"facts", "facts", facts},
		{"usage", "share", v.shareCharts([]views.Queue{q.Queue}, "?name="+url.QueryEscape(q.Name)+"&")},
		newQueueSection("users", "Users", q.Holders, users),
		newQueueSection("pending", "Pending", q.PendingWork, []column[views.Pending]{
			{Title: "Name", Cell: func(p *views.Pending) cell { return linkCell(v.workLink(p.Driver+p.App), "cut") }},
			userColumn(v, "", func(p *views.Pending) string { return v.userOf(p.Driver + p.App) }),
			textColumn("", "Reason", "t", func(p *views.Pending) string { return sentence(p.Reason) }),
		}),
		{"settings", "queue-settings", q.Queue},
	}}
}

// workLink links to the application or driver with an ID.
func (v *view) workLink(id string) Link {
	if a, ok := v.read.FindApp(id); ok {
		return v.applicationLink(a)
	}
	if d, ok := v.read.FindDriver(id); ok {
		return v.driverLink(d)
	}
	return Link{Text: id}
}

// userOf returns the user of the application or driver with an ID, or "" if it is not known.
func (v *view) userOf(id string) string {
	if a, ok := v.read.FindApp(id); ok {
		return v.read.AppItem(a).User
	}
	if d, ok := v.read.FindDriver(id); ok {
		return v.read.DriverItem(d).User
	}
	return ""
}
