package ui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/usage"
	"github.com/firesteel/firesteel/web"
	"github.com/firesteel/firesteel/web/layout"
)

// pageFunc returns a page of a view.
type pageFunc func(*view) page

// page is what the frame surrounds.
type page struct {
	Title    string
	Nav      string // the path of the link that is current
	Class    string // of <body>
	NotFound bool   // what was asked for is not there
	Redirect string // another page to go to instead
	Parts    []part
}

// part is one element of a page: a template with its data. If it has an id, so has the element, and
// it is kept up to date.
type part struct {
	ID, Template string
	Data         any
}

// view is the cluster as one request sees it.
type view struct {
	Root    string // of links, see layout.Root
	Now     int64  // ms since the epoch
	Cluster web.Cluster

	server   *Server
	state    *fsm.State
	query    url.Values
	operator bool           // the browser may drain workers and transfer the leadership
	direct   bool           // the page was asked for at the master's own address
	hosts    map[string]int // workers that are not DEAD of each host

	ctx   context.Context              // of the request, without its end
	use   *usage.Snapshot              // see measured
	ended map[string]*fsm.CompletedApp // see findCompleted
}

func (s *Server) view(r *http.Request, root string, query url.Values) *view {
	v := &view{Root: root, Now: s.cfg.Now().UnixMilli(), Cluster: s.cfg.Master.Cluster(), server: s,
		state: s.cfg.Master.State(), query: query, direct: s.atOwnAddress(r),
		operator: s.cfg.Actions.MayOperate(r), hosts: map[string]int{}, ctx: context.WithoutCancel(r.Context())}
	if v.Cluster.Leader != "" {
		s.lastLed.Store(v.Now)
	}
	for w := range v.state.Workers() {
		if w.State != fsm.WorkerDead {
			v.hosts[w.Host]++
		}
	}
	return v
}

// Link is a link to a page, or a text where URL is empty.
type Link struct{ URL, Text string }

// link returns a link to the page of one object.
func (v *view) link(path, parameter, id, text string) Link {
	return Link{v.Root + path + "?" + parameter + "=" + url.QueryEscape(id), text}
}

func (v *view) applicationLink(a *fsm.App) Link {
	return v.link("app/", "appId", a.ID, cmp.Or(strings.TrimSpace(a.Name), a.ID))
}

func (v *view) driverLink(d *fsm.Driver) Link {
	return v.link("driver/", "driverId", d.ID, driverName(d))
}

func driverName(d *fsm.Driver) string { return cmp.Or(d.AppName, d.Program, d.MainClass, d.ID) }

// workerLink links to a worker by its id. One that the state has dropped has no page.
func (v *view) workerLink(id string) Link {
	w, ok := v.state.Worker(id)
	if !ok {
		return Link{Text: id}
	}
	return v.link("worker/", "id", id, v.workerName(w))
}

// logs links to the logs of an executor or driver: the parameters say of which. Where this master
// does not show them, the worker does.
func (v *view) logs(workerID string, parameters ...string) []Link {
	base := v.Root
	if !v.server.logs {
		w, ok := v.state.Worker(workerID)
		if !ok || w.State == fsm.WorkerDead || webURL(w.WebUIURL) == "" {
			return nil
		}
		base = strings.TrimRight(w.WebUIURL, "/") + "/"
	}
	query := ""
	for i := 0; i < len(parameters); i += 2 {
		query += parameters[i] + "=" + url.QueryEscape(parameters[i+1]) + "&"
	}
	return []Link{{base + "logPage/?" + query + "logType=stdout", "stdout"},
		{base + "logPage/?" + query + "logType=stderr", "stderr"}}
}

// madeID matches generated worker ids, for which the host is shown instead.
var madeID = regexp.MustCompile(`^worker-\d{14}-`)

// workerName is the id that an operator chose for a worker, as events and clusterctl have it; else
// its host, with the port where others run on the same host.
func (v *view) workerName(w *fsm.Worker) string {
	if !madeID.MatchString(w.ID) {
		return w.ID
	}
	if v.hosts[w.Host] > 1 || w.State == fsm.WorkerDead && v.hosts[w.Host] > 0 {
		return config.HostPort(w.Host, w.Port)
	}
	return w.Host
}

// release is a Spark release as short as possible: "3.5.9", "4.0"; "none" for native programs.
func release(label string) string {
	if releases.IsNative(label) {
		return "none"
	}
	s := strings.TrimPrefix(releases.DescribeLabel(label), "Spark ")
	s, _, _ = strings.Cut(s, " (Scala ")
	return s
}

// workerReleases names the Spark releases of a worker; "none" if it runs native programs only.
func workerReleases(w *fsm.Worker) string {
	var names []string
	for _, label := range releases.MostExact(w.Builds) {
		if name := release(label); !releases.IsNative(label) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}

// resources writes amounts of custom resources: "1 gpu, 2 fpga".
func resources(needs []fsm.ResourceAmount) string {
	var out []string
	for _, r := range needs {
		out = append(out, layout.Count(r.Amount)+" "+r.Name)
	}
	return strings.Join(out, ", ")
}

// sentence formats a reason from the state as a sentence. An id or an address at its beginning
// stays as it is.
func sentence(s string) string {
	s = strings.TrimSpace(s)
	if s == "" {
		return ""
	}
	word, _, _ := strings.Cut(s, " ")
	if first := s[0]; first >= 'a' && first <= 'z' && !strings.ContainsAny(word, "./:0123456789") {
		s = strings.ToUpper(s[:1]) + s[1:]
	}
	if !strings.ContainsAny(s[len(s)-1:], ".!?:") {
		s += "."
	}
	return s
}

func (v *view) nav(current string) []layout.Link {
	members := 0
	for _, m := range v.Cluster.Masters {
		if m.Member {
			members++
		}
	}
	links := []layout.Link{
		{Text: "Overview"}, {Text: "Applications", URL: "apps/", Count: layout.Count(v.state.AppCount())},
		{Text: "Drivers", URL: "drivers/", Count: layout.Count(v.state.DriverCount())},
		{Text: "Workers", URL: "workers/", Count: layout.Count(v.state.WorkerCount())},
		{Text: "Masters", URL: "masters/", Count: layout.Count(members)}, {Text: "Events", URL: "events/"},
	}
	for i := range links {
		links[i].Current = links[i].URL == current
	}
	return links
}

// head is the line below the links to the pages.
type head struct {
	Root, Leader, This, Role string
	Term                     uint64
	Quorum                   string // how many masters may fail
	Since                    string // since when no master leads; empty if this master does not know
	Bad                      bool
	Insecure                 bool
	Others                   []Link
}

func (v *view) head() head {
	h := head{Root: v.Root, Leader: v.Cluster.Leader, This: v.server.cfg.MasterID, Term: v.Cluster.Term,
		Insecure: v.Cluster.Insecure}
	voters, silent := 0, 0
	for _, m := range v.Cluster.Masters {
		if m.ID == h.This {
			switch {
			case h.Leader == "":
			case m.ID == h.Leader:
				h.Role = "the leader"
			case m.Voter:
				h.Role = "a follower"
			case m.Member:
				h.Role = "a spare"
			default:
				h.Role = "not a member yet"
			}
		} else if m.Web != "" && m.Alive && v.direct {
			h.Others = append(h.Others, Link{m.Web + "/", m.ID})
		}
		if m.Voter {
			voters++
			if !m.Alive && m.ID != h.This {
				silent++
			}
		}
	}
	switch {
	case h.Leader == "" && silent > 0:
		h.Quorum = layout.Count(silent) + " of " + layout.Plural(voters, "master") + answers(silent)
	case h.Leader == "":
		h.Quorum = layout.Plural(voters, "master")
	case v.Cluster.FailureTolerance == 0:
		h.Quorum = "No master may fail"
	default:
		h.Quorum = layout.Count(v.Cluster.FailureTolerance) + " of " + layout.Plural(voters, "master") + " may fail"
	}
	h.Bad = h.Leader == ""
	if at := v.server.lastLed.Load(); h.Bad && at != 0 {
		h.Since = layout.Clock(at, v.Now)
	}
	return h
}

func answers(n int) string {
	if n == 1 {
		return " does not answer"
	}
	return " do not answer"
}
