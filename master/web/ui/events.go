package ui

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// eventRows is how many events or changes one page has. Older ones are on the next.
const eventRows = 200

// kinds are the choices of the page of events.
var kinds = []struct {
	Name  string
	Kinds []history.Kind
}{
	{"failures", nil}, // those with a sign
	{"masters", []history.Kind{history.LeaderChanged, history.MasterRemoved, history.MasterReadmitted,
		history.AutopilotSet, history.FormatRaised, history.StateRestored, history.RemovalsPaused,
		history.RemovalsResumed, history.StateReverted}},
	{"workers", []history.Kind{history.WorkerRegistered, history.WorkerSuspected, history.WorkerAnswers,
		history.WorkerQuarantined, history.WorkerDrained, history.WorkerUndrained, history.WorkerEvicted,
		history.WorkerLost, history.WorkerRestarting, history.WorkerReloaded, history.WorkerReloadFailed,
		history.WorkerAgentCrashed, history.WorkerDiskFull, history.WorkerDiskFreed, history.WorkerRequested,
		history.WorkerStopped, history.PoolFailed, history.PoolsConfigured,
		history.InstallationBroken, history.InstallationRepaired}},
	{"applications", []history.Kind{history.AppRegistered, history.AppEnded, history.DriverUnreachable,
		history.RequestRejected, history.MemoryWaived}},
	{"executors", []history.Kind{history.ExecutorsLaunched, history.ExecutorsEnded, history.MemoryBorrowed}},
	{"drivers", []history.Kind{history.DriverSubmitted, history.DriverLaunched, history.DriverKillRequested,
		history.DriverRelaunching, history.DriverRestarted, history.StreamFailed, history.DriverEnded}},
}

// pastList is a page of the past, newest first.
type pastList[T any] struct {
	Rows  []T
	Shown string
	Older string // the next page; empty if there is none
	Newer string // the first page; empty on it
}

// take adds a row if it matches, and returns false if the page is full.
func (l *pastList[T]) take(v *view, seq uint64, row T) bool {
	if len(l.Rows) == eventRows {
		l.Older = past(v.query, seq+1)
		return false
	}
	l.Rows = append(l.Rows, row)
	return true
}

func (l *pastList[T]) end(v *view, noun string) {
	l.Shown = layout.Plural(len(l.Rows), noun)
	if l.Older != "" {
		l.Shown = "the newest " + l.Shown
	}
	if v.query.Get("before") != "" {
		l.Newer = past(v.query, 0)
		l.Shown = layout.Plural(len(l.Rows), "older "+noun)
	}
}

// past is the address of the page with what was before an entry, or of the first page.
func past(q url.Values, before uint64) string {
	out := url.Values{}
	for _, name := range []string{"q", "state"} {
		if v := q.Get(name); v != "" {
			out.Set(name, v)
		}
	}
	if before > 0 {
		out.Set("before", strconv.FormatUint(before, 10))
	}
	if len(out) == 0 {
		return "./"
	}
	return "?" + out.Encode()
}

// before returns the number before which the entries of this page are.
func (v *view) before() uint64 {
	n, err := strconv.ParseUint(v.query.Get("before"), 10, 64)
	if err != nil {
		return 1 << 63 // the first page
	}
	return n
}

// matches reports whether a text has all words that are searched for.
func (v *view) matches(text string) bool {
	text = strings.ToLower(text)
	for w := range strings.FieldsSeq(strings.ToLower(v.query.Get("q"))) {
		if !strings.Contains(text, w) {
			return false
		}
	}
	return true
}

// events is the page of all that has happened lately.
func events(v *view) page {
	chosen := v.query.Get("state")
	f := history.EventFilter{}
	names := []string{}
	for _, k := range kinds {
		names = append(names, k.Name)
		if k.Name == chosen {
			f.Kinds = k.Kinds
		}
	}
	l := pastList[eventRow]{}
	before := v.before()
	for e := range v.read.NewestEvents(f) {
		if e.Seq >= before || chosen == "failures" && sign(&e) == "" {
			continue
		}
		h := v.eventRow(&e, "")
		if !v.matches(e.Text() + " " + textOf(h.Text) + " " + h.User) {
			continue
		}
		if !l.take(v, e.Seq, h) {
			break
		}
	}
	l.end(v, "event")
	return v.pastPage("Events", "events/", "ID, name, user or text", choices(chosen, names...), "events", l.Newer, l)
}

// textOf returns the visible text.
func textOf(links []Link) string {
	var b strings.Builder
	for _, l := range links {
		b.WriteString(l.Text)
	}
	return b.String()
}

// pastPage is a page about the past. Only its first page is kept up to date.
func (v *view) pastPage(title, path, hint string, states []choice, template, newer string, l any) page {
	id := "list"
	if newer != "" {
		id = ""
	}
	tabs := v.permitted(layout.Link{Text: "Events", URL: "events/"}, auditLink)
	for i := range tabs {
		tabs[i].Current = tabs[i].URL == path
		tabs[i].URL = v.Root + tabs[i].URL
	}
	return page{Title: title + " of " + v.server.name(), Nav: "events/", Parts: []part{
		{"", "tabs", tabs},
		{"", "filter", filter{Title: title, Hint: hint, Query: v.query.Get("q"), States: states, Label: "Show"}},
		{id, template, l},
	}}
}

// auditRow is a change that a client asked for.
type auditRow struct {
	Time, Action, Who, How, Refused string
	At                              int64
	Subject                         []Link
}

// done and refused are the choices of the page of the audit trail.
const done, refused = "done", "refused"

// audit is the page of who asked for which change.
func audit(v *view) page {
	l := pastList[auditRow]{}
	chosen := v.query.Get("state")
	for _, e := range slices.Backward(v.state.History().Audit(history.AuditFilter{})) {
		r := auditRow{Action: e.Action, Subject: v.subject(e.Subject), Who: e.Origin.User, Refused: sentence(e.Refused),
			At: e.Origin.At}
		o := e.Origin
		o.User = ""
		r.How = asked(&o)
		if r.At != 0 {
			r.Time = layout.Clock(r.At, v.Now)
		}
		if e.Seq >= v.before() || chosen == done && e.Refused != "" || chosen == refused && e.Refused == "" ||
			!v.matches(
				fmt.Sprint(e.Action, " ", e.Subject, " ", textOf(r.Subject), " ", r.Who, " ", r.How, " ", r.Refused),
			) {
			continue
		}
		if !l.take(v, e.Seq, r) {
			break
		}
	}
	l.end(v, "change")
	return v.pastPage(
		"Audit log",
		"audit/",
		"ID, user or action",
		choices(chosen, done, refused),
		"audit",
		l.Newer,
		l,
	)
}

// subject makes links of the ids that a change was asked for.
func (v *view) subject(text string) []Link {
	ids := map[string]Link{}
	for word := range strings.FieldsSeq(text) {
		if l := v.anyLink(word); l.URL != "" {
			ids[word] = l
		}
	}
	return linked(text, ids)
}

// anyLink links to the application, driver or worker with an id.
func (v *view) anyLink(id string) Link {
	if a, ok := v.read.FindApp(id); ok {
		return v.applicationLink(a)
	}
	if d, ok := v.read.FindDriver(id); ok {
		return v.driverLink(d)
	}
	return v.workerLink(id)
}
