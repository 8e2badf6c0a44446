package ui

import (
	"encoding/json"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
)

const (
	// liveEvery is how often a page that is looked at is rendered, liveFor after what time a browser
	// has to ask again, beatEvery how often a stream says that this master is there. ui.js gives up
	// a stream that is silent for 7 s.
	liveEvery = time.Second
	liveFor   = 10 * time.Minute
	beatEvery = 3
	// writeTime bounds one write to a browser.
	writeTime = 10 * time.Second
	// A stream pauses for slowFactor times as long as a rendering has exceeded slowAfter, so that
	// an open page cannot occupy a core. Forecasts can take seconds in a large cluster.
	slowAfter  = 200 * time.Millisecond
	slowFactor = 5
)

// headPath is the stream of pages of other packages, of which only the head changes. They are one
// level below the root, as it is.
const headPath = "/head/"

// element is a part of a page as HTML.
type element struct {
	id   string // empty: it stays as it is
	html template.HTML
}

func renderParts(parts []part) ([]element, error) {
	out := make([]element, len(parts))
	for i, p := range parts {
		html, err := layout.Render(templates(), p.Template, p.Data)
		if err != nil {
			return nil, err
		}
		out[i] = element{p.ID, html}
	}
	return out, nil
}

// live sends the parts of the page whose path and parameters follow /live: first all, then those
// that have changed.
func (s *Server) live(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Time{}) // that of a request would end the stream; without one it goes on
	layout.SetHeaders(w.Header())
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // nginx
	send := func(event string, data []byte) bool {
		_ = control.SetWriteDeadline(time.Now().Add(writeTime)) // a broken connection fails the write
		_, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", event, data)
		return err == nil && control.Flush() == nil
	}
	tick := time.NewTicker(liveEvery)
	defer tick.Stop()
	end := time.After(liveFor)
	sent := map[string]template.HTML{}
	leader := ""
	var now *rendering
	var pausedUntil time.Time
	for n := 0; ; n++ {
		if began := time.Now(); !began.Before(pausedUntil) {
			now = s.rendering(r, n == 0)
			pausedUntil = time.Now().Add(slowFactor * (time.Since(began) - slowAfter))
		}
		if now.gone && n > 0 {
			send("gone", nil)
			return
		}
		changed := map[string]template.HTML{}
		for _, e := range now.elements {
			if e.id != "" && sent[e.id] != e.html {
				sent[e.id], changed[e.id] = e.html, e.html
			}
		}
		ok := true
		switch {
		case len(changed) > 0:
			data, _ := json.Marshal(changed) // strings always have a JSON form
			ok = send("patch", data)
		case n%beatEvery == 0:
			ok = send("beat", nil)
		}
		if n > 0 && leader != now.leader && ok {
			ok = send("say", []byte(leaderText(now.leader)))
		}
		leader = now.leader
		if !ok {
			return
		}
		select {
		case <-tick.C:
		case <-end:
			return
		case <-r.Context().Done():
			return
		}
	}
}

func leaderText(id string) string {
	if id == "" {
		return "No leader"
	}
	return "Leader " + id
}

// rendering is a page at one second, for all who look at it.
type rendering struct {
	once     sync.Once
	elements []element
	leader   string
	gone     bool // what the page shows is not there any more
}

// renderings keeps the pages of the present second.
type renderings struct {
	mu     sync.Mutex
	second int64
	pages  map[string]*rendering
}

func (c *renderings) at(second int64, key string) *rendering {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.second != second || c.pages == nil {
		c.second, c.pages = second, map[string]*rendering{}
	}
	out := c.pages[key]
	if out == nil {
		out = &rendering{}
		c.pages[key] = out
	}
	return out
}

// rendering returns the page that a stream keeps up to date. A stream begins with a fresh one: the shared
// one can be older than the page that the browser has just loaded.
func (s *Server) rendering(r *http.Request, fresh bool) *rendering {
	path := strings.TrimPrefix(r.URL.Path, "/live")
	key := fmt.Sprint(s.atOwnAddress(r), s.cfg.Actions.MayOperate(r), path, "?", r.URL.RawQuery)
	if c := access.CallerOf(r.Context()); c != nil { // a page depends on what its reader may do and read
		key = fmt.Sprintf("%q %q %t %s", c, c.Groups, access.ReadsAll(r.Context()), key)
	}
	out := &rendering{}
	if !fresh {
		out = s.cache.at(s.cfg.Now().Unix(), key)
	}
	out.once.Do(func() {
		asked := r.Clone(r.Context())
		asked.URL.Path, asked.URL.RawPath = path, ""
		v := s.view(r, layout.Root(asked), r.URL.Query())
		v.streaming = true
		p := page{Nav: v.query.Get("nav")}
		if path != headPath {
			p = s.pageAt(path)(v)
		}
		out.leader, out.gone = v.Cluster.Leader, p.NotFound
		elements, err := renderParts(p.Parts)
		if err != nil {
			return // the page itself says so when it is loaded again
		}
		f := s.frame(v, p)
		out.elements = append(elements, element{"quorum", f.Head})
		if nav, err := layout.Nav(f); err == nil {
			out.elements = append(out.elements, element{"nav", nav})
		}
	})
	return out
}
