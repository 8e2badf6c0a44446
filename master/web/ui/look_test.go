package ui

import (
	"context"
	"flag"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/harness/browser"
)

var (
	look  = flag.String("look", "", "serve the invented cluster of the tests at this address")
	shots = flag.String("shots", "", "write pictures of the pages to this folder")
	at    = flag.String("at", "", "take the pictures of the master with this URL, instead of invented clusters")
	only  = flag.String("only", "", "write those whose names, such as busy-app-dark., match this")
)

// TestLook shows the pages to a person: go test ./master/web/ui -run TestLook -timeout 0 -look :8123
func TestLook(t *testing.T) {
	if *look == "" {
		t.Skip("-look is not given")
	}
	t.Error(http.ListenAndServe(*look, newServer(busy(t), config.Master{UITitle: "etl-prod"})))
}

// TestShots writes pictures: go test ./master/web/ui -run TestShots -shots /tmp/shots -only 'busy-(app|driver)-dark'
func TestShots(t *testing.T) {
	if *shots == "" {
		t.Skip("-shots is not given")
	}
	wanted := regexp.MustCompile(*only)
	if *at != "" {
		shootCluster(t, browser.Start(t), strings.TrimRight(*at, "/")+"/", wanted)
		return
	}
	clusters := map[string]*fakeMaster{"busy": busy(t), "new": newMaster(t), "large": large(t, 1000, 1000),
		"lost": lost(t), "shared": shared(t)}
	// The top of busy-overview.png is the README's picture.
	clusters["busy"].do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	clusters["busy"].do(&fsm.PutSchedules{Owner: "ana", At: now, Schedules: []fsm.NewSchedule{{Name: "nightly",
		Spec: &fsm.ScheduleSpec{Cron: "@daily", TimeZone: "UTC", AppResource: "/etl.py"}}}}, nil)
	b := browser.Start(t)
	c := team(t)
	for user, paths := range c.pages() {
		s := httptest.NewServer(c.seenBy(user))
		defer s.Close()
		for page, path := range paths {
			shootPage(t, b, s.URL+path, user+"-"+page, wanted)
		}
	}
	for cluster, f := range clusters {
		s := httptest.NewServer(newServer(f, config.Master{UITitle: "etl-prod"}))
		defer s.Close()
		paths := map[string]string{"overview": "/", "masters": "/masters/", "workers": "/workers/", "apps": "/apps/"}
		if cluster == "shared" {
			paths = map[string]string{"queues": "/queues/", "queue": "/queue/?name=ml"}
		}
		if cluster == "busy" {
			maps.Copy(paths, map[string]string{
				"app": "/app/?appId=app-20261217063002-0000", "gpu-wait": "/app/?appId=app-20261217063002-0002",
				"failing": "/app/?appId=app-20261217063002-0006", "missing": "/app/?appId=app-20251217063002-0000",
				"worker":  "/worker/?id=worker-20261214081502-w0007-7079",
				"suspect": "/worker/?id=worker-20261214081502-w0004-7079",
				"dead":    "/worker/?id=worker-20261214081502-w0006-7079",
				"driver":  "/driver/?driverId=driver-20261217062957-0000", "drivers": "/drivers/",
				"confirm":     "/confirm/?ask=kill-app&id=app-20261217063002-0000",
				"environment": "/environment/", "find": "/find/?q=w0", "events": "/events/", "audit": "/audit/",
			})
		}
		for page, path := range paths {
			shootPage(t, b, s.URL+path, cluster+"-"+page, wanted)
		}
	}
}

// shootCluster writes pictures of the pages of a running master, also of the first object of each kind.
func shootCluster(t *testing.T, b *browser.Browser, url string, wanted *regexp.Regexp) {
	t.Helper()
	for name, path := range map[string]string{"overview": "", "masters": "masters/", "workers": "workers/",
		"apps": "apps/", "events": "events/", "audit": "audit/"} {
		shootPage(t, b, url+path, "real-"+name, wanted)
	}
	for name, list := range map[string]string{"app": "apps/", "driver": "drivers/", "worker": "workers/"} {
		p := b.Open(url + list)
		link := browser.Get(p, chromedp.Evaluate[string]("document.querySelector('#list td a')?.href ?? ''"))
		p.Close()
		if link != "" {
			shootPage(t, b, link, "real-"+name, wanted)
		}
	}
}

// shootPage writes pictures of a page on a desk and on a phone, light and dark.
func shootPage(t *testing.T, b *browser.Browser, url, name string, wanted *regexp.Regexp) {
	t.Helper()
	for _, look := range []struct {
		name   string
		width  int64
		scheme string
	}{{"", 1280, "light"}, {"-dark", 1280, "dark"}, {"-phone", 390, "light"}, {"-phone-dark", 390, "dark"}} {
		if !wanted.MatchString(name + look.name + ".") {
			continue
		}
		p := b.Open("about:blank")
		p.Do(chromedp.EmulateViewport(look.width, 900),
			chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
				_, err := cdp.Call(ctx, t, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
					Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: look.scheme}}})
				return err
			}), chromedp.Navigate(url))
		p.Screenshot(filepath.Join(*shots, name+look.name+".png"))
		if wide := browser.Get(p, chromedp.Evaluate[int]("document.documentElement.scrollWidth")); wide > int(
			look.width,
		) {
			t.Errorf("%s%s is %d pixels wide", name, look.name, wide)
		}
		p.CheckProblems()
		p.Close() // its stream is one of the six connections that a browser has to an address
	}
}
