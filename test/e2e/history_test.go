//go:build realspark

package e2e

import (
	"context"
	_ "embed"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/firesteel/firesteel/test/harness/browser"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

//go:embed testdata/history.py
var historyProgram []byte

var (
	completedApp = regexp.MustCompile(`completed (app-\S+)`)
	historyPort  = regexp.MustCompile(`Bound HistoryServer to 127\.0\.0\.1, and started at \S+:(\d+)`)
)

// startForHistory starts a cluster, and returns its administrator and the path of historyProgram.
func startForHistory(t *testing.T, c cluster.Config) (admin *operator, program string) {
	t.Helper()
	c.Workers, c.Cores, c.Memory, c.Homes = 1, 4, 8192, suite.releases
	s := newMasters(t, c)
	ctx, cancel := context.WithTimeout(t.Context(), 2*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	s.ctx = ctx
	program = filepath.Join(s.Cluster.Run.Dir, "history.py")
	s.must(errors.Join(os.Chmod(s.Cluster.Run.Dir, 0o755), os.WriteFile(program, historyProgram, 0o644), s.Start()))
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	return s.operator(), program
}

// loaded gets a page of a completed application, and repeats the request while the UI is loading.
func (u *tenant) loaded(url string) (int, string) {
	u.Helper()
	for {
		if code, text := u.get(url); code != http.StatusServiceUnavailable {
			return code, text
		}
	}
}

// sparkUIAfterDriverCrash: a cluster-mode application with Python requirements crashes. Without any history
// setting, its owner clicks its Spark UI link and sees its pages. Another user does not.
func (c *team) sparkUIAfterDriverCrash() {
	t, admin, ana, bob, r := c.T, c.operator, c.ana, c.bob, suite.releases[len(suite.releases)-1]
	dir := filepath.Join(c.Cluster.Run.Dir, "history")
	c.writeWheel(dir)
	program, requirements := filepath.Join(dir, "history.py"), filepath.Join(dir, "requirements.txt")
	c.must(os.WriteFile(program, append([]byte("import tiny; print(tiny.VALUE)\n"), historyProgram...), 0o644))
	c.must(os.WriteFile(requirements, []byte("--no-index\n-f "+dir+"\ntiny\n"), 0o644))
	driver, ok := ana.sh(r, "clusterctl driver submit --spark-version "+r.Version+" --total-executor-cores 1 "+
		"--requirements "+requirements+" "+program+" crash")
	if !ok {
		t.Fatal(driver)
	}
	driver = driverID.FindString(driver) // the output also has a note about the local file
	printed := admin.until("completed app-", "logs", driver)
	if !strings.Contains(printed, "from the wheel") {
		t.Errorf("the driver has not imported its requirement: %s", printed)
	}
	app := completedApp.FindStringSubmatch(printed)[1]
	admin.until("FAILED", "app", "show", app)

	master := admin.Masters[0].Web()
	p := browser.Start(t).Open(master + "/app/?appId=" + app)
	p.Do(chromedp.SendKeys(chromedp.CSS("#token"), ana.token+"\n"))
	p.Do(chromedp.Click(chromedp.CSS(`#thing a[href*="/proxy/"]`)))
	p.WaitText("h1", "Loading the Spark UI")
	api := "/proxy/" + app + "/api/v1/applications"
	if code, text := ana.loaded(admin.Masters[1].Web() + api); code != http.StatusOK || !strings.Contains(text, app) {
		t.Fatalf("the REST API through another master: %d %s", code, text)
	}
	p.WaitText("td", "the first job")
	p.TakeProblems() // the status of the waiting page
	root := strings.TrimSuffix(browser.Get(p, chromedp.Location()), "jobs/")
	for _, page := range sparkPages {
		if strings.HasPrefix(page.path, "storage") || strings.Contains(page.path, "threadDump") {
			continue // only a running application has these
		}
		page.open(p, root)
		for _, problem := range p.TakeProblems() {
			if !strings.Contains(problem, "'nonce-") { // Spark 4 breaks the policy of its own pages
				t.Errorf("%s: the browser reports %s", page.path, problem)
			}
		}
	}

	for _, path := range []string{"/proxy/" + app + "/", api, api + "/" + app + "/logs"} {
		if code, text := bob.get(master + path); code != http.StatusForbidden {
			t.Errorf("bob gets %s: %d %.200q", path, code, text)
		}
	}
	servers := c.inWorkDirs("*", "history-logs")
	if len(servers) != 1 {
		t.Fatalf("History Servers: %q", servers)
	}
	port := historyPort.FindStringSubmatch(admin.do(0, "logs", "--stderr", filepath.Base(filepath.Dir(servers[0]))))[1]
	worker := slices.IndexFunc(c.Workers, func(w *cluster.Worker) bool {
		return strings.HasPrefix(servers[0], c.WorkDir(w))
	})
	text, _ := c.site.Host(c.Workers[worker].ID).Sudo("daemon", "python3", "-c", // fails with the HTTP status
		"import sys, urllib.request; urllib.request.urlopen(sys.argv[1])",
		"http://127.0.0.1:"+port+"/history/"+app+"/jobs/").CombinedOutput()
	if !strings.Contains(string(text), "HTTP Error 403") {
		t.Errorf("another account on the worker reads the server's own port: %s", text)
	}
	left := c.inWorkDirs(driver, "firesteel-event-logs", "*")
	if len(left) > 0 {
		t.Errorf("the worker has kept %q", left)
	}
}

// TestSharedEventLogDirectory: applications in client mode and in cluster mode log to the directory of one
// setting. Each address shows only its application, and a History Server stops when it is idle.
func TestSharedEventLogDirectory(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	events := filepath.Join(t.TempDir(), "spark events")
	if err := os.Mkdir(events, 0o755); err != nil {
		t.Fatal(err)
	}
	admin, program := startForHistory(t, cluster.Config{Properties: map[string]string{
		"spark.firesteel.eventLog.dir": events, "spark.firesteel.history.idleTimeout": "10s"}})
	u, r := &tenant{operator: admin, home: t.TempDir()}, suite.releases[0]
	driver := admin.value("driver", "submit", "--spark-version", r.Version, "--total-executor-cores", "1",
		"--env", "PYSPARK_PYTHON="+r.Python, program)
	out, ok := u.sh(r, `eval "$(clusterctl env)"; spark-submit --total-executor-cores 1 `+program)
	if !ok {
		t.Fatal(out)
	}
	admin.do(0, "driver", "wait", driver)
	apps := []string{completedApp.FindStringSubmatch(out)[1],
		completedApp.FindStringSubmatch(admin.do(0, "logs", driver))[1]}

	root := func(i int) string { return admin.Masters[i].Web() + "/proxy/" + apps[i] + "/" }
	for i, app := range apps {
		if code, text := u.loaded(root(i)); code != http.StatusOK || !strings.Contains(text, "the first job") {
			t.Fatalf("the jobs of %s: %d %s", app, code, text)
		}
	}
	for i, other := range []string{apps[1], apps[0]} {
		for path, want := range map[string]int{"api/v1/applications": http.StatusOK,
			"api/v1/applications/" + other: http.StatusNotFound, "history/" + other + "/jobs/": http.StatusNotFound,
			// Spark redirects an unknown path of an application to its jobs.
			"history/" + apps[i] + "/api/v1/applications/" + other + "/jobs": http.StatusOK} {
			code, text := u.loaded(root(i) + path)
			leaks := strings.Contains(text, other) || strings.Contains(text, `"jobId"`)
			if code != want || code == http.StatusOK && leaks {
				t.Errorf("%s of %s: %d %.300q", path, apps[i], code, text)
			}
		}
	}

	admin.must(admin.WaitQuiet(admin.ctx)) // the server has stopped
	admin.must(os.Remove(filepath.Join(events, apps[0])))
	if code, text := u.loaded(root(0)); code != http.StatusNotFound || !strings.Contains(text, "/spark%20events") {
		t.Errorf("after the log was deleted: %d %s", code, text)
	}
}
