package ui

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/units"
)

// application is the page of one application.
func application(v *view) page {
	id := v.query.Get("appId")
	a, ok := v.read.FindApp(id)
	if !ok {
		text := fmt.Sprintf("The last %s completed applications are retained (spark.deploy.retainedApplications).",
			layout.Count(v.server.cfg.Settings.RetainedApplications))
		if base := v.server.cfg.Settings.HistoryServerURL; base != "" {
			text += " The history server at " + base + " may have it."
		}
		p := v.notFound("Application "+id+" not found", id, text, Link{v.Root + "apps/", "All applications"})
		p.Nav = "apps/"
		return p
	}
	executors := v.read.Executors(a)
	t := objectHeader{List: "Applications", ListURL: v.Root + "apps/", Name: v.applicationLink(a).Text}
	if u := v.appUI(a); u.URL != "" {
		t.Links = append(t.Links, u)
	}
	nav := "apps/"
	if _, isServer := v.read.ServerOf(a); isServer {
		t.List, t.ListURL, nav = "Servers", v.Root+"servers/", "servers/"
	}
	t.Asks, t.Why = v.asks(v.appQuestions(a)...)
	live, removed := v.executors(executors)
	job, _ := v.read.FindDriver(a.DriverID) // nil in client mode
	parts := []part{
		{"thing", "thing", t}, {"facts", "facts", v.appFacts(a, executors)}, {"waits", "note", v.appNote(a)},
		v.failedTasks(job),
		{"profiles", "profiles", v.profiles(a, executors)}, {"story", "story", v.appHistory(a, executors)},
		{"removed", "removed", removed}, {"executors", "executors", live},
	}
	return page{Title: t.Name + ": application of " + v.server.name(), Nav: nav,
		Parts: append(parts, dialogs(t.Asks)...)}
}

// appUI links to the pages of an application's driver, or to the history server.
func (v *view) appUI(a *fsm.App) Link {
	if !v.read.MayReadApp(a) {
		return Link{}
	}
	if a.State.Ended() {
		if base := v.server.cfg.Settings.HistoryServerURL; base != "" {
			return Link{strings.TrimRight(base, "/") + "/history/" + a.ID, "History"}
		}
		if a.Workload() == fsm.WorkloadTasks || !v.server.proxies {
			return Link{}
		}
		return Link{v.Root + "proxy/" + url.PathEscape(a.ID) + "/", "Spark UI"}
	}
	u := webURL(a.UIURL)
	if u != "" && v.server.proxies {
		u = v.Root + "proxy/" + url.PathEscape(a.ID) + "/"
	}
	return Link{u, "Spark UI"}
}

func (v *view) appFacts(record *fsm.App, executors []*fsm.Executor) []fact {
	a := v.app(record)
	facts := []fact{{Name: "State", State: a.Condition(), Text: "for " + v.duration(a.Duration(v.Now), a.Ended)},
		{Name: "Application ID", Text: a.ID, Class: "id"}}
	if since := views.AppIdleSince(record); since != 0 {
		facts[0].Text = "for " + v.idleText(since)
	} else if a.Idle {
		facts[0].Text = "" // its age would read as the idle time
	}
	facts = append(facts, attributeFacts(a.Attributes())...)
	facts = append(facts, fact{Name: "Spark", Text: strings.TrimPrefix(a.Release, "Spark ")})
	if a.Ended != 0 {
		facts[0].Text = "after " + layout.Lasted(a.Duration(v.Now))
		facts = append(facts, v.timeFact("Ended", a.Ended))
	} else {
		cores := fact{Name: "Cores", Text: units.Count(a.Cores) + " granted", Bar: v.coresBar(record)}
		if _, n := views.Requested(record); n > record.Cores {
			cores.Text += ", " + units.Count(n) + " requested"
		}
		if a.MaxCores != nil {
			cores.Text += ", limit " + units.Count(*a.MaxCores)
		}
		facts = append(facts, cores)
		if use, known := v.measured().App(v.state, record); known {
			facts = append(facts, fact{Name: "Utilization", Text: usedText(use, memoryOf(executors))})
		}
		facts = append(facts, v.diskFacts(a.ID)...)
	}
	driver := fact{Name: "Driver", Text: a.Driver, Class: "id"}
	if d, ok := v.read.FindDriver(a.DriverID); ok {
		driver = fact{Name: "Driver", Links: []Link{v.driverLink(d)}}
		if d.WorkerID != "" {
			driver.Links = append(driver.Links, Link{Text: " on "}, v.workerLink(d.WorkerID))
		}
	}
	facts = append(facts, driver)
	if address := v.detailUI(record); address != "" {
		facts = append(facts, fact{Name: "Driver UI", Links: []Link{{address, "Application Detail UI"}}})
	}
	submitted := v.timeFact("Submitted", a.Submitted)
	if a.Started != 0 {
		submitted.Text += ", first executor after " + layout.Lasted(int64(a.Started-a.Submitted))
	}
	return append(facts, submitted)
}

// coresBar returns the bar of the cores that an application requests, holds and uses.
func (v *view) coresBar(a *fsm.App) string {
	_, requested := views.Requested(a)
	return layout.Bar(a.Cores, max(a.Cores, requested), coresOf(v.measured().App(v.state, a)))
}

// detailUI returns the address of a running application's UI as Spark's Master links to it. Monitors such
// as Datadog's find the one link with Spark's text, and use its address as it stands.
func (v *view) detailUI(a *fsm.App) string {
	direct, settings := webURL(a.UIURL), v.server.cfg.Settings.UI
	if direct == "" || a.State.Ended() || !v.read.MayReadApp(a) {
		return ""
	}
	protected := (a.DriverID != "" || a.SecretGeneration > 0) && v.caller != nil && !settings.OpenDrivers
	if !v.server.proxies || !settings.ReverseProxy && !protected {
		return direct
	}
	base := v.Root
	for _, m := range v.Cluster.Masters {
		if m.ID == v.server.cfg.MasterID && m.Web != "" && v.direct {
			base = m.Web + "/"
		}
	}
	if settings.ReverseProxy && webURL(settings.ReverseProxyURL) != "" {
		base = settings.ReverseProxyURL + "/"
	}
	return base + "proxy/" + url.PathEscape(a.ID) + "/"
}

// memoryOf returns the memory of the executors that run, in MiB.
func memoryOf(executors []*fsm.Executor) (sum int) {
	for _, e := range executors {
		if !e.State.Finished() {
			sum += e.MemoryMB
		}
	}
	return sum
}

// appNote says what the application lacks, or why it ended.
func (v *view) appNote(a *fsm.App) note {
	n := note{ID: "waits"}
	if a.State.Ended() {
		if why := endedWhy(v.app(a).Message, a.EndedBy); why != nil {
			n.Paragraphs = append(n.Paragraphs, paragraph{"Reason:", why})
		}
		return n
	}
	n.Paragraphs = v.lacks(a)
	return n
}
