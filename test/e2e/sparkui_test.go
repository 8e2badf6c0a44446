//go:build realspark

package e2e

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/test/harness/browser"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// sparkPage is a page of a driver: what is clicked, and which elements its scripts then make.
type sparkPage struct{ path, click, filled string }

// The first ones fetch data and templates by script, by addresses that they make themselves.
var sparkPages = []sparkPage{
	{"stages/stage/?id=0&attempt=0", "", "#active-tasks-table tbody tr"},
	{"executors/", "", "#active-executors-table tbody tr"},
	{"jobs/job/?id=0", "#job-dag-viz", "#dag-viz-graph svg rect"},
	{"jobs/", ".expand-application-timeline", "#application-timeline .vis-item"},
	{"jobs/job/?id=0", ".expand-job-timeline", "#job-timeline .vis-item"},
	{"stages/", "", "td"},
	{"storage/", "", "td"},
	{"environment/", "", "td"},
	{"executors/threadDump/?executorId=driver", "", "td"},
	{"SQL/", "", "td"},
	{"SQL/execution/?id=0", "", "#plan-viz-graph svg .node"},
}

// TestSparkUIThroughMaster opens the pages of real drivers through a follower: their scripts draw
// what they draw at the driver's own address, and the browser reports nothing.
func TestSparkUIThroughMaster(t *testing.T) {
	f := begin(t)
	leader, follower := f.leader(), f.Masters[0]
	if follower == leader.Master {
		follower = f.Masters[1]
	}
	b, prefixed := browser.Start(t), belowPrefix(f, follower.Web())
	for i, way := range []struct {
		name string
		conf map[string]string // of the driver
		root string            // of the master's pages
	}{
		{"Plain", nil, follower.Web()},
		{"ReverseProxyUrl", map[string]string{"spark.ui.reverseProxy": "true", "spark.ui.reverseProxyUrl": prefixed},
			prefixed},
		{"ReverseProxy", map[string]string{"spark.ui.reverseProxy": "true"}, prefixed},
	} {
		for _, release := range oneRelease(i) {
			t.Run(way.name+"-"+release.Version, func(t *testing.T) {
				conf := map[string]string{"spark.ui.enabled": "true", "spark.ui.port": "0", "spark.cores.max": "1"}
				maps.Copy(conf, way.conf)
				pages := sparkPages
				if way.conf != nil && !exhaustive {
					pages = pages[:3]
				}
				openSparkPages(newFixture(t, f.Cluster), b.In(t), way.root, release, conf, pages)
			})
		}
	}
}

func openSparkPages(f *fixture, b *browser.Browser, master string, release spark.Release, conf map[string]string,
	pages []sparkPage) {
	f.Helper()
	j := f.launch(release, spark.JobConfig{Program: "shown", Conf: conf})
	f.await(j, regexp.MustCompile(`^SHOWN http`))
	app, err := j.AppID(f.ctx)
	f.must(err)
	p := b.Open(master + "/app/?appId=" + app)
	p.Do(chromedp.Click(chromedp.CSS(`#thing a[href*="/proxy/"]`)))
	p.WaitText("title", "Spark Jobs")
	root := strings.TrimSuffix(browser.Get(p, chromedp.Location()), "jobs/")
	for _, page := range pages {
		page.open(p, root)
		for _, problem := range p.TakeProblems() {
			if strings.Contains(problem, "'nonce-") { // Spark 4 breaks the policy of its own pages
				continue
			}
			f.Errorf("%s: the browser reports %s", page.path, problem)
		}
	}
	p.Close()
	j.Tell("go")
	f.succeeded(j)
}

// belowPrefix serves a master's pages below a prefix, as a server in front of it does.
func belowPrefix(f *fixture, web string) string {
	to, err := url.Parse(web)
	f.must(err)
	const prefix = "/some/prefix"
	front := httptest.NewServer(http.StripPrefix(prefix, httputil.NewSingleHostReverseProxy(to)))
	f.Cleanup(front.Close)
	return front.URL + prefix
}

// open opens a page and waits for what its scripts make.
func (s sparkPage) open(p *browser.Page, root string) {
	p.Do(chromedp.Navigate(root + s.path))
	if s.click != "" {
		p.Do(chromedp.Click(chromedp.CSS(s.click)))
	}
	p.Do(chromedp.WaitReady(chromedp.CSS(s.filled)))
}
