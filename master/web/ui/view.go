package ui

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/utilization"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/spark/releases"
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
	Cluster views.Cluster

	server      *Server
	state       *fsm.State
	read        *views.Reader // of state, for the caller
	query       url.Values
	operator    bool           // the browser may drain workers and transfer the leadership
	changesWork bool           // the browser may send the forms that hold, resume and move work
	caller      *access.Caller // nil on a cluster without authentication
	streaming   bool           // only the parts with an ID are needed
	direct      bool           // the page was asked for at the master's own address
	hosts       map[string]int // workers that are not DEAD of each host

	ctx context.Context       // of the request, without its end
	use *utilization.Snapshot // see measured
}

func (s *Server) view(r *http.Request, root string, query url.Values) *view {
	v := &view{Root: root, Now: s.cfg.Now().UnixMilli(), Cluster: s.cfg.Master.Cluster(), server: s,
		state: s.cfg.Master.State(), query: query, direct: s.atOwnAddress(r),
		operator: s.cfg.Actions.MayOperate(r), hosts: map[string]int{}, ctx: context.WithoutCancel(r.Context())}
	v.read = views.NewReader(v.state, s.cfg.Master.Scheduling(), time.UnixMilli(v.Now)).For(v.ctx).
		WithLeaderFault(func() string { return v.Cluster.NoProgress }).WithMaster(&s.cfg.Settings)
	v.changesWork = s.cfg.Actions.MayChangeWork(r)
	if c := access.CallerOf(v.ctx); c != nil && !c.Unrestricted {
		v.caller = c
	}
	if v.Cluster.Leader != "" {
		s.lastLed.Store(v.Now)
	}
	for w := range v.state.Workers() {
		if w.State != fsm.WorkerDead {
			v.hosts[hostName(w)]++
		}
	}
	return v
}

func (v *view) app(a *fsm.App) views.App          { return views.AppOf(v.read.App(a)) }
func (v *view) driver(d *fsm.Driver) views.Driver { return views.DriverOf(v.read.Driver(d)) }

// duration formats the duration of an application or a driver: precisely if it has ended.
func (v *view) duration(ms int64, ended views.Time) string {
	if ended != 0 {
		return layout.Lasted(ms)
	}
	return layout.Since(v.Now-ms, v.Now)
}

// Link is a link to a page, or a text where URL is empty.
type Link struct{ URL, Text string }

// link returns a link to the page of one object.
func (v *view) link(path, parameter, id, text string) Link {
	return Link{v.Root + path + "?" + parameter + "=" + url.QueryEscape(id), text}
}

func (v *view) applicationLink(a *fsm.App) Link {
	return v.link("app/", "appId", a.ID, v.read.AppItem(a).Name)
}

func (v *view) driverLink(d *fsm.Driver) Link {
	return v.link("driver/", "driverId", d.ID, v.read.DriverItem(d).Name)
}

// userLink links to the work of a user.
func (v *view) userLink(name string) Link {
	if name == "" {
		return Link{}
	}
	return v.link("me/", "user", name, name)
}

// workerLink links to a worker by its id. One that the state has dropped has no page.
func (v *view) workerLink(id string) Link {
	w, ok := v.state.Worker(id)
	if !ok {
		return Link{Text: id}
	}
	return v.link("worker/", "id", id, v.workerName(w))
}

// executorLogs links to stdout and stderr of an executor. It is nil if the user may not read them.
func (v *view) executorLogs(e *fsm.Executor) []Link {
	if a, ok := v.read.FindApp(e.AppID); !ok || !v.read.MayReadApp(a) {
		return nil
	}
	return v.logs(e.WorkerID, fmt.Sprintf("appId=%s&executorId=%d", url.QueryEscape(e.AppID), e.ID))
}

// driverLogs is executorLogs for a run of a driver. It is also nil if the run had no worker.
func (v *view) driverLogs(d *fsm.Driver, run, workerID string) []Link {
	if workerID == "" || !v.read.MayReadDriver(d) {
		return nil
	}
	return v.logs(workerID, "driverId="+url.QueryEscape(run))
}

// logs links to the log pages of this master or, if it serves none, to those of the worker.
func (v *view) logs(workerID, query string) []Link {
	base := v.Root
	if !v.server.logs {
		w, ok := v.state.Worker(workerID)
		if !ok || w.State == fsm.WorkerDead || webURL(w.WebUIURL) == "" {
			return nil
		}
		base = strings.TrimRight(w.WebUIURL, "/") + "/"
	}
	base += "logPage/?" + query + "&logType="
	return []Link{{base + "stdout", "stdout"}, {base + "stderr", "stderr"}}
}

// webURL returns an address that applications and workers have reported if it is one of a web page.
func webURL(s string) string {
	if u, err := url.Parse(s); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return ""
	}
	return s
}

// madeID matches generated worker ids, for which the host is shown instead.
var madeID = regexp.MustCompile(`^worker-\d{14}-`)

// workerName is the id that an operator chose for a worker, as events and clusterctl have it; else
// its hostName, or its address if another worker has that name.
func (v *view) workerName(w *fsm.Worker) string {
	if !madeID.MatchString(w.ID) {
		return w.ID
	}
	others := v.hosts[hostName(w)]
	if w.State != fsm.WorkerDead {
		others--
	}
	if others > 0 {
		return config.HostPort(w.Host, w.Port)
	}
	return hostName(w)
}

// hostName returns the name that a worker advertises, or else the name of its host, or else its IP address.
func hostName(w *fsm.Worker) string {
	if isAddress := net.ParseIP(config.Unbracket(w.Host)) != nil; isAddress && w.Hostname != "" {
		return w.Hostname
	}
	return w.Host
}

// shortRelease shortens the Spark version of a view: "3.5.9", "4.0"; "none" for native programs.
func shortRelease(name string) string {
	if runsTasks(name) {
		return "none"
	}
	version, _, _ := strings.Cut(strings.TrimPrefix(name, "Spark "), " (Scala ")
	return version
}

func runsTasks(release string) bool {
	return strings.HasPrefix(release, releases.DescribeLabel(releases.Tasks))
}

// workerReleases lists the Spark versions of a worker; "none" if it runs only native programs.
func workerReleases(w views.Worker) string {
	var names []string
	for _, release := range w.Releases {
		if name := shortRelease(release); name != "none" && !slices.Contains(names, name) {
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
	counts := v.read.WorkCounts()
	links := []layout.Link{
		{Text: "Overview"}, {Text: "My work", URL: "me/"},
		{Text: "Applications", URL: "apps/", Count: layout.Count(counts.Apps)},
		{Text: "Drivers", URL: "drivers/", Count: layout.Count(counts.Drivers)},
		{Text: "Servers", URL: "servers/", Count: layout.Count(counts.Servers)},
		{Text: "Queues", URL: "queues/"}, {Text: "Usage", URL: "usage/"}, {Text: "Users", URL: "users/"},
		{Text: "Workers", URL: "workers/", Count: layout.Count(v.state.WorkerCount())},
		{Text: "Masters", URL: "masters/", Count: layout.Count(members)}, {Text: "Events", URL: "events/"},
	}
	if v.state.ScheduleCount() > 0 || current == "schedules/" {
		links = slices.Insert(links, 4, layout.Link{Text: "Schedules", URL: "schedules/"})
	}
	if len(v.state.Pools()) > 0 || current == "pools/" {
		links = slices.Insert(links, len(links)-2, layout.Link{Text: "Pools", URL: "pools/"})
	}
	for i := range links {
		links[i].Current = links[i].URL == current
	}
	return v.permitted(links...)
}

// head is the line below the links to the pages.
type head struct {
	Root, Leader, This, Role string
	Term                     uint64
	Quorum                   string // how many masters may fail
	Since                    string // since when no master leads; empty if this master does not know
	Missing                  string // the voters that are unreachable or unhealthy
	Broken                   string // how many workers have a broken installation; empty if none has
	Bad                      bool
	LeaderUnhealthy          bool
	AtRisk                   bool // the cluster has several voters, and none of them may fail
	Insecure                 bool
	Others                   []Link
}

func (v *view) head() head {
	h := head{Root: v.Root, Leader: v.Cluster.Leader, This: v.server.cfg.MasterID, Term: v.Cluster.Term,
		Insecure: v.Cluster.Insecure}
	voters, silent := 0, 0
	var missing []string
	for _, m := range v.Cluster.Masters {
		if m.ID == h.This {
			switch {
			case h.Leader == "":
			case m.ID == h.Leader:
				h.Role = "leader"
			case m.Voter:
				h.Role = "follower"
			case m.Member:
				h.Role = "non-voter"
			default:
				h.Role = "not a member yet"
			}
		} else if m.Web != "" && m.Alive && v.direct {
			h.Others = append(h.Others, Link{m.Web + "/", m.ID})
		}
		if m.Voter {
			voters++
			isSilent := !m.Alive && m.ID != h.This
			if isSilent {
				silent++
			}
			if isSilent || !m.Healthy {
				missing = append(missing, m.ID)
				h.LeaderUnhealthy = h.LeaderUnhealthy || m.ID == h.Leader
			}
		}
	}
	switch {
	case h.Leader == "" && silent > 0:
		h.Quorum = layout.Count(silent) + " of " + layout.Plural(voters, "master") + " unreachable"
	case h.Leader == "":
		h.Quorum = layout.Plural(voters, "master")
	case v.Cluster.FailureTolerance == 0:
		h.Quorum, h.AtRisk = "No failure tolerance", voters > 1
	default:
		h.Quorum = "Failure tolerance: " + layout.Count(v.Cluster.FailureTolerance) + " of " +
			layout.Plural(voters, "master")
	}
	h.Bad, h.Missing = h.Leader == "", strings.Join(missing, ", ")
	if at := v.server.lastLed.Load(); h.Bad && at != 0 {
		h.Since = layout.Clock(at, v.Now)
	}
	if n := v.brokenWorkers(); n > 0 {
		h.Broken = layout.Plural(n, "worker")
	}
	return h
}

// brokenWorkers counts the live workers that have a broken installation.
func (v *view) brokenWorkers() (n int) {
	for w := range v.state.Workers() {
		if w.State != fsm.WorkerDead && w.Broken.Since != 0 {
			n++
		}
	}
	return n
}
