package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/utilization"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"golang.org/x/net/html"
)

// visible returns the text of a page as a user sees it, with single spaces.
func visible(t *testing.T, s http.Handler, path string) string {
	t.Helper()
	w := get(t, s, path)
	doc, err := html.Parse(w.Body)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for n := range doc.Descendants() {
		if n.Type == html.TextNode {
			b.WriteString(n.Data)
		}
		if n.Type == html.ElementNode && (n.Data == "td" || n.Data == "dd" || n.Data == "p" || n.Data == "li") {
			b.WriteByte(' ')
		}
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

// Every page says what only measurements and the history know.
func TestPagesShowWhatIsKnown(t *testing.T) {
	t.Parallel()
	f := busy(t)
	s := newServer(f, config.Master{})
	const apps, drivers = "/app/?appId=app-20261217063002-", "/driver/?driverId=driver-20261217062957-"
	for path, texts := range map[string][]string{
		"/": {"% used", "Cores over the last 6 hours", "failover to m1 in 58 ms", "w0006 lost",
			"All 8 gpu are allocated: llm-corpus-dedup holds 8 of them.", "12 × 4 cores, 8 GiB, 2 gpu",
			"Killed by ana, via clusterctl on m3."},
		"/?range=24h": {"Cores over the last 24 hours"},
		apps + "0002": {"All 8 gpu are allocated: llm-corpus-dedup holds 8 of them."},
		apps + "0001": {"Utilization", "2 of the 2 workers with gpu", "Application llm-corpus-dedup registered.",
			"Launched 4 executors."},
		apps + "0006": {"Exit code 137: killed (SIGKILL), usually by the OOM killer because the host ran out of ",
			"Exit code 52: out of memory", "Executor 5 replaced it after 300 ms.", "Last lines of stderr",
			"Failed to allocate a page", "1 EXITED w0002 4 8 GiB", "Executor 1 on worker w0002 EXITED with code 137"},
		drivers + "0000": {"Utilization 0.3 cores, 1 GiB of 2 GiB", "Last lines of stderr",
			"Driver org.acme.ledger.Reconcile was launched on worker w0001."},
		drivers + "0004": {"Reason: Killed by ana, via clusterctl on m3."},
		"/worker/?id=worker-20261214081502-w0007-7079": {"8 of 32 allocated, ", "412 GiB of 900 GiB free", "25 % used",
			"Executor 2 of geo-tiles EXITED with code 52."},
		"/worker/?id=worker-20261214081502-w0006-7079": {"To bring it back, restart the worker.",
			"Worker w0006 is DEAD: no heartbeat since 09:40:58."},
		"/workers/": {"412 GiB"},
		"/masters/": {"Failovers", "58 ms 0 The process of m3 ended: its connections broke.",
			"none; run clusterctl snapshot save FILE", "median 1.9 ms, p99 12 ms"},
		"/events/":                {"Worker w0006 is DEAD", "Driver org.acme.etl.LoadRates was KILLED by ana."},
		"/events/?q=loadrates":    {"2 events"},
		"/events/?state=failures": {"Worker w0006 is DEAD", "geo-tiles on worker w0002 EXITED with code 137"},
		"/audit/":                 {"driver kill", "org.acme.etl.LoadRates", "ana", "via clusterctl on m3"},
		"/audit/?state=refused":   {"No change matches."},
	} {
		page := visible(t, s, path)
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("%s does not say %q: %s", path, text, page)
			}
		}
	}
	if page := visible(t, s, "/events/?state=failures"); strings.Contains(page, "registered") {
		t.Errorf("a registration is a failure: %s", page)
	}
}

// A setting that was given by a flag or a variable is no property, and yet it was given.
func TestGivenSettings(t *testing.T) {
	t.Parallel()
	host, port := "m2.example", 7099
	settings, err := config.LoadMaster(config.MasterFlags{Host: &host, Port: &port},
		config.Env{"SPARK_MASTER_OPTS": "-Dspark.deploy.maxDrivers=5 -Dspark.x.password=hunter2"})
	if err != nil {
		t.Fatal(err)
	}
	page := visible(t, newServer(busy(t), settings), "/environment/")
	given, defaults, _ := strings.Cut(page, "Defaults")
	for _, text := range []string{"SPARK_MASTER_PORT 7099", "spark.deploy.maxDrivers 5", "spark.x.password " +
		config.Redacted} {
		if !strings.Contains(given, text) {
			t.Errorf("%q is not among what was given: %s", text, given)
		}
	}
	if !strings.Contains(defaults, "spark.deploy.retainedDrivers 200") {
		t.Errorf("the defaults: %s", defaults)
	}
}

// Every page says that the cluster is open to everybody.
func TestOpenClusterIsNamed(t *testing.T) {
	t.Parallel()
	f := busy(t)
	f.cluster.Insecure = true
	for path, doc := range crawl(t, newServer(f, config.Master{}), "/") {
		if doc != nil &&
			!strings.Contains(visible(t, newServer(f, config.Master{}), path), "Authentication is disabled") {
			t.Errorf("%s does not say it", path)
		}
	}
}

// Without a leader the overview says when each master was last heard.
func TestLastHeard(t *testing.T) {
	t.Parallel()
	page := visible(t, newServer(lost(t), config.Master{}), "/")
	if !strings.Contains(page, "unreachable 10:41:53") {
		t.Error(page)
	}
}

// An executor without a number of cores of its own gets what is free. The page says what it got.
func TestCoresOfEachExecutor(t *testing.T) {
	t.Parallel()
	p := &fsm.Profile{ID: 1}
	for want, cores := range map[string][]int{"all free cores of a worker": nil, "4": {4, 4}, "2 to 8": {8, 2, 4}} {
		var executors []*fsm.Executor
		for _, n := range cores {
			executors = append(executors, &fsm.Executor{Profile: 1, Cores: n}, &fsm.Executor{Profile: 2, Cores: 99})
		}
		if got := coresOfEach(p, executors); got != want {
			t.Errorf("%v: %s", cores, got)
		}
	}
}

// An event names a worker by the address that it had then.
func TestNameOfAWorkerThatMoved(t *testing.T) {
	t.Parallel()
	f := busy(t)
	id := "worker-20261214081502-old-7079"
	f.do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: id, Host: "new", Port: 7079, Cores: 1, MemoryMB: 1024,
		Registered: now}}, nil)
	if page := visible(t, newServer(f, config.Master{}), "/events/"); !strings.Contains(page, "Worker "+id+
		" registered") {
		t.Error(page)
	}
}

// Without measurements, a history or logs the pages leave them out and never show 0.
func TestUnknownIsLeftOut(t *testing.T) {
	t.Parallel()
	f := busy(t)
	f.use, f.history = &utilization.Snapshot{}, nil
	s := newServer(f, config.Master{})
	s.tails.read = nil
	for path, doc := range crawl(t, s, "/") {
		if page := visible(t, s, path); doc == nil {
			continue
		} else if strings.Contains(page, "eally used ") || strings.Contains(page, "% really") ||
			strings.Contains(page, "Cores over") || strings.Contains(page, "Last lines of") {
			t.Errorf("%s shows what is not known: %s", path, page)
		}
	}
}

// What the state has forgotten is still explained by its events.
func TestForgottenThings(t *testing.T) {
	t.Parallel()
	f := busy(t)
	id := f.worker("w0099", 8, 1<<10, nil)
	f.do(&fsm.WorkerLost{ID: id, At: now - minute, Reason: "it was stopped by a signal", Retained: 1}, nil)
	f.do(&fsm.PruneWorkers{Before: now}, nil)
	if _, ok := f.State().Worker(id); ok {
		t.Fatal("the worker is still known")
	}
	page := visible(t, newServer(f, config.Master{}), "/worker/?id="+id)
	for _, text := range []string{"Worker " + id + " not found", "w0099-7079 is DEAD: it was stopped by a signal."} {
		if !strings.Contains(page, text) {
			t.Errorf("the page does not say %q: %s", text, page)
		}
	}
}

// Events are in pages of 200, of which each has a link to the next.
func TestOlderEvents(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	w := f.worker("w1", 8, 1<<10, nil)
	for i := range 450 {
		f.do(&fsm.SuspectWorker{ID: w, Since: now, Reason: fmt.Sprint("reason ", i, "."), At: now}, nil)
		f.do(&fsm.SuspectWorker{ID: w, At: now}, nil)
	}
	s := newServer(f, config.Master{})
	seen := map[string]int{}
	for path, pages := "/events/?q=reason", 0; path != ""; pages++ {
		if pages > 5 {
			t.Fatal("the pages have no end")
		}
		doc, err := html.Parse(get(t, s, path).Body)
		if err != nil {
			t.Fatal(err)
		}
		path = ""
		for n := range doc.Descendants() {
			if n.Data == "a" && n.FirstChild != nil && n.FirstChild.Data == "Older" {
				path = "/events/" + n.Attr[0].Val
			}
			if n.Type == html.TextNode && strings.Contains(n.Data, "reason ") {
				seen[n.Data]++
			}
		}
	}
	if len(seen) != 450 {
		t.Errorf("%d events on all pages", len(seen))
	}
	for text, n := range seen {
		if n != 1 {
			t.Errorf("%q is there %d times", text, n)
		}
	}
}

func TestLinksInSentences(t *testing.T) {
	t.Parallel()
	ids := map[string]Link{"app-1": {"/1", "one"}, "app-10": {"/10", "ten"}, "w": {"/w", "worker"}}
	for text, want := range map[string]string{
		"": "", "nothing": "nothing", "app-1": "[one]", "app-10 and app-1.": "[ten] and [one].", "app-100": "app-100",
		"w: app-1w, w": "[worker]: app-1w, [worker]",
	} {
		got := ""
		for _, l := range linked(text, ids) {
			if l.URL != "" {
				l.Text = "[" + l.Text + "]"
			}
			got += l.Text
		}
		if got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// Texts of marks do not run into each other or out of the picture.
func TestMarks(t *testing.T) {
	t.Parallel()
	many := []stamp{{At: 500, Text: "w1 lost", Many: "%s lost"}, {At: 501, Text: "w2 lost", Many: "%s lost"},
		{At: 502, Text: "w3 lost", Many: "%s lost"}, {At: 505, Text: "m1 leads"}}
	for _, c := range []struct {
		stamps []stamp
		want   string
	}{
		{nil, ""},
		{[]stamp{{At: -1, Text: "before"}, {At: 1000, Text: "after"}}, ""},
		{many[:2], "50.0% w1 lost, w2 lost;"},
		{many, "50.0% 3 lost, m1 leads;"},
		{[]stamp{{At: 100, Text: "a long text"}, {At: 150, Text: "next"}}, "10.0% a long text<;15.0% next;"},
		{[]stamp{{At: 50, Text: "a long text"}, {At: 100, Text: "next"}}, "5.0% -;10.0% next;"},
		{[]stamp{{At: 990, Text: "at the end"}}, "99.0% at the end<;"},
		{[]stamp{{At: 970, Text: "m1 leads"}, {At: 990, Text: "m2 leads"}},
			"97.0% m1 leads< in row 1;99.0% m2 leads<;"},
		{[]stamp{{At: 950, Text: "m3 leads"}, {At: 970, Text: "m1 leads"}, {At: 990, Text: "m2 leads"}},
			"95.0% - in row 2;97.0% m1 leads< in row 1;99.0% m2 leads<;"},
	} {
		got := ""
		for _, m := range marksOf(c.stamps, 0, 1000, 1, 2) {
			text := m.Text
			if text == "" {
				text = "-"
			}
			if m.Anchor == "end" {
				text += "<"
			}
			if m.Top > 0 {
				text += fmt.Sprintf(" in row %d", m.Top/rowHeight)
			}
			got += m.X + " " + text + ";"
		}
		if got != c.want {
			t.Errorf("%+v: %q, want %q", c.stamps, got, c.want)
		}
	}
}

// A gap in the history is a gap in the picture, not a cluster without workers.
func TestTimeline(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	f.worker("w1", 8, 1<<10, nil)
	for _, ago := range []int64{50, 49, 10} {
		f.history = append(f.history, utilization.Sample{At: now - now%minute - ago*minute, Cores: 8,
			CoresAllocated: 4})
	}
	s := newServer(f, config.Master{})
	v := s.view(newRequest("/"), "./", url.Values{}) // the first hour of a new cluster
	line := v.timeline()
	if got, want := line.Paths[1].D, "M9 100V56H10V56H11V100zM49 100V56H50V100z"; got != want {
		t.Errorf("allocated: %s, want %s", got, want)
	}
	f.history[0].CoresWaited = 1000 // does not squeeze the rest
	if got, want := v.timeline().Paths[1].D, "M9 100V70.67H10V70.67H11V100zM49 100V70.67H50V100z"; got != want {
		t.Errorf("allocated beside very much that is waited for: %s, want %s", got, want)
	}
	if line.Paths[2].D != "" {
		t.Errorf("what is used is not known, but there is %q", line.Paths[2].D)
	}
	if got := line.Rows[10]; got.Capacity != "8" || got.Used != "" || line.Rows[20].Capacity != "" {
		t.Errorf("rows: %+v, %+v", got, line.Rows[20])
	}
}

// A log that does not answer delays a page only once and for a moment.
func TestSlowLog(t *testing.T) {
	t.Parallel()
	f := busy(t)
	s := newServer(f, config.Master{})
	release := make(chan struct{})
	asked := make(chan struct{}, 10)
	s.tails.read = slowLog(release, asked)
	const path = "/driver/?driverId=driver-20261217062957-0000"
	if page := visible(t, s, path); strings.Contains(page, "Last lines") {
		t.Errorf("there are lines already: %s", page)
	}
	visible(t, s, path)
	if len(asked) != 1 {
		t.Errorf("asked %d times at once", len(asked))
	}
	close(release)
	for deadline := time.Now().Add(time.Minute); !strings.Contains(visible(t, s, path), "it answers"); {
		if time.Now().After(deadline) {
			t.Fatal("the lines never come")
		}
	}
}

// With spark.ui.killEnabled=false nothing on a page kills.
func TestKillDisabled(t *testing.T) {
	t.Parallel()
	s := newServer(busy(t), config.Master{})
	s.cfg.Settings.UI.KillEnabled = false
	for path := range crawl(t, s, "/") {
		if body := get(t, s, path).Body.String(); strings.Contains(body, "/kill/") || strings.Contains(body, "Kill…") {
			t.Errorf("%s offers to kill", path)
		}
	}
}

func TestWhoAsked(t *testing.T) {
	t.Parallel()
	for want, o := range map[string]*history.Origin{
		"":                              nil,
		"by ana, via the web UI on m1":  {User: "ana", Via: history.ViaWeb, Address: "10.0.0.1", Master: "m1"},
		"via REST on m2, from 10.0.0.1": {Via: history.ViaREST, Address: "10.0.0.1", Master: "m2"},
		"via airflow":                   {Via: "airflow"},
	} {
		if got := asked(o); got != want {
			t.Errorf("%+v: %q, want %q", o, got, want)
		}
	}
}

// The page of a driver has all of its runs, and what was submitted without secrets.
func TestRunsAndSubmission(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	on := f.worker("w1", 8, 8<<10, nil)
	const secret = "hunter2"
	all := releases.Tables()
	description, err := messages.EncodeDriverDescription(&messages.DriverDescription{
		JarURL: "https://u:" + secret + "@repo.example/x.jar?signature=" + secret, MemoryMB: 512, Cores: 1,
		Supervise: true,
		Command: messages.Command{MainClass: "org.apache.spark.deploy.worker.DriverWrapper",
			Arguments: []string{
				"{{WORKER_URL}}",
				"{{USER_JAR}}",
				"org.acme.Load",
				"--password",
				secret,
				"--token=" + secret,
				hostile,
				"--conf",
				"spark.x.secret=" + secret,
			},
			JavaOpts: []string{"-Dspark.my.password=" + secret, "-Dspark.cores.max=4"}},
	}, messages.Env{Classes: all[len(all)-1]})
	if err != nil {
		t.Fatal(err)
	}
	var done fsm.DriverSubmittedResult
	if err := f.by(&history.Origin{User: "bob", Via: history.ViaREST, Master: "m2"}, &fsm.SubmitDriver{
		Driver: fsm.Driver{Cores: 1, MemoryMB: 512, Supervise: true, Release: "3.4/2.12", Submitted: now - hour,
			Description: description},
		ID: fsm.IDPattern{Prefix: "driver-", Width: 4}}, &done); err != nil {
		t.Fatal(err)
	}
	for i := range int64(2) {
		f.do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: on}},
			At: now - hour + i*minute}, nil)
		d, _ := f.State().Driver(done.DriverID)
		if i == 0 {
			f.do(
				&fsm.DriverLost{ID: views.RunID(d), WorkerID: on, Reason: "the worker was cut off",
					At: now - hour + 1400},
				nil,
			)
			waiting, _ := f.State().Driver(done.DriverID)
			v := newServer(f, config.Master{}).view(newRequest("/"), "./", nil)
			if state := v.driverFacts(waiting)[0]; state.Text != "since "+layout.Clock(now-hour+1400, v.Now) {
				t.Errorf("it is RELAUNCHING %s", state.Text)
			}
		}
	}
	s := newServer(f, config.Master{Redaction: regexp.MustCompile("(?i)secret|password|token")})
	page := visible(t, s, "/driver/?driverId="+done.DriverID)
	if strings.Contains(page, secret) {
		t.Errorf("a secret is on the page: %s", page)
	}
	for _, text := range []string{"by bob, via REST on m2", "Runs 2", "1.4 s The worker was cut off.",
		"repo.example/x.jar", "org.acme.Load", "<script>alert(1)</script>", "spark.cores.max 4"} {
		if !strings.Contains(page, text) {
			t.Errorf("the page does not say %q: %s", text, page)
		}
	}
}

// Events and clusterctl name a worker by the id that an operator chose, so the pages do, too. Its
// port is another one after each start.
func TestWorkersHaveTheirChosenNames(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	for i, id := range []string{"w1", "worker-20261214081502-vm-4711"} {
		f.do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: id, Host: "vm", Port: 4710 + i, Cores: 2, MemoryMB: 1024,
			Registered: now}}, nil)
	}
	page := visible(t, newServer(f, config.Master{}), "/workers/")
	if !strings.Contains(page, " w1 ALIVE") || !strings.Contains(page, " vm:4711 ALIVE") {
		t.Error(page)
	}
}

// Spark's lists have it, and users need it to find an earlier run.
func TestListsSayWhenSomethingWasSubmitted(t *testing.T) {
	t.Parallel()
	s := newServer(busy(t), config.Master{})
	for path, row := range map[string]string{
		"/apps/":    `geo-tiles app-\S+ RUNNING .* \d\d:\d\d:\d\d `,
		"/drivers/": `LoadRates driver-\S+ KILLED .* \d\d:\d\d:\d\d `,
	} {
		page := visible(t, s, path)
		if !strings.Contains(page, "Submitted") || !regexp.MustCompile(row).MatchString(page) {
			t.Errorf("%s does not say when: %s", path, page)
		}
	}
}

func TestOverviewReportsAMassFailure(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	f.do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w1", Host: "vm", Port: 1, Cores: 2, MemoryMB: 1024}}, nil)
	for _, until := range []int64{now + 1000, now - 1} {
		f.do(&fsm.SetRemovalPause{Pause: fsm.RemovalPause{Since: now - 5000, Until: until}}, nil)
		page := visible(t, newServer(f, config.Master{}), "/")
		if strings.Contains(page, "their removal is paused") != (until > now) {
			t.Errorf("pause until %d ms from now: %s", until-now, page)
		}
	}
}

func TestStatusBarWarnsOfAnUnavailableVoter(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ voter, alive, healthy, wantWarning bool }{
		"a healthy voter":          {voter: true, alive: true, healthy: true},
		"an unreachable voter":     {voter: true, wantWarning: true},
		"a hung voter":             {voter: true, alive: true, wantWarning: true},
		"an unreachable non-voter": {},
	} {
		f := newMaster(t)
		m3 := &f.cluster.Masters[2]
		m3.Voter, m3.Alive, m3.Healthy = c.voter, c.alive, c.healthy
		if c.wantWarning {
			f.cluster.FailureTolerance = 0
		}
		page := get(t, newServer(f, config.Master{}), "/").Body.String()
		if !strings.Contains(page, `"s run">Leader`) {
			t.Errorf("with %s: the healthy leader is not green", name)
		}
		for _, text := range []string{"Unavailable: m3", `"s doubt">No failure tolerance`, "Check and restart m3."} {
			if got := strings.Contains(page, text); got != c.wantWarning {
				t.Errorf("with %s: page has %q = %t, want %t", name, text, got, c.wantWarning)
			}
		}
	}
}

func TestStatusBarWarnsOfBrokenInstallations(t *testing.T) {
	t.Parallel()
	f := newMaster(t)
	f.do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	id := f.worker("w1", 4, 4096, nil)
	for _, reason := range []string{"the cluster's storage directory has changed", ""} {
		f.do(&fsm.SetInstallations{ID: id, Incarnation: "i", Reason: reason, At: now}, nil)
		page := get(t, newServer(f, config.Master{}), "/apps/").Body.String()
		if got, want := strings.Contains(page, "Broken installation on 1 worker"), reason != ""; got != want {
			t.Errorf("with the reason %q: warning = %t, want %t", reason, got, want)
		}
	}
}
