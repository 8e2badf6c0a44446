package layout

import (
	"html/template"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func TestFormats(t *testing.T) {
	t.Parallel()
	const now = int64(1797504127000) // 2026-12-17 10:42:07 UTC
	for _, c := range []struct{ got, want string }{
		{Count(0), "0"}, {Count(999), "999"}, {Count(1000), "1,000"}, {Count(-1234567), "-1,234,567"},
		{Count(-100), "-100"}, {Plural(1, "worker"), "1 worker"}, {Plural(0, "worker"), "0 workers"},
		{Size(0), "0 B"}, {Size(999), "999 B"}, {Size(1000), "1 KiB"}, {Size(1536), "1.5 KiB"},
		{Size(50541363), "48.2 MiB"}, {Memory(14336), "14 GiB"}, {Memory(512), "512 MiB"},
		{Memory(173331251), "165 TiB"}, {Size(1 << 62), "4 EiB"}, {Bar(0, 8), "a0"}, {Bar(1, 1000), "a1"},
		{Bar(999, 1000), "a99"}, {Bar(8, 8, 3.2), "a100 u40"}, {Bar(4, 8, 0), "a50 u0"},
		{Bar(4, 8, -1), "a50"}, {Bar(4, 0), "a0"}, {Bar(9, 8), "a100"}, {Lasted(58), "58 ms"},
		{Lasted(1400), "1.4 s"}, {Lasted(2000), "2 s"}, {Lasted(72000), "1 min 12 s"},
		{Lasted(3*hour + 2*minute), "3 h 2 min"}, {Lasted(3 * hour), "3 h"},
		{Lasted(27*hour + minute), "1 d 3 h"}, {Lasted(-5), "0 ms"}, {Since(now-4*second, now), "4 s"},
		{Since(now-236*second, now), "3 min"}, {Since(now-252*minute, now), "4 h 12 min"},
		{Since(now+second, now), "0 s"}, {Clock(now-second, now), "10:42:06"},
		{Clock(now-day, now), "16 Dec 10:42"}, {Clock(now-365*day, now), "17 Dec 2025"},
		{Sign("RUNNING"), "run"}, {Sign("no state"), "doubt"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestLogLinesAreColouredAndHarmless(t *testing.T) {
	t.Parallel()
	got := string(LogLines("26/12/17 INFO <script>\n26/12/17 WARN x\n26/12/17 ERROR y\n" +
		"java.io.IOException: z\n\tat a.b(c:1)\nfine\xff"))
	want := "26/12/17 INFO &lt;script&gt;\n<b class=\"wn\">26/12/17 WARN x</b>\n<b class=\"e\">26/12/17 ERROR y</b>\n" +
		"<b class=\"e\">java.io.IOException: z</b>\n<b class=\"e\">\tat a.b(c:1)</b>\nfine\uFFFD"
	if got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// A page finds its files from any depth, and they say that they never change.
func TestFilesOfAPage(t *testing.T) {
	t.Parallel()
	for path, root := range map[string]string{
		"/": "./", "/nope": "./", "/app/": "../", "/a/b/c": "../../", "/a%2Fb": "./",
	} {
		r := httptest.NewRequest(http.MethodGet, path, nil)
		if got := Root(r); got != root {
			t.Errorf("the root of %s is %q, want %q", path, got, root)
		}
		w := httptest.NewRecorder()
		Write(w, http.StatusOK, Frame{Root: Root(r), Title: "</title><script>", Main: template.HTML("<p>x</p>")})
		page := w.Body.String()
		if strings.Contains(page, "</title><script>") || !strings.Contains(page, "<p>x</p>") {
			t.Errorf("%s: %s", path, page)
		}
		links := regexp.MustCompile(`(?:src|href)="([^"]*static/[^"]*)"`).FindAllStringSubmatch(page, -1)
		if len(links) != 5 {
			t.Fatalf("%d files in %s", len(links), page)
		}
		for _, l := range links {
			file, ok := strings.CutPrefix(l[1], root)
			if !ok {
				t.Errorf("%s links to %s", path, l[1])
			}
			w := httptest.NewRecorder()
			Static().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/"+file, nil))
			if w.Code != http.StatusOK || !strings.Contains(w.Header().Get("Cache-Control"), "immutable") {
				t.Errorf("%s: %d %v", file, w.Code, w.Header())
			}
		}
	}
}

func TestStaticOfAnotherRelease(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]struct {
		code  int
		cache string
	}{
		"/static/style.css": {200, "no-cache"}, "/static/style.0123456789.css": {200, "no-cache"},
		"/static/": {404, ""}, "/static/nope.css": {404, ""}, "/static/../layout.go": {404, ""},
	} {
		r := httptest.NewRequest(http.MethodGet, "/static/", nil)
		r.URL.Path = path
		w := httptest.NewRecorder()
		Static().ServeHTTP(w, r)
		if w.Code != want.code || w.Header().Get("Cache-Control") != want.cache {
			t.Errorf("%s: %d %q, want %v", path, w.Code, w.Header().Get("Cache-Control"), want)
		}
	}
}
