package browser

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

func serve(t *testing.T, policy, page string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Content-Security-Policy", policy)
		_, _ = io.WriteString(w, `<!doctype html><link rel="icon" href="data:,">`+page)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestPage(t *testing.T) {
	t.Parallel()
	b := Start(t)
	p := b.Open(serve(t, "", `<title>T</title><p id="out">ready</p>
		<button onclick="setTimeout(() => out.textContent = 'clicked', 10)">B</button>`))
	if title, text := Get(p, chromedp.Title()), p.Text("#out"); title != "T" || text != "ready" {
		t.Errorf("the title is %q, the text %q", title, text)
	}
	p.Do(chromedp.Click(chromedp.CSS("button")))
	p.WaitText("#out", "clicked")
	p.CheckProblems()

	bad := b.Open(serve(t, "script-src 'nonce-x'", `<img src="/missing.png"><script>document.title = "inline"</script>
		<script nonce="x">console.error("said", 1); nothing.at.all</script>`)).Problems()
	for _, want := range []string{"Content Security Policy", "404", `console.error: "said" 1`,
		"nothing is not defined"} {
		if !slices.ContainsFunc(bad, func(s string) bool { return strings.Contains(s, want) }) {
			t.Errorf("no problem has %q: %q", want, bad)
		}
	}
}
