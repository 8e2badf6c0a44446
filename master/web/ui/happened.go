package ui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// eventRow is an event in a list: a sentence with links.
type eventRow struct {
	Seq  uint64
	At   int64
	Time string
	Sign string // a class as of layout.Sign, where the event needs a look
	Text []Link
	User string // whose work it is about; only on the page of all events
}

// maxHappened is how many events the page of one object has.
const maxHappened = 12

// eventList is the list of the last events about something.
type eventList struct {
	All  string // the page with all of them
	Rows []eventRow
}

// happened returns the last events about the object with an id. Events about other objects near it are
// those that `also` selects.
func (v *view) happened(id string, also ...history.Event) eventList {
	out := eventList{All: v.Root + "events/?q=" + url.QueryEscape(id)}
	events := append(v.read.Events(history.EventFilter{Objects: []string{id}, Limit: maxHappened}), also...)
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.Seq, b.Seq) })
	events = slices.CompactFunc(events, func(a, b history.Event) bool { return a.Seq == b.Seq })
	slices.Reverse(events)
	for _, e := range events[:min(len(events), maxHappened)] {
		out.Rows = append(out.Rows, v.eventRow(&e, id))
	}
	return out
}

// eventRow returns an event for the page about the object with an id, or for the page of all events
// if about is empty.
func (v *view) eventRow(e *history.Event, about string) eventRow {
	h := eventRow{Seq: e.Seq, At: e.At, Sign: sign(e)}
	if e.At != 0 {
		h.Time = layout.Clock(e.At, v.Now)
	}
	ids := map[string]Link{}
	if e.Worker != "" {
		ids[e.Worker] = v.workerThen(e.Worker)
	}
	if id := e.Preemption.Claimant; id != "" {
		ids[id] = v.workLink(id)
	}
	var driver, app views.Item
	if d, ok := v.read.FindDriver(e.Driver); ok && e.Driver != "" {
		ids[e.Driver], driver = v.driverLink(d), v.read.DriverItem(d)
	}
	if a, ok := v.read.FindApp(e.App); ok && e.App != "" {
		ids[e.App], app = v.applicationLink(a), v.read.AppItem(a)
	}
	if about == "" {
		h.User = cmp.Or(app.User, driver.User)
	}
	h.Text = linked(sentence(eventSentence(e, about, app, driver)), ids)
	return h
}

// eventSentence returns the text of an event whose IDs will be shown as names. It omits what the page
// about the object with an ID would repeat, and calls a server a server.
func eventSentence(e *history.Event, about string, app, driver views.Item) string {
	var replace []string
	if about != "" && e.Executors > 0 {
		replace = append(replace, " on worker "+about, "", " of "+about, "")
	}
	if app.Name != "" && app.Name == driver.Name {
		replace = append(replace, " from driver "+e.Driver, "")
	}
	if driver.Kind == views.KindServer {
		replace = append(replace, "driver "+e.Driver, "server "+e.Driver)
	}
	if app.Kind == views.KindServer {
		noun := "server "
		if e.Kind == history.AppRegistered || e.Kind == history.AppEnded {
			noun = "the application of server "
		}
		replace = append(replace, "application "+e.App, noun+e.App)
	}
	return strings.NewReplacer(replace...).Replace(eventText(*e))
}

// workerThen links to a worker by the name that it had at the time of an event. An id that Spark's
// pattern has made contains the address of the worker's start; where that is no longer the
// worker's, the id is the name.
func (v *view) workerThen(id string) Link {
	link := v.workerLink(id)
	w, ok := v.state.Worker(id)
	if ok && madeID.MatchString(id) && !strings.Contains(id, "-"+w.Host+"-") {
		link.Text = id
	}
	return link
}

// eventText is the event's text, with the interface in words if the user is unknown.
func eventText(e history.Event) string {
	if e.Origin != nil && e.Origin.User == "" {
		e.Origin = &history.Origin{User: cmp.Or(strings.TrimPrefix(interfaces[e.Origin.Via], "via "), e.Origin.Via)}
	}
	return e.Text()
}

// sign returns the class of events that need a look.
func sign(e *history.Event) string {
	switch e.Kind {
	case history.WorkerLost, history.RemovalsPaused, history.DriverUnreachable, history.StateReverted,
		history.RequestRejected, history.StreamFailed:
		return "fail"
	case history.WorkerSuspected, history.WorkerQuarantined, history.WorkerReloadFailed, history.WorkerAgentCrashed,
		history.WorkerDiskFull, history.PoolFailed, history.InstallationBroken:
		return "doubt"
	case history.AppEnded, history.DriverEnded, history.ExecutorsEnded, history.DriverRelaunching,
		history.DriverRestarted:
		if layout.Sign(e.State) == "fail" || e.ExitStatus != 0 && e.State != "KILLED" {
			return "fail"
		}
	}
	return ""
}

// linked makes links of the ids in a text.
func linked(text string, ids map[string]Link) (out []Link) {
	for text != "" {
		at, id := -1, ""
		for known := range ids {
			if i := indexWord(text, known); i >= 0 && (at < 0 || i < at) {
				at, id = i, known
			}
		}
		if at < 0 {
			break
		}
		if at > 0 {
			out = append(out, Link{Text: text[:at]})
		}
		link := ids[id]
		if strings.Contains(text[:at], "clusterctl ") { // a command needs the id, not the name
			link.Text = id
		}
		out = append(out, link)
		text = text[at+len(id):]
	}
	if text != "" {
		out = append(out, Link{Text: text})
	}
	return out
}

// indexWord returns where an id is in a text that is not a part of a longer one, or -1.
func indexWord(text, id string) int {
	for from := 0; ; {
		i := strings.Index(text[from:], id)
		if i < 0 {
			return -1
		}
		end := from + i + len(id)
		start := from + i
		if (start == 0 || !isWord(text[start-1])) && (end == len(text) || !isWord(text[end])) {
			return start
		}
		from = end
	}
}

func isWord(c byte) bool {
	return c == '-' || c == '_' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// asked says who asked for something, and how: "by ana, by REST through m2".
func asked(o *history.Origin) string {
	if o == nil {
		return ""
	}
	var parts []string
	if o.User != "" {
		parts = append(parts, "by "+o.User)
	}
	how := interfaces[o.Via]
	if how == "" && o.Via != "" {
		how = "via " + o.Via
	}
	if o.Master != "" {
		how = strings.TrimSpace(how + " on " + o.Master)
	}
	if how != "" {
		parts = append(parts, how)
	}
	if o.User == "" && o.Address != "" {
		parts = append(parts, "from "+o.Address)
	}
	return strings.Join(parts, ", ")
}

// interfaces are the values of history.Origin.Via in words.
var interfaces = map[string]string{
	history.ViaClusterctl: "via clusterctl", history.ViaGRPC: "via gRPC", history.ViaWeb: "via the web UI",
	history.ViaREST: "via REST", history.ViaSpark: "via spark-submit", history.ViaHTTP: "via the HTTP API",
}
