package ui

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"github.com/firesteel/firesteel/internal/config"
)

// crawl loads a page and all that its links, files and forms lead to on the same port, and returns
// the documents by their paths.
func crawl(t *testing.T, s http.Handler, start string) map[string]*html.Node {
	t.Helper()
	seen := map[string]*html.Node{}
	todo := []string{start}
	for len(todo) > 0 {
		path := todo[0]
		todo = todo[1:]
		if _, ok := seen[path]; ok {
			continue
		}
		w := get(t, s, path)
		if w.Code == http.StatusFound {
			seen[path] = nil
			continue
		}
		if w.Code != http.StatusOK {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
		if !strings.HasPrefix(w.Header().Get("Content-Type"), "text/html") {
			seen[path] = nil
			continue
		}
		doc, err := html.Parse(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		seen[path] = doc
		base, _ := url.Parse("http://m2.example" + path)
		for n := range doc.Descendants() {
			for _, a := range n.Attr {
				if a.Key != "href" && a.Key != "src" || n.Data == "form" {
					continue
				}
				if a.Val == "" {
					t.Errorf("%s: <%s> has an empty %s", path, n.Data, a.Key)
				}
				u, err := base.Parse(a.Val)
				if err != nil || strings.Contains(a.Val, "ZgotmplZ") {
					t.Errorf("%s: link %q: %v", path, a.Val, err)
				} else if u.Host == base.Host {
					u.Fragment = ""
					if q := u.Query(); q.Get("sort") == "" { // an order of the same rows
						todo = append(todo, u.RequestURI())
					}
				}
			}
		}
	}
	return seen
}

// All links lead to a page, no page has what the policy forbids, and hostile names are text.
func TestPagesAreWhole(t *testing.T) {
	t.Parallel()
	docs, people := crawl(t, newServer(busy(t), config.Master{}), "/"), team(t)
	for user, paths := range people.pages() {
		for _, path := range paths {
			doc, err := html.Parse(get(t, people.seenBy(user), path).Body)
			if err != nil {
				t.Fatal(err)
			}
			docs[path+" of "+user] = doc
		}
	}
	for path, doc := range docs {
		if doc == nil {
			continue
		}
		ids := map[string]bool{}
		headings := 0
		for n := range doc.Descendants() {
			if n.Type != html.ElementNode {
				continue
			}
			if n.Data == "h1" {
				headings++
			}
			for _, a := range n.Attr {
				switch {
				case a.Key == "id" && ids[a.Val]:
					t.Errorf("%s: two elements have the id %s", path, a.Val)
				case a.Key == "id":
					ids[a.Val] = true
				case a.Key == "style" || strings.HasPrefix(a.Key, "on"):
					t.Errorf("%s: <%s %s=%q>", path, n.Data, a.Key, a.Val)
				}
			}
			if n.Data == "script" && n.FirstChild != nil || n.Data == "img" || n.Data == "style" {
				t.Errorf("%s has <%s>", path, n.Data)
			}
		}
		if headings != 1 {
			t.Errorf("%s has %d <h1>", path, headings)
		}
	}
	if len(docs) < 15 {
		t.Errorf("only %d pages", len(docs))
	}
}

// An element that is kept up to date replaces the one with its id, so it must have that id itself.
func TestPartsHaveTheirIDs(t *testing.T) {
	t.Parallel()
	for _, f := range []*fakeMaster{busy(t), newMaster(t), lost(t), shared(t)} {
		s := newServer(f, config.Master{})
		for path := range crawl(t, s, "/") {
			live, _, _ := strings.Cut("/live"+path, "#")
			r := s.rendering(httptest.NewRequest(http.MethodGet, live, nil), false)
			if len(r.elements) == 0 {
				t.Errorf("%s has no elements", path)
			}
			for _, e := range r.elements {
				tag, _, _ := strings.Cut(string(e.html), ">")
				if e.id != "" && !strings.Contains(tag+" ", ` id="`+e.id+`"`) {
					t.Errorf("%s: the element %s begins with %s", path, e.id, tag)
				}
			}
		}
	}
}

// A stream must not take a page back to an earlier state of the same second.
func TestStreamBeginsWithThePresentState(t *testing.T) {
	t.Parallel()
	s := newServer(busy(t), config.Master{})
	earlier := s.rendering(newRequest("/live/"), false)
	earlier.elements = []element{{"quorum", "outdated"}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // the stream ends after its first event
	w := httptest.NewRecorder()
	s.live(w, newRequest("/live/").WithContext(ctx))
	if got := w.Body.String(); !strings.Contains(got, "Leader ") || strings.Contains(got, "outdated") {
		t.Errorf("the stream begins with %.300s", got)
	}
}

func TestUnknownPathsShowTheOverview(t *testing.T) {
	t.Parallel()
	s := newServer(busy(t), config.Master{UITitle: "etl-prod"})
	for _, path := range []string{"/", "/nope", "/a/b"} {
		w := get(t, s, path)
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "<title>etl-prod</title>") {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	w := httptest.NewRecorder()
	s.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/nope", nil))
	if w.Code != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", w.Code)
	}
}
