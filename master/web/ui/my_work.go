package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// workRows limits each table of live work on the page of a user's work, and completedRows the rest.
const workRows, completedRows = 50, 5

// workHeader is the top of the page of a user's work.
type workHeader struct {
	Title, User string
	AskName     bool // the cluster has no authentication, so the user enters a name
	Empty       bool // the user has no live work
}

// clientSetup is the instructions for connecting from another host.
type clientSetup struct {
	Steps []views.SetupStep
	SSO   string // the page that issues a token after single sign-on; empty without a provider
}

// myWork is the page of the caller's own work, or of the user that the parameter "user" selects.
func myWork(v *view) page {
	h := workHeader{Title: "My work", User: v.query.Get("user"), AskName: v.caller == nil}
	if v.caller != nil && h.User == "" {
		h.User = v.caller.User
	}
	own := v.caller == nil || h.User == v.caller.User
	if !own || v.caller == nil && h.User != "" {
		h.Title = "Work of " + h.User
	}
	p := page{Title: h.Title + " on " + v.server.name(), Class: "over", Nav: noNav}
	if own {
		p.Nav = "me/"
	}
	var tables []part
	if h.User != "" {
		all := v.read.WorkOf(h.User)
		tables, h.Empty = v.liveWork(all)
		tables = append(tables, part{"completed-app", "completed", v.completed(all, h.User, completedRows)})
	}
	isTheirs := func(sc *fsm.Schedule) bool {
		owns := h.User != "" && cmp.Or(sc.Key.Owner, sc.Admission.Principal) == h.User
		ofOwnGroup := own && v.caller != nil && slices.Contains(v.caller.Groups, sc.Spec.Group)
		return owns || ofOwnGroup
	}
	p.Parts = append([]part{{"", "work-title", h}, v.failingSchedules(isTheirs), {"nothing", "no-work", h}}, tables...)
	p.Parts = append(p.Parts, v.ownSchedules(isTheirs))
	if v.streaming {
		return p
	}
	if own && v.caller != nil {
		p.Parts = append(p.Parts, v.ownCatalogs())
	}
	if own {
		p.Parts = append(p.Parts, part{"", "client-setup", v.clientSetup(h.User)})
	}
	if h.User != "" && v.read.MayCall("Queues/ReportUsage") {
		p.Parts = append(p.Parts, part{"", "own-usage", v.ownUsage(h.User)})
	}
	return p
}

// liveWork returns the tables of what is pending or running, and whether all are empty. A driver is left
// out once its application has registered, and so is what the table of pending work has.
func (v *view) liveWork(all views.Work) (tables []part, empty bool) {
	turns, pending := v.read.Turns(all), map[string]bool{}
	for _, t := range turns {
		pending[t.App+t.Driver] = true
	}
	apps := slices.DeleteFunc(slices.Clone(all.Apps), func(a *fsm.App) bool { return a.State.Ended() || pending[a.ID] })
	drivers := slices.DeleteFunc(slices.Clone(all.Drivers), func(d *fsm.Driver) bool {
		return d.State.Ends() || pending[d.ID] || len(slices.Collect(v.state.AppsOfDriver(d))) > 0
	})
	servers := slices.DeleteFunc(slices.Clone(all.Servers), func(d *fsm.Driver) bool {
		return d.State.Ends() || pending[d.ID]
	})
	var jobs, others []*fsm.Driver
	for _, d := range drivers {
		if d.Workload() == fsm.WorkloadConnectJob {
			jobs = append(jobs, d)
		} else {
			others = append(others, d)
		}
	}
	return []part{v.ownPending(turns), v.ownApps(apps), v.ownDrivers("own-jobs", "Spark Connect jobs", jobs),
			v.ownServers(servers), v.ownDrivers("own-drivers", "Drivers without an application", others)},
		len(turns)+len(apps)+len(drivers)+len(servers) == 0
}

func workSection[T any](id, title string, all int, rows []*T, columns []column[T]) part {
	return part{id, "work-section", queueSection{id, title, all, tableOf(rows, columns, nil)}}
}

func lastRows[T any](all []T) []T { return all[max(0, len(all)-workRows):] }

func (v *view) ownPending(turns []views.Turn) part {
	rows := pointers(turns[:min(len(turns), workRows)])
	columns := []column[views.Turn]{
		{Title: "Name", Cell: func(t *views.Turn) cell { return linkCell(v.workLink(t.App+t.Driver), "cut") }},
		textColumn("", "Queue position", "w", turnText),
		{Title: "Reason", Class: "t", Cell: func(t *views.Turn) cell {
			return cell{Special: &specialCell{Sentence: v.subject(sentence(t.Reason))}}
		}},
		actionColumn(v, "me", func(t *views.Turn) []*question { return v.workQuestions(t.App + t.Driver) }),
	}
	return workSection("own-pending", "Pending", len(turns), rows, columns)
}

// turnText returns the position of pending work: "2 of 5 in etl".
func turnText(t *views.Turn) string {
	text := ""
	if t.Position > 0 {
		text = fmt.Sprintf("%s of %s", layout.Count(t.Position), layout.Count(t.Of))
	}
	if t.Queue != "" {
		text += " in " + t.Queue
	}
	return strings.TrimSpace(text)
}

func (v *view) ownApps(apps []*fsm.App) part {
	rows := v.appRows(lastRows(apps))
	columns := append(without(v.appColumns(rows), "id", "user", "submitted", "resources", "spark", "memory"),
		column[appRow]{Title: "UI", Class: "w", Cell: func(r *appRow) cell { return v.uiCell(r.record) }},
		actionColumn(v, "me", func(r *appRow) []*question { return v.appQuestions(r.record) }))
	return workSection("own-apps", "Applications", len(apps), rows, columns)
}

func (v *view) ownServers(servers []*fsm.Driver) part {
	rows := v.serverRows(lastRows(servers))
	columns := v.withStop(without(v.serverColumns(rows), "user", "worker"), rows, "me")
	return workSection("own-servers", "Servers", len(servers), rows, columns)
}

func (v *view) ownSchedules(match func(*fsm.Schedule) bool) part {
	all := v.read.MatchingSchedules(match)
	rows := pointers(all[:min(len(all), workRows)])
	return workSection("own-schedules", "Schedules", len(all), rows, v.scheduleColumns())
}

func (v *view) ownDrivers(id, title string, drivers []*fsm.Driver) part {
	rows := v.driverRows(lastRows(drivers))
	columns := append(without(v.driverColumns(rows), "id", "user", "submitted", "supervised"),
		actionColumn(v, "me", func(r *driverRow) []*question { return v.driverQuestions(r.record) }))
	return workSection(id, title, len(drivers), rows, columns)
}

func (v *view) clientSetup(user string) clientSetup {
	cfg, endpoints := &v.server.cfg, views.Endpoints{Masters: v.masters(), Login: "clusterctl login"}
	if cfg.ConnectURL != nil {
		endpoints.Connect = cfg.ConnectURL()
	}
	if cfg.LoginCommand != nil {
		endpoints.Login = cfg.LoginCommand()
	}
	setup := clientSetup{Steps: v.read.ClientSetup(endpoints, user)}
	if v.caller != nil && cfg.Settings.OIDC.Issuer != "" {
		setup.SSO = v.Root + "login/cli/"
	}
	return setup
}
