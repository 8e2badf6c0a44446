package login

import (
	"flag"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/harness/browser"
)

var shots = flag.String("shots", "", "write pictures of the page to this folder")

// The login page is in order for everybody, and a person gets through it.
func TestLoginInABrowser(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	b, axe := browser.Start(t), browser.LoadAxe(t)
	s := newSite(t, config.OIDC{Issuer: "https://id.example", ClientID: "web"})
	p := b.Open(s.URL + "/login/?next=workers/")
	for _, width := range []int64{390, 1280} {
		if wide := p.Sideways(width); len(wide) > 0 {
			t.Errorf("wider than a window of %d: %q", width, wide)
		}
		if *shots != "" {
			p.Do(chromedp.EmulateViewport(width, 700))
			p.Screenshot(filepath.Join(*shots, fmt.Sprintf("login-%d.png", width)))
		}
	}
	for _, finding := range axe.Findings(p) {
		t.Errorf("axe: %s", finding)
	}
	p.Do(chromedp.SendKeys(chromedp.CSS("#token"), s.token), chromedp.Click(chromedp.CSS("button.go")))
	p.WaitText("body", "ana (viewer) sees /workers/")
	p.CheckProblems()
}
