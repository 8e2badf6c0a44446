package ui

import (
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/browser"
)

// TestPagesInABrowser checks that every page is in order for everybody: the browser reports nothing,
// axe finds nothing in light and dark colours, and the page fits on a phone.
func TestPagesInABrowser(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	b, axe := browser.Start(t), browser.LoadAxe(t)
	serve := func(f *fakeMaster) http.Handler { return newServer(f, config.Master{UITitle: "etl-prod"}) }
	people := team(t)
	pagesOf := func(user string) []string { return slices.Collect(maps.Values(people.pages()[user])) }
	for _, c := range []struct {
		name    string
		handler http.Handler
		paths   []string
	}{
		{"ana", people.seenBy("ana"), pagesOf("ana")},
		{"olga", people.seenBy("olga"), pagesOf("olga")},
		{"anyone", people.seenBy("anyone"), pagesOf("anyone")},
		{"busy", serve(busy(t)), []string{
			"/", "/apps/", "/app/?appId=app-20261217063002-0000", "/app/?appId=app-20261217063002-0003",
			"/app/?appId=app-20261217063002-0005", "/drivers/", "/driver/?driverId=driver-20261217062957-0000",
			"/workers/", "/worker/?id=worker-20261214081502-w0007-7079", "/masters/", "/events/", "/audit/",
			"/environment/", "/find/?q=" + "%3Cscript", "/app/?appId=%3Cscript%3E",
			"/confirm/?ask=kill-app&id=app-20261217063002-0003",
		}},
		{"new", serve(newMaster(t)), []string{"/"}},
		{"lost", serve(lost(t)), []string{"/", "/masters/"}},
	} {
		s := httptest.NewServer(c.handler)
		t.Cleanup(s.Close)
		p := b.Open("about:blank")
		for _, path := range c.paths {
			p.Do(chromedp.Navigate(s.URL + path))
			for _, problem := range p.TakeProblems() {
				t.Errorf("%s %s: the browser reports: %s", c.name, path, problem)
			}
			for _, width := range []int64{390, 1280} {
				if wide := p.Sideways(width); len(wide) > 0 {
					t.Errorf("%s %s: wider than a window of %d: %s", c.name, path, width, strings.Join(wide, "\n"))
				}
			}
			for _, finding := range axe.Findings(p) {
				t.Errorf("%s %s: axe: %s", c.name, path, finding)
			}
		}
		p.Close()
	}
}

// moves records the requests of the form that moves work.
type moves struct {
	web.QueueOperator
	requests chan *clusterpb.MoveAppRequest
}

func (m moves) MoveApp(_ context.Context, r *clusterpb.MoveAppRequest) (*clusterpb.AppQueueReply, error) {
	m.requests <- r
	return &clusterpb.AppQueueReply{}, nil
}

// Enter in the dialog sends its inputs, although the dialog's first button is Cancel.
func TestMoveDialog(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	c, m := team(t), moves{requests: make(chan *clusterpb.MoveAppRequest, 1)}
	cfg := newServer(c.fakeMaster, config.Master{}).cfg
	cfg.Actions.Queues = m
	cfg.Other = web.Handler(c, cfg.Actions)
	s := httptest.NewServer(as(New(cfg), "ana", fsm.RoleSubmitter))
	t.Cleanup(s.Close)
	p := browser.Start(t).Open(s.URL + "/app/?appId=" + c.shell)
	p.Do(chromedp.Click(chromedp.CSS("[data-dialog=move]")), chromedp.SendKeys(chromedp.CSS("#move select"), "e"),
		chromedp.SendKeys(chromedp.CSS("#move [name=priority]"), "7\r"))
	select {
	case r := <-m.requests:
		if r.GetId() != c.shell || r.GetQueue() != "etl" || r.GetPriority() == 0 {
			t.Errorf("the dialog sent %v", r)
		}
	case <-time.After(time.Minute):
		t.Errorf("the dialog sent nothing; the browser reported %q", p.Problems())
	}
}
