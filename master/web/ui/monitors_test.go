package ui

import (
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// Monitors want exactly one link with Spark's text, whose address they can use as it stands.
func TestApplicationDetailUILink(t *testing.T) {
	t.Parallel()
	f := busy(t)
	link := regexp.MustCompile(`<a href="([^"]*)">Application Detail UI</a>`)
	var running *fsm.App
	for a := range f.State().Apps() {
		if strings.HasPrefix(a.UIURL, "http") {
			running = a
		}
	}
	for want, ui := range map[string]config.UI{
		running.UIURL: {},
		"https://example.com/spark/proxy/" + running.ID + "/": {ReverseProxy: true,
			ReverseProxyURL: "https://example.com/spark"},
	} {
		s := newServer(f, config.Master{UI: ui})
		s.proxies = true
		found := link.FindAllStringSubmatch(get(t, s, "/app/?appId="+running.ID).Body.String(), -1)
		if len(found) != 1 || found[0][1] != want {
			t.Errorf("links %q, want %s", found, want)
		}
	}
}

func TestFindByUser(t *testing.T) {
	t.Parallel()
	s := newServer(busy(t), config.Master{})
	if to := get(t, s, "/find/?q=mallory").Header().Get("Location"); !strings.Contains(to, "app/?appId=") {
		t.Errorf("the search for the user of one application leads to %q", to)
	}
}

func TestTimelineHasAScale(t *testing.T) {
	t.Parallel()
	f := busy(t)
	f.measure()
	page := get(t, newServer(f, config.Master{}), "/").Body.String()
	if labels := regexp.MustCompile(`class="scale"[^>]*>[\d,]+ cores<`).FindAllString(page, -1); len(labels) != 2 {
		t.Errorf("labels %q", labels)
	}
}
