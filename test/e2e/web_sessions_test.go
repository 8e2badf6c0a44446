//go:build realspark

package e2e

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/test/harness/browser"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestWebSessions follows ana's session from the login to the logout, with a real Spark UI.
func TestWebSessions(t *testing.T) {
	f := onReference(t, coresPerWorker).fixture
	job := f.launch(suite.releases[0], spark.JobConfig{Program: "shown",
		Conf: map[string]string{"spark.ui.enabled": "true", "spark.cores.max": "1"}})
	f.await(job, regexp.MustCompile(`^SHOWN http`))
	app, err := job.AppID(f.ctx)
	f.must(err)
	master := withoutToken(f.Masters[0].Web())
	ana := browser.Start(t)
	own := ana.Open(master + "/me/")
	logInWith(own, f.site.Ana.Token)
	own.WaitText("main", job.Name)
	session := browser.Get(own, chromedp.Evaluate[string](`localStorage.getItem('firesteel_session /')`))

	ui := ana.Open(master + "/app/?appId=" + app)
	ui.Do(chromedp.Click(chromedp.CSS(`#thing a[href*="/proxy/"]`)))
	ui.WaitText("title", "Spark Jobs")
	root := strings.TrimSuffix(browser.Get(ui, chromedp.Location()), "jobs/")
	pass := browser.Get(ui, chromedp.Evaluate[string](`document.querySelector('[data-pass]').dataset.pass`))
	for _, page := range sparkPages {
		page.open(ui, root)
	}
	ui.Do(chromedp.Reload())
	ui.Do(chromedp.WaitReady(chromedp.CSS("#plan-viz-graph svg .node")))
	for _, problem := range ui.TakeProblems() {
		if !strings.Contains(problem, "'nonce-") { // Spark 4 breaks the policy of its own pages
			t.Errorf("the Spark UI reports %s", problem)
		}
	}
	sparkPages[1].open(ui, root)
	const stderr = `#active-executors-table a[href*="logType=stderr"]`
	ui.Do(chromedp.WaitReady(chromedp.CSS(stderr)))
	link := browser.Get(ui, chromedp.Evaluate[string](`(a => (a.dispatchEvent(new Event('pointerover')), a.href))(
		document.querySelector('`+stderr+`'))`))
	if !strings.HasPrefix(link, master+"/logPage/?") {
		t.Fatalf("the link to an executor's log is %s, want the master's log page", link)
	}
	log := ana.Open(link)
	log.WaitText("main", "Executor 0")
	log.WaitText("#live", "Live")

	environment := root + "api/v1/applications/" + app + "/environment"
	monitoring := strings.TrimSpace(regexp.MustCompile(`fs-\w+-[-\w]+`).FindString(
		f.site.Admin.Output("clusterctl tokens create --role viewer --user prometheus")))
	bearer := func(token string) http.Header { return http.Header{"Authorization": {"Bearer " + token}} }
	withSession, withPass := http.Header{access.SessionHeader: {session}}, http.Header{access.SessionHeader: {pass}}
	logURL := "/log/?appId=" + app + "&executorId=0&logType=stderr"
	for _, c := range []struct {
		who, url string
		header   http.Header
		want     int
	}{
		{"ana's session", environment, withSession, http.StatusOK},
		{"ana's session", master + logURL, withSession, http.StatusOK},
		{"her page's pass", environment, withPass, http.StatusOK},
		{"her page's pass", master + logURL, withPass, http.StatusUnauthorized},
		{"anybody", environment, nil, http.StatusUnauthorized},
		{"anybody", root + "environment/", nil, http.StatusUnauthorized},
		{"anybody", root + "environment/a.js", nil, http.StatusNotFound},
		{"anybody", root + "static/webui.css", nil, http.StatusOK},
		{"bob", environment, bearer(f.site.Bob.Token), http.StatusForbidden},
		{"Prometheus", environment, bearer(monitoring), http.StatusForbidden},
		{"Prometheus", master + logURL, bearer(monitoring), http.StatusForbidden},
		{"Prometheus", withoutToken(f.Workers[0].Web()) + logURL, bearer(monitoring), http.StatusForbidden},
		{"Prometheus", master + "/metrics", bearer(monitoring), http.StatusOK},
	} {
		f.wantStatus(c.who, c.url, c.header, c.want)
	}
	bob := browser.Start(t).Open(root + "environment/")
	logInWith(bob, f.site.Bob.Token)
	bob.WaitText("h1", "Permission denied")

	own.Do(chromedp.Navigate(master + "/me/"))
	own.Do(chromedp.Click(chromedp.CSS(".account button")))
	for _, p := range []*browser.Page{own, log} {
		p.WaitText("h1", "Log in")
	}
	ui.Activate()
	ui.WaitText("h1", "Log in")
	f.wantStatus("the pass after the logout", environment, withPass, http.StatusUnauthorized)
	leader := f.leader()
	f.must(leader.Master.Kill())
	_, err = f.WaitLeader(f.ctx, leader.Term+1)
	f.must(err)
	f.must(leader.Master.Start())
	_, err = f.WaitWhole(f.ctx)
	f.must(err)
	for _, m := range f.Masters {
		f.wantStatus("the session after the logout", withoutToken(m.Web())+logURL, withSession, http.StatusUnauthorized)
	}
	job.Tell("go")
	f.succeeded(job)
}

// logInWith enters a token on the login page.
func logInWith(p *browser.Page, token string) {
	p.Do(chromedp.SendKeys(chromedp.CSS("#token"), token+"\n"))
}

func (f *fixture) wantStatus(who, address string, header http.Header, want int) {
	f.Helper()
	r, err := http.NewRequestWithContext(f.ctx, http.MethodGet, address, nil)
	f.must(err)
	r.Header = header.Clone()
	response, err := http.DefaultClient.Do(r)
	f.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	f.must(err)
	if response.StatusCode != want {
		f.Errorf("%s gets %s from %s, want %d: %.200q", who, response.Status, address, want, body)
	}
}

// TestDetachedJobsInABrowser checks what the pages report of jobs that fail or cannot start.
func TestDetachedJobsInABrowser(t *testing.T) {
	f := onReference(t, coresPerWorker).fixture
	master := withoutToken(f.Masters[1].Web())
	p := browser.Start(t).Open(master + "/me/")
	logInWith(p, f.site.Ana.Token)
	p.WaitText("h1", "My work")
	detach := func(arguments string) string { return f.site.Ana.Output("clusterctl run --detach " + arguments) }
	show := func(id string) { p.Do(chromedp.Navigate(master + "/driver/?driverId=" + id)) }

	failed := detach(`--each 1..60 -- sh -c 'echo "<b>out $0"; echo "err $0" >&2; [ $0 = 2 ] || exit 3' {}`)
	show(failed)
	p.WaitText("#failed-tasks h2", "59 of 60 completed")
	task := strings.Join(strings.Fields(p.Text("#task-7")), " ")
	for _, want := range []string{"Input 7", "Exit code 3", "<b>out 7", "err 7"} {
		if !strings.Contains(task, want) {
			t.Errorf("task 7 is shown as %q, without %q", task, want)
		}
	}
	p.WaitText("#tail", "60 of 60 tasks are done")
	if wide := p.Sideways(390); len(wide) > 0 {
		t.Errorf("wider than a phone: %q", wide)
	}
	p.Do(chromedp.Click(chromedp.CSS("#failed-tasks a.btn")))
	p.WaitText("#failed-tasks", "Previous failed tasks")
	if n := browser.Get(p, chromedp.Evaluate[int](`document.querySelectorAll('.task').length`)); n != 9 {
		t.Errorf("the second page has %d tasks, want 9", n)
	}
	bob := browser.Start(t).Open(master + "/driver/?driverId=" + failed)
	logInWith(bob, f.site.Bob.Token)
	bob.WaitText("#facts", "FAILED")
	if text := bob.Text("main"); strings.Contains(text, "out 7") || strings.Contains(text, "Failed tasks") {
		t.Errorf("bob sees the tasks of ana's job: %s", text)
	}

	large, gpu := detach("--name large --memory 640g -- true"), detach("--name gpu --resource gpu=1 -- true")
	show(large)
	p.WaitText("#facts", "640 GiB per task")
	if text := p.Text("#waits"); !regexp.MustCompile(`would lack [\d.]+ GiB\.`).MatchString(text) {
		t.Errorf("the reason for 640 GiB is %q", text)
	}
	show(gpu)
	p.WaitText("#waits", "would lack 1 gpu.")
	p.Do(chromedp.Navigate(master + "/"))
	p.WaitText("main", "would lack 1 gpu.")
	p.WaitText("#w-"+large+"-0", "640 GiB per task")
	if text := p.Text("main"); strings.Contains(text, "and 1 more") {
		t.Errorf("the overview merges different jobs: %s", text)
	}
	f.site.Ana.Output("clusterctl driver kill " + gpu)
	show(gpu)
	p.WaitText("#waits", "Reason: Killed by ana")

	f.site.Admin.Output("clusterctl worker drain w1; clusterctl worker drain w2")
	show(detach("-- true"))
	p.WaitText("#waits", "clusterctl worker undrain w1")
	p.CheckProblems()
}
