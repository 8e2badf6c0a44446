//go:build realspark

package e2e

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/test/harness/browser"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// hostileName is what users may call their programs: HTML, a change of the direction of the text, and
// 300 characters.
var hostileName = `<script>alert(1)</script><img src=x onerror=alert(1)>"' ` + "\u202eexe.noitacilppa " +
	strings.Repeat("0123456789", 23)

// webFixture is a cluster that has something to show on every page, and a browser.
type webFixture struct {
	*driverFixture
	browser         *browser.Browser
	job             *spark.Job // of a real driver
	app, hostile    string     // applications: of the job, and one with hostileName
	driver, waiting string     // drivers of cluster mode: one runs, one with hostileName waits
}

// run runs a subtest.
func (w *webFixture) run(name string, test func(*webFixture)) {
	w.T.Run(name, func(t *testing.T) {
		df, sub := *w.driverFixture, *w
		df.fixture, sub.driverFixture, sub.browser = newFixture(t, w.Cluster), &df, w.browser.In(t)
		test(&sub)
	})
}

// TestWebPages opens the pages of masters and workers in a browser, presses their buttons, and looks
// at them while leaders are lost.
func TestWebPages(t *testing.T) {
	s := onReference(t, coresPerWorker)
	f, w := s.fixture, &webFixture{driverFixture: s.driverFixture, browser: browser.Start(t)}
	w.job = f.launch(suite.releases[0], rounds())
	const submit = "clusterctl driver submit --upload-local "
	f.site.Bob.Write("shown.py", "import signal\nsignal.pause()\n")
	w.driver = f.site.Bob.Output(submit + "shown.py")
	w.waiting = f.site.Bob.Output(submit + "--driver-cores 1000 --name " + reference.Quote(hostileName) + " shown.py")
	w.logIn()
	var masters []string
	for _, m := range f.Masters {
		masters = append(masters, m.Spark())
	}
	app, err := client.NewApp(client.AppConfig{Host: f.site.TestIP(),
		Auth: auth.Settings{Secrets: []string{f.Secrets.Spark}, Method: auth.GCM2}})
	f.must(err)
	w.hostile, _, err = app.Register(f.ctx, hostileName, masters, time.Minute)
	f.must(err)
	w.waitDriver(w.driver, "RUNNING")
	w.app, err = w.job.AppID(f.ctx)
	f.must(err)
	f.atRound([]*spark.Job{w.job}, nil)

	w.run("Look", (*webFixture).look)
	w.run("WithoutScripts", (*webFixture).withoutScripts)
	w.run("Actions", (*webFixture).actions)
	w.run("Failover", (*webFixture).failover)
	w.run("NoLeader", (*webFixture).noLeader)
	f.must(f.Start())
	f.must(app.Close())
	f.quiet()
}

// logIn logs the browser in as the administrator, on every master.
func (w *webFixture) logIn() {
	for _, m := range w.Masters {
		p := w.browser.Open(withoutToken(m.Web()))
		logInWith(p, w.Secrets.Admin)
		p.WaitText(".account", "Log out")
		p.Close()
	}
}

// follower returns a master that does not lead.
func (w *webFixture) follower() *cluster.Master {
	w.Helper()
	leader := w.leader().Master
	for _, m := range w.Masters {
		if m != leader {
			return m
		}
	}
	return nil
}

// look checks that the browser reports nothing on any page and that it fits on a phone. Axe looks at
// the pages that TestPagesInABrowser of package master/web/ui does not have.
func (w *webFixture) look() {
	axe := browser.LoadAxe(w)
	master := withoutToken(w.follower().Web())
	worker := master + "/proxy/w1" // a worker of a secured cluster redirects browsers there
	executorLog := "/logPage/?appId=" + w.app + "&executorId=0&logType=stderr"
	p := w.browser.Open("about:blank")
	for _, page := range []struct {
		url, shows string
		axe        bool
	}{
		{master + "/", "Running applications", false},
		{master + "/apps/", w.job.Name, false},
		{master + "/app/?appId=" + w.app, w.app, false},
		{master + "/app/?appId=" + w.hostile, hostileName, false},
		{master + "/app/?appId=nope", "Application nope not found", false},
		{master + "/drivers/", "RUNNING", false},
		{master + "/driver/?driverId=" + w.driver, w.driver, false},
		{master + "/driver/?driverId=" + w.waiting, hostileName, false},
		{master + "/workers/", "ALIVE", false},
		{master + "/worker/?id=w1", "w1", false},
		{master + "/masters/", "m3", false},
		{master + "/events/", w.job.Name, false},
		{master + "/audit/", "", false},
		{master + "/environment/", "Settings of", false},
		{master + "/find/?q=" + url.QueryEscape("<script>"), "<script>", false},
		{master + "/confirm/?ask=kill-app&id=" + w.hostile, hostileName, false},
		{master + executorLog, "Executor 0", true},
		{master + "/logPage/?self&logType=out", "Log of master", true},
		{worker + "/", "Worker ID", true},
		{worker + "/logPage/?driverId=nope&logType=stdout", "Driver nope", true},
	} {
		p.Do(chromedp.Navigate(page.url))
		p.WaitText("main", page.shows)
		name := strings.TrimPrefix(page.url, master)
		for _, problem := range p.TakeProblems() {
			w.Errorf("%s: the browser reports: %s", name, problem)
		}
		if wide := p.Sideways(390); len(wide) > 0 {
			w.Errorf("%s: wider than a phone: %s", name, strings.Join(wide, "\n"))
		}
		if page.axe {
			for _, finding := range axe.Findings(p) {
				w.Errorf("%s: axe: %s", name, finding)
			}
			p.TakeProblems() // those of axe itself, whose inline styles a proxied page rejects
		}
	}
}

// withoutScripts kills a driver by a page instead of a dialog.
func (w *webFixture) withoutScripts() {
	p := w.browser.Open("about:blank")
	p.Scripts(false)
	p.SendToken(w.Secrets.Admin) // a session needs scripts
	driver := withoutToken(w.follower().Web()) + "/driver/?driverId=" + w.waiting
	const kill, keep, confirm = `[data-dialog="kill-driver"]`, ".page-ask a.btn", ".page-ask button.danger"
	p.Do(chromedp.Navigate(driver))
	for _, button := range []string{kill, keep, kill, confirm} { // "Keep it queued" leads back
		p.Follow(chromedp.Click(chromedp.CSS(button)))
	}
	if state := p.Text("#facts .s"); state != "KILLED" {
		w.Errorf("the driver is %s after it was killed", state)
	}
	w.waitDriver(w.waiting, "KILLED")
}

// actions presses each button, and first answers each question with no.
func (w *webFixture) actions() {
	p := w.browser.Open("about:blank")
	via := w.follower()
	act := func(page, key, shows string) {
		w.Helper()
		button := `[data-dialog="` + key + `"]`
		// A live update can replace the button, or remove it for a moment.
		ask := func() {
			const click = `')?.click(), document.querySelector('dialog[open]') !== null)`
			w.must(client.Poll(w.ctx, "the dialog "+key, func(context.Context) error {
				if !browser.Get(p, chromedp.Evaluate[bool](`(document.querySelector('`+button+click)) {
					return fmt.Errorf("the page has:\n%s", p.Text("main"))
				}
				return nil
			}))
		}
		p.Do(chromedp.Navigate(withoutToken(via.Web()) + page))
		p.WaitText("#live", "Live") // before that, the button is a link to a page
		ask()
		p.Do(chromedp.KeyEvent("\r")) // the safe answer has the focus
		if browser.Get(p, chromedp.Evaluate[int](`document.querySelectorAll('dialog[open]').length`)) != 0 {
			w.Errorf("%s: Enter does not close the question", key)
		}
		ask()
		p.Follow(chromedp.Click(chromedp.CSS(`dialog[open] :is(button.danger, button.go)`)))
		p.WaitText("main", shows)
	}
	act("/app/?appId="+w.app, "kill-app", "KILLED")
	w.settled(w.job, "KILLED")
	act("/driver/?driverId="+w.driver, "kill-driver", "KILLED")
	w.waitDriver(w.driver, "KILLED")
	state := func(want string) {
		w.Helper()
		_, err := w.WaitState(w.ctx, "w2 to be "+want, func(s client.MasterState) error {
			if worker, ok := s.Worker("w2"); !ok || worker.State != want {
				return fmt.Errorf("it is %+v", worker)
			}
			return nil
		})
		w.must(err)
	}
	act("/worker/?id=w2", "drain", "Undrain")
	state("DECOMMISSIONED")
	act("/worker/?id=w2", "undrain", "Drain")
	state("ALIVE")

	before := w.leader()
	act("/masters/", "hand-over", "handed the leadership over")
	after, err := w.WaitLeader(w.ctx, before.Term+1)
	w.must(err)
	if after.Master == before.Master {
		w.Errorf("%s leads still", after.Master.ID)
	}
	p.WaitText("#quorum", "Leader "+after.Master.ID)
	p.CheckProblems()
}

// failover kills the leader while its page and one of a follower are open.
func (w *webFixture) failover() {
	leader, via := w.leader(), w.follower()
	lost := w.browser.Open(withoutToken(leader.Master.Web()) + "/")
	lost.WaitText("#live", "Live")
	p := w.browser.Open(withoutToken(via.Web()) + "/apps/")
	p.Do(chromedp.EmulateViewport(1280, 300), chromedp.Focus(chromedp.CSS("#filter [name=q]")))
	const place = `[scrollY, document.activeElement.name, document.querySelector('#list tbody tr').mark].join()`
	at := browser.Get(p, chromedp.Evaluate[string](
		`document.querySelector('#list tbody tr').mark = 'same'; scrollTo(0, 50); `+place))
	p.WaitText("#live", "Live")
	log := w.browser.Open(withoutToken(via.Web()) + "/logPage/?self&logType=out")
	log.WaitText("#live", "Live")

	killed := time.Now()
	w.must(leader.Master.Kill())
	next, err := w.WaitLeader(w.ctx, leader.Term+1)
	w.must(err)
	p.WaitText("#quorum", "Leader "+next.Master.ID)
	w.Logf("the page shows the new leader %v after the kill", time.Since(killed).Round(time.Millisecond))
	if now := browser.Get(p, chromedp.Evaluate[string](place)); now != at || !strings.HasSuffix(now, "q,same") {
		w.Errorf("scrolling, focus and first row were %q and are %q", at, now)
	}
	log.WaitText("#quorum", "Leader "+next.Master.ID)
	p.CheckProblems()
	log.CheckProblems()

	lost.WaitText("#live", "Not live since")
	w.must(leader.Master.Start())
	lost.WaitText("#live", "Live. Pause")
	lost.WaitText("#quorum", "Leader ")
	for _, problem := range lost.Problems() {
		if strings.Contains(problem, "Content Security Policy") {
			w.Error(problem)
		}
	}
}

// noLeader looks at the last master of three.
func (w *webFixture) noLeader() {
	_, err := w.WaitWhole(w.ctx)
	w.must(err)
	last := w.follower()
	p := w.browser.Open(withoutToken(last.Web()) + "/")
	for _, m := range w.Masters {
		if m != last {
			w.must(m.Kill())
		}
	}
	p.WaitText("#quorum", "No leader")
	p.WaitText("#trouble", "applications keep running")
	for _, finding := range browser.LoadAxe(w).Findings(p) {
		w.Errorf("axe: %s", finding)
	}
	p.Do(chromedp.Navigate(withoutToken(last.Web()) + "/worker/?id=w1"))
	p.WaitText("#thing", "unavailable while the cluster has no leader")
	w.must(w.Start())
	p.WaitText("#quorum", "Leader ")
	p.WaitText("#thing", "Drain")
	p.CheckProblems()
}
