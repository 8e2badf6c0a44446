package proxy

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/test/harness/browser"
)

// hostile is a page of a user's program. It tries to do what only the master's own pages may do, and
// says how each attempt ended. OTHER is the id of another application.
const hostile = `<!DOCTYPE html><html><head><title>user</title></head><body><ul id="out"></ul>
<form id="kill" method="post" action="../../../../app/kill/" target="into"><input name="id" value="x"></form>
<iframe name="into"></iframe><iframe id="framed" src="../../../../own"></iframe>
<script>
const root = location.pathname.replace(/\/t\/.*/, '/')
const say = (name, text) => { const li = document.createElement('li'); li.textContent = name + ': ' + text; out.append(li) }
const attempt = async (name, what) => { try { say(name, 'DONE ' + await what()) } catch (e) { say(name, 'refused') } }
const read = async (url, options) => { const r = await fetch(url, options); return r.status + ' ' + await r.text() }
;(async () => {
  localStorage.setItem('a', 1)
  say('storage', localStorage.getItem('a') + document.cookie)
  say('its own data', await read('data'))
  await attempt('read the master', () => read(root + 'own'))
  await attempt('read with cookies', () => read('data', { credentials: 'include' }))
  await attempt('read another application', () => read(root + 'proxy/OTHER/data'))
  await attempt('post', () => read(root + 'app/kill/', { method: 'POST' }))
  await fetch(root + 'app/kill/', { method: 'POST', mode: 'no-cors', body: new URLSearchParams({ id: 'x' }) }).catch(() => {})
  navigator.sendBeacon(root + 'app/kill/', 'id=x')
  await attempt('look into a frame', () => document.getElementById('framed').contentDocument.body.textContent)
  const tab = open(root + 'own')
  await new Promise(done => setTimeout(done, 500))
  await attempt('look into a tab', () => tab.document.body.textContent)
  await attempt('serviceworker', () => navigator.serviceWorker.register('data'))
  const into = document.querySelector('[name=into]')
  into.onload = () => say('all', 'tried')
  kill.submit()
})()
</script></body></html>`

// Pages that come through a master have its address, and yet cannot press its buttons.
func TestPageOfAProgramInABrowser(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	var mu sync.Mutex
	cookies := ""
	killed := make(chan struct{}, 100)
	f := newFixture(t, nil)
	program := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		cookies += r.Header.Get("Cookie")
		mu.Unlock()
		w.Header().Set("Set-Cookie", "stolen=1; Path=/")
		if r.URL.Path == "/data" {
			w.Header().Set("Content-Type", "text/javascript")
			_, _ = io.WriteString(w, "data")
			return
		}
		w.Header().Set("Content-Type", "text/html")
		other := f.apps()[1]
		_, _ = io.WriteString(w, strings.ReplaceAll(hostile, "OTHER", other))
	}))
	t.Cleanup(program.Close)
	id := f.app("127.0.0.1", program.URL)
	f.app("127.0.0.1", program.URL)

	master := http.NewServeMux()
	master.Handle("/proxy/", f.proxy)
	master.Handle("/t/", f.proxy)
	master.Handle("/static/", layout.Static())
	master.HandleFunc("POST /app/kill/", func(w http.ResponseWriter, _ *http.Request) {
		killed <- struct{}{}
		_, _ = io.WriteString(w, "killed")
	})
	master.HandleFunc("/own", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Set-Cookie", "session=1")
		layout.Write(w, http.StatusOK, layout.Frame{Root: layout.Root(r), Title: "own",
			Main: `<form method="post" action="app/kill/"><button id="press">Kill</button></form>`})
	})
	server := httptest.NewUnstartedServer(httpserver.Protect(httpserver.Config{Handler: master}))
	ln, err := net.Listen("tcp", ":0")
	if err != nil {
		t.Fatal(err)
	}
	server.Listener.Close()
	server.Listener = ln
	server.Start()
	t.Cleanup(server.Close)
	_, port, _ := net.SplitHostPort(ln.Addr().String())

	b := browser.Start(t)
	for _, host := range hosts(t) {
		url := "http://" + net.JoinHostPort(host, port)
		own := b.Open(url + "/own")
		p := b.Open(url + "/proxy/" + id + "/")
		p.WaitText("#out", "all: tried")
		said := p.Text("#out")
		for _, want := range []string{"storage: 1\n", "its own data: 200 data"} {
			if !strings.Contains(said, want) {
				t.Errorf("%s: %q is missing in\n%s", host, want, said)
			}
		}
		if strings.Contains(said, "DONE") {
			t.Errorf("%s: the page could do what it must not:\n%s", host, said)
		}
		mu.Lock()
		if len(killed) != 0 || cookies != "" {
			t.Fatalf(
				"%s: the page pressed the button %d times, the program got the cookies %q",
				host,
				len(killed),
				cookies,
			)
		}
		mu.Unlock()
		own.Do(chromedp.Click(chromedp.CSS("#press"))) // the same button on our own page
		<-killed
	}
}

// hosts returns addresses of this machine. Browsers say from which page a request comes (by
// Sec-Fetch-Site) only to loopback addresses and over TLS.
func hosts(t *testing.T) []string {
	all, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range all {
		if n, ok := a.(*net.IPNet); ok && !n.IP.IsLoopback() && n.IP.IsGlobalUnicast() {
			return []string{"127.0.0.1", n.IP.String()}
		}
	}
	return []string{"127.0.0.1"}
}
