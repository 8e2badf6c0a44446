//go:build realspark

package tutorial

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/codeblock"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	top = "../../../"
	// patience is the time for a change of the cluster's state on a busy machine.
	patience = 3 * time.Minute
)

var masters = []string{"m1", "m2", "m3"}

// reader types the commands of the manual on the hosts of a site.
type reader struct {
	*testing.T
	site    *reference.Site
	release spark.Release
	admin   *reference.Account
	blocks  []codeblock.Block // of all pages
	used    map[codeblock.Block]bool
}

func newReader(t *testing.T) *reader {
	client, err := spark.FindConnectClient()
	if errors.Is(err, spark.ErrNoRelease) {
		t.Skip(err)
	}
	scope.Must(t, err)
	r := &reader{T: t, release: client.Server, used: map[codeblock.Block]bool{}}
	r.site = reference.NewSite(t, []spark.Release{r.release})
	for _, name := range masters {
		r.site.AddMasterHost(name)
	}
	for _, pattern := range []string{"README.md", "docs/*.md", "docs/*/*.md"} {
		files, err := filepath.Glob(top + pattern)
		scope.Must(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			scope.Must(t, err)
			if strings.Contains(string(text), "<!-- runs on: ") {
				blocks, err := codeblock.Parse(strings.TrimPrefix(file, top), string(text))
				scope.Must(t, err)
				r.blocks = append(r.blocks, blocks...)
			}
		}
	}
	return r
}

// block returns the first block of a page that contains a text. The caller must run it.
func (r *reader) block(page, text string) codeblock.Block {
	r.Helper()
	i := slices.IndexFunc(r.blocks, func(b codeblock.Block) bool {
		return b.Page == page && strings.Contains(b.Text, text)
	})
	if i < 0 {
		r.Fatalf("no block of %s contains %q", page, text)
	}
	r.used[r.blocks[i]] = true
	return r.blocks[i]
}

// checkAllRun fails for each marked block of the selected pages that the test has not run.
func (r *reader) checkAllRun(selects func(page string) bool) {
	r.Helper()
	for _, b := range r.blocks {
		if b.OnReference && selects(b.Page) && !r.used[b] {
			r.Errorf("%v is marked to run on the reference deployment, but was not run: add it to %s", b, r.Name())
		}
	}
}

func (r *reader) root(host string) *reference.Account { return r.site.Host(host).Root() }

// provideSpark gives an installed host's worker the Spark and the Delta Lake that setup would download, because
// tests have no internet access.
func (r *reader) provideSpark(host string) {
	r.run(r.root(host), "echo SPARK_HOMES="+r.site.Host(host).SparkHome(r.release)+" >>/etc/firesteel/worker.conf")
	r.site.Host(host).ProvideDelta()
}

// run runs a script and returns its output, which must match some regular expressions.
func (r *reader) run(a *reference.Account, script string, want ...string) string {
	r.Helper()
	return r.runWithInput(a, script, "", want...)
}

func (r *reader) runWithInput(a *reference.Account, script, input string, want ...string) string {
	r.Helper()
	start := time.Now()
	out := r.site.Run(a, script, input)
	script = strings.TrimSpace(script)
	r.Logf("%5.1f s  %s@%s  %.80s", time.Since(start).Seconds(), a.Name, a.Host.Name,
		script[strings.LastIndex(script, "\n")+1:])
	r.expect(out, want...)
	return out
}

func (r *reader) expect(text string, patterns ...string) {
	r.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			r.Errorf("no match for %q in:\n%s", pattern, text)
		}
	}
}

// find returns the first group of a regular expression.
func (r *reader) find(text, pattern string) string {
	r.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		r.Fatalf("no match for %q in:\n%s", pattern, text)
	}
	return m[1]
}

// query returns the JSON output of a clusterctl command, once it satisfies a condition.
func query[T any](r *reader, command string, satisfied func(T) bool) T {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	for {
		var result T
		out, err := r.admin.Try(r.Context(), "clusterctl -o json "+command)
		if err == nil {
			scope.Must(r, json.Unmarshal([]byte(out), &result))
			if satisfied(result) {
				return result
			}
		}
		if !delay.For(ctx, 500*time.Millisecond) { // these commands cannot wait for a state
			r.Fatalf("clusterctl %s did not show the expected state: %v\n%s", command, err, out)
		}
	}
}

type status struct {
	Leader           string
	Healthy          bool
	FailureTolerance int
	Workers          struct{ Alive int }
}

// awaitCluster waits for three healthy masters and a number of workers, and returns the leader.
func (r *reader) awaitCluster(workers int) string {
	r.Helper()
	return query(r, "status", func(s status) bool {
		return s.Healthy && s.FailureTolerance == 1 && s.Workers.Alive == workers
	}).Leader
}

// serve starts an HTTP server on the site's network, and returns its URL.
func (r *reader) serve(handler http.Handler) string {
	listener, err := net.Listen("tcp", r.site.TestIP()+":0")
	scope.Must(r, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Start()
	r.Cleanup(server.Close)
	return server.URL
}
