//go:build realspark && recipes

package e2e

import (
	"context"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/pythons"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// groupSite is a reference deployment on which Bob is on call for Ana's schedules.
type groupSite struct {
	*reference.Deployment
	t   *testing.T
	ctx context.Context
}

// expect runs a script that must succeed, and returns the last group of a pattern that its output must match.
func (s groupSite) expect(a *reference.Account, script, pattern string) string {
	s.t.Helper()
	const await = `await() { until eval "$1" >/dev/null 2>&1; do sleep 0.5; done; }; `
	out, err := a.Try(s.ctx, await+"{ "+script+"; } 2>&1")
	s.t.Logf("%s$ %s\n%.3000s", a.Name, script, out)
	match := regexp.MustCompile(pattern).FindStringSubmatch(out)
	if err != nil || match == nil {
		s.t.Fatalf("error = %v; want no error, and output that matches %q", err, pattern)
	}
	return match[len(match)-1]
}

func (s groupSite) copyToAna(name string) {
	source, err := os.ReadFile("testdata/" + name)
	scope.Must(s.t, err)
	s.Ana.Write(name, string(source))
}

func (s groupSite) groupFile(name string) string {
	return path.Join(s.Shared(), "firesteel/groups", reference.Group, name)
}

// TestGroupDiagnosesItsSchedule: a colleague reads the Spark side of a run but not of the owner's notebook, finds the
// cause of a failure, and completes a backfill. The notebook's server then does not keep a drain waiting.
func TestGroupDiagnosesItsSchedule(t *testing.T) {
	client, err := spark.FindConnectClient()
	scope.Must(t, err)
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: []spark.Release{client.Server}, OneWorker: true})
	site.UseMirrors(pythons.Find(t))
	secured := onSite(t, site)
	s := groupSite{Deployment: site, t: t, ctx: secured.ctx}

	hook, messages := secured.chatServer()
	s.expect(s.Admin, "clusterctl webhook set team-chat "+hook, "team-chat")
	s.completeBackfill()
	for _, want := range []string{"failed", "recovered"} {
		select {
		case m := <-messages:
			if m.Event != want || !strings.HasPrefix(m.Due, "2026-03-02") {
				t.Errorf("message = %q, want the event %s for 2026-03-02", m.Text, want)
			}
		case <-s.ctx.Done():
			t.Fatalf("the webhook has not got the event %s", want)
		}
	}

	s.diagnoseRun()
	s.copyToAna("laptop_files.py")
	s.expect(s.Ana.Account, reference.InVenv+"python laptop_files.py >notebook.out 2>&1 & "+
		"await 'grep -E \"PASSED|Traceback\" notebook.out'; cat notebook.out", "PASSED")
	s.expect(s.Bob.Account, "! clusterctl logs --stderr ana/default", "permission denied")
	s.expect(s.Admin, "clusterctl storage usage", "users/ana/")
	s.expect(s.Bob.Account, "clusterctl storage usage | grep -c users/ana || true", "^0")
	s.drainBelowNotebook()
}

// drainBelowNotebook checks that an idle server outlasts a drain only while its session is open.
func (s groupSite) drainBelowNotebook() {
	s.expect(s.Admin, "await 'clusterctl connect list | grep idle'; "+
		"! clusterctl worker drain --wait --wait-timeout 5s w1",
		"waiting for driver-.* Spark Connect server ana/default,")
	s.expect(s.Ana.Account, "clusterctl connect list; touch exit", "default +READY")
	s.expect(s.Admin, "clusterctl worker drain --wait w1", "w1")
	s.expect(s.Ana.Account, "clusterctl explain ana/default || true", "idle, and its worker was drained")
}

// completeBackfill lets the second of three days fail until Bob supplies its input. He dismisses
// its next failure.
func (s groupSite) completeBackfill() {
	bob := s.Bob.Account
	s.Ana.Write("daily.py", "import sys\nif sys.argv[1] == '2026-03-02':\n    open(sys.argv[2])\n")
	s.expect(s.Ana.Account, "clusterctl schedule create daily --cron '30 2 1-3 3 *' --connect --group analytics "+
		"--notify team-chat daily.py '{{date}}' "+s.groupFile("input"), "created")
	const show = "clusterctl schedule show ana/daily"
	s.expect(bob, "clusterctl schedule run ana/daily --date 2026-03-01..2026-03-03; "+
		"await '"+show+" | grep 03-03.*SUCCEEDED'; clusterctl schedule run --follow ana/daily; "+show, "FAILING")
	repeat := s.expect(bob, show,
		`(?s)no run has succeeded for Mon 2026-03-02 02:30 \w+\..*(clusterctl schedule run.*?),`)
	s.expect(bob, "touch input; clusterctl storage cp input storage:"+s.groupFile("input")+"; "+repeat+" --follow; "+
		show, "ACTIVE")
	s.expect(bob, "clusterctl storage remove "+s.groupFile("input")+"; "+repeat+" --follow || "+
		"clusterctl schedule resume ana/daily; "+show, "(?s)dismissed 1 missing backfill run.*ACTIVE")
}

// diagnoseRun lets Bob inspect a run, whose executor then runs out of memory.
func (s groupSite) diagnoseRun() {
	bob := s.Bob.Account
	s.copyToAna("group_job.py")
	s.expect(s.Ana.Account, "clusterctl schedule create nightly --cron '0 0 29 2 *' --connect --group analytics "+
		"--conf spark.task.maxFailures=1 group_job.py "+s.groupFile("continue"), "created")
	const log, show = "clusterctl logs ana/nightly", "clusterctl schedule show ana/nightly"
	app := s.expect(bob, "clusterctl schedule run ana/nightly; "+
		"await '"+log+" | grep APPLICATION || "+show+" | grep FAILING'; "+log, `APPLICATION (\S+)`)
	job := s.expect(bob, show, `driver-[\d-]+`)
	server := s.expect(bob, "clusterctl driver show "+job, `Server +\S+ (driver-[\d-]+)`)
	s.expect(bob, "clusterctl logs --stderr "+server+" | grep 'Running Spark'", "Running Spark version")
	s.expect(bob, "clusterctl logs --stderr "+app+"/0 | grep 'Starting executor'", "Starting executor ID 0")
	s.expect(bob, "curl -fsSL --oauth2-bearer "+s.Bob.Token+" http://"+s.MasterNames[0]+":8080/proxy/"+app+
		"/api/v1/applications/"+app+"/jobs", "SUCCEEDED")

	s.expect(bob, "touch continue; clusterctl storage cp continue storage:"+s.groupFile("continue")+"; "+
		"await '"+show+" | grep FAILING'; await 'clusterctl driver show "+job+" | grep Advice'; "+
		"clusterctl driver show "+job,
		"Advice +executors ran out of heap: set spark.executor.memory=.*; see clusterctl app show "+app)
}
