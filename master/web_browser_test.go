package master

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/test/harness/browser"
)

// webSite is a secured cluster of three masters, and the browser of the submitter ana.
type webSite struct {
	*guarded
	masters []*Master
	browser *browser.Browser
	ana     string // her token
}

func openWebSite(t *testing.T) webSite {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	b, ca := browser.Start(t), newAuthority(t)
	bundle, err := ca.Bundle()
	if err != nil {
		t.Fatal(err)
	}
	masters := openThree(t, func(cfg *Config) {
		cfg.Spark.UI.KillEnabled = true
		if cfg.Credentials, err = ca.CredentialsWith(bundle, authority.Master, cfg.ID); err != nil {
			t.Fatal(err)
		}
	})
	g := &guarded{t, masters[0], ca}
	return webSite{guarded: g, masters: masters, browser: b, ana: g.managedToken("ana")}
}

// logIn opens a page as a user who has not logged in yet.
func (s webSite) logIn(address, token string) *browser.Page {
	p := s.browser.Open(address)
	p.Do(chromedp.SendKeys(chromedp.CSS("#token"), token+"\n"))
	p.WaitText(".account", "Log out")
	return p
}

func (s webSite) status(address string, header http.Header) int {
	r, err := http.NewRequestWithContext(s.Context(), http.MethodGet, address, nil)
	s.must(nil, err)
	r.Header = header
	response, err := restHTTP.Do(r)
	s.must(nil, err)
	response.Body.Close()
	return response.StatusCode
}

func sessionOf(p *browser.Page) http.Header {
	session := browser.Get(p, chromedp.Evaluate[string](`localStorage.getItem(localStorage.key(0))`))
	return http.Header{access.SessionHeader: {session}}
}

func click(p *browser.Page, selector string) { p.Do(chromedp.Click(chromedp.CSS(selector))) }

func TestOtherPortGetsNoSessionInABrowser(t *testing.T) {
	s := openWebSite(t)
	p := s.logIn(s.WebURL()+"/me/", s.ana)
	received := make(chan http.Header, 1)
	application := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/me/" {
			received <- r.Header.Clone()
		}
		w.Header().Set("Content-Type", "text/html")
		_, _ = io.WriteString(w, `<body><script>document.write('stored: ' + localStorage.length)</script>`)
	}))
	t.Cleanup(application.Close)
	browser.Get(p, chromedp.Evaluate[string](fmt.Sprintf("location.href = %q", application.URL+"/me/")))
	p.WaitText("body", "stored: 0")
	header := <-received
	header.Del("Accept")
	if code := s.status(s.WebURL()+"/me/", header); code != http.StatusUnauthorized || header.Get("Cookie") != "" {
		t.Errorf("another port has received %v, with which the master responds %d, want 401", header, code)
	}
	p.Do(chromedp.Navigate(s.WebURL() + "/me/"))
	p.WaitText(".account", "ana")
}

func TestLogoutInABrowser(t *testing.T) {
	s := openWebSite(t)
	target, err := url.Parse(s.WebURL())
	s.must(nil, err)
	front := httptest.NewServer(http.StripPrefix("/spark", httputil.NewSingleHostReverseProxy(target)))
	t.Cleanup(front.Close)
	t.Cleanup(front.CloseClientConnections)
	root := front.URL + "/spark"
	paused := s.logIn(root+"/workers/", s.ana)
	click(paused, "#live button")
	paused.WaitText("#live", "Paused")
	session := sessionOf(paused)
	other := s.logIn(s.masters[1].WebURL()+"/apps/", s.ana)
	otherSession := sessionOf(other)

	p := s.browser.Open(root + "/apps/")
	click(p, `#nav a[href$="/me/"]`)
	p.WaitText("h1", "My work")
	p.Do(chromedp.Reload())
	p.WaitText("h1", "My work")
	browser.Get(p, chromedp.Evaluate[bool](`history.back(), true`))
	p.WaitText("#nav [aria-current]", "Applications")
	p.CheckProblems()
	click(p, ".account button")
	p.WaitText("h1", "Log in")
	paused.WaitText("main", "Your session has ended")
	index := s.fsm.State().Index()
	agree(t, s.masters, "the logout", func(state *fsm.State) bool { return state.Index() >= index })
	for _, m := range s.masters {
		if code := s.status(m.WebURL()+"/me/", session); code != http.StatusUnauthorized {
			t.Errorf("%s responds to the ended session with %d, want 401", m.cfg.ID, code)
		}
		if code := s.status(m.WebURL()+"/me/", otherSession); code != http.StatusOK {
			t.Errorf("%s responds to another session of the user with %d, want 200", m.cfg.ID, code)
		}
	}
	paused.Activate()
	paused.Do(chromedp.SendKeys(chromedp.CSS("#token"), s.ana+"\n"))
	paused.WaitText("#nav [aria-current]", "Workers")

	other.Activate()
	s.must(s.usersAdmin().RotateUser(t.Context(), &clusterpb.RotateUserRequest{Name: "ana"}))
	other.WaitText("main", "Your session has ended")
}

func TestFormTakesEffectOnceInABrowser(t *testing.T) {
	s := openWebSite(t)
	apiCaller{t, s.WebURL(), s.ana}.expect("POST /v1/schedules",
		`{"name": "nightly", "cron": "0 0 29 2 *", "allowOverlap": true, "driver": {"appResource": "local:/a.py"}}`,
		201, "created")
	p := s.logIn(s.WebURL()+"/find/?q=nightl", s.ana)
	// A browser may drop the first request of a double click, so the script sends it to its end.
	const sendTwice = `(form => {
		firesteelSession.request(form.action, {method: 'POST', body: new URLSearchParams(new FormData(form))})
			.then(() => form.querySelector('.go').click())
		return true
	})(document.querySelector('dialog[open] form, #confirm form'))`
	wantRuns := func(want int) {
		t.Helper()
		p.WaitText("#schedule-runs", "Duration")
		s.must(nil, s.quorum.ReadBarrier(t.Context()))
		sc, _ := s.fsm.State().Schedule(fsm.ScheduleKey{Owner: "ana", Name: "nightly"})
		if len(sc.Runs) != want {
			t.Fatalf("the schedule has %d runs, want %d", len(sc.Runs), want)
		}
	}
	p.WaitText("#live", "Live")
	click(p, "[data-dialog=schedule-run]")
	p.Follow(p.Script(sendTwice))
	wantRuns(1)
	p.Do(chromedp.Navigate(s.WebURL() + "/confirm/?ask=schedule-run&id=ana/nightly"))
	p.WaitText("h1", "Run now")
	p.Follow(p.Script(sendTwice))
	wantRuns(2)

	p.Do(chromedp.EmulateViewport(390, 700))
	const offScreen = `[...document.querySelectorAll('#schedule-runs td')].filter(
		cell => cell.getBoundingClientRect().right > innerWidth).length`
	for d := range s.fsm.State().Drivers() {
		apiCaller{t, s.WebURL(), s.ana}.expect("POST /v1/drivers/"+d.ID+"/kill", "", 200, "")
	}
	p.WaitText("#schedule-runs", "Rerun")
	if n := browser.Get(p, chromedp.Evaluate[int](offScreen)); n > 0 {
		t.Errorf("%d cells of the runs are off a phone's screen", n)
	}
}

func TestFindAndMyWorkInABrowser(t *testing.T) {
	s := openWebSite(t)
	apiCaller{t, s.WebURL(), s.ana}.expect("POST /v1/schedules",
		`{"name": "nightly", "cron": "0 0 29 2 *", "driver": {"appResource": "local:/a.py"}}`, 201, "created")
	s.managedToken("newcomer")
	p := s.logIn(s.WebURL()+"/me/", s.ana)
	p.WaitText("#own-schedules", "nightly")
	p.Do(chromedp.SendKeys(chromedp.CSS("#find"), "newcomer\n"))
	p.WaitText("h1", "No results")
	p = s.logIn(s.masters[1].WebURL()+"/", s.token("olga", fsm.RoleOperator))
	p.Do(chromedp.SendKeys(chromedp.CSS("#find"), "newcomer\n"))
	p.WaitText("h1", "Work of newcomer")
}

func TestDialogsFollowTheStateInABrowser(t *testing.T) {
	s := openWebSite(t)
	s.must(propose[none](t.Context(), s.Master, &fsm.ConfigureQueues{Config: fsm.QueueConfig{
		Queues: []fsm.QueueSpec{fsm.NewQueue("default"), fsm.NewQueue("adhoc")}, Preemption: fsm.DefaultPreemption()}}))
	id, err := submitDriverWith(t.Context(), s.conn(s.ana), "", cluster.Admission{Queue: "default"})
	s.must(nil, err)
	queues := clusterpb.NewQueuesClient(s.conn(s.ana))
	p := s.logIn(s.WebURL()+"/driver/?driverId="+id, s.ana)
	p.WaitText("#live", "Live")
	fields := func() string {
		return browser.Get(p, chromedp.Evaluate[string](
			`(f => f.queue.value + ' ' + f.priority.value)(document.querySelector('#move[open] form'))`))
	}
	s.must(queues.MoveApp(t.Context(), &clusterpb.MoveAppRequest{Id: id, Queue: "adhoc", Priority: new(int32(3))}))
	p.WaitText("#move option[selected]", "adhoc")
	click(p, "[data-dialog=move]")
	if got := fields(); got != "adhoc 3" {
		t.Errorf("after a move, the dialog has %q, want adhoc 3", got)
	}
	p.Do(chromedp.SendKeys(chromedp.CSS("#move select"), "d"), chromedp.Focus(chromedp.CSS("#move .go")))
	s.must(queues.MoveApp(t.Context(), &clusterpb.MoveAppRequest{Id: id, Priority: new(int32(5))}))
	p.WaitText(`#move:has([name=priority][value="5"])`, "Move")
	if got := fields(); got != "default 5" {
		t.Errorf("the open dialog has %q, want the user's choice and the new priority, default 5", got)
	}
	p.Do(chromedp.KeyEvent("\x1b"))

	click(p, "[data-dialog=kill-driver]")
	p.WaitText("dialog[open]", "It has not started")
	s.must(queues.HoldApp(t.Context(), &clusterpb.HoldAppRequest{Id: id}))
	p.WaitText("#resume", "Resume")
	p.WaitText("dialog[open]", "It has not started")
	s.must(clusterpb.NewAdminClient(s.conn(s.ana)).KillDriver(t.Context(), &clusterpb.KillDriverRequest{Id: id}))
	p.WaitText("#waits", "Killed by ana")
	if n := browser.Get(p, chromedp.Evaluate[int](`document.querySelectorAll('dialog').length`)); n != 0 {
		t.Errorf("a killed driver has %d dialogs", n)
	}
	p.CheckProblems()
}

func TestErrorsArePagesInABrowser(t *testing.T) {
	s := openWebSite(t)
	id, err := submitDriverWith(t.Context(), s.conn(s.ana), "", cluster.Admission{})
	s.must(nil, err)
	gone := httptest.NewServer(nil)
	gone.Close()
	s.addWorker("w1", gone.URL)
	p := s.logIn(s.WebURL()+"/", s.token("olga", fsm.RoleOperator))
	wantPage := func(text string) {
		t.Helper()
		p.WaitText("[role=alert]", text)
		const styled = `getComputedStyle(document.querySelector('main a.btn')).borderTopStyle`
		p.WaitText("html.js", text) // the style has been loaded too
		if border := browser.Get(p, chromedp.Evaluate[string](styled)); border != "solid" {
			t.Errorf("the page with %q has no style", text)
		}
	}
	for path, text := range map[string]string{"/proxy/w1/a/b/c/": "failed", "/app/kill/": "Method Not Allowed"} {
		p.Do(chromedp.Navigate(s.WebURL() + path))
		wantPage(text)
		click(p, "main a.btn")
		p.WaitText("#nav [aria-current]", "Overview")
	}

	confirm := s.WebURL() + "/confirm/?ask=kill-driver&id=" + id
	p.Do(chromedp.Navigate(confirm))
	p.WaitText("#live", "Live")
	click(p, "#live button") // a live page would withdraw the question
	for _, m := range s.masters[1:] {
		s.must(nil, m.Close())
	}
	click(p, "button.danger")
	wantPage("without a leader")
	if back := browser.Get(p, chromedp.Evaluate[string](`document.querySelector('main a').href`)); back != confirm {
		t.Errorf("the way back is %s, want %s", back, confirm)
	}
	if links := p.Text("main .bar"); !strings.Contains(links, "Overview") {
		t.Errorf("the links are %q, without the overview", links)
	}
}
