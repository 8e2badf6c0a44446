package launch

import (
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/startretry"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/workertest"
	"google.golang.org/grpc/codes"
)

// The launch oracle fails each step of a launch in the ways of launchFaults, once and for a while, on each occasion.
// When the fault ends, the application must run exactly once.

// occasion brings a driver to the start that meets a fault.
type occasion struct {
	name  string
	begin func(c *oracleCluster) (driverID string)
	// proven is set if the driver is supervised and has run, so that it never gives up.
	proven bool
}

var (
	plainStart      = occasion{name: "plain", begin: func(c *oracleCluster) string { return c.submit(false) }}
	scheduledStart  = occasion{name: "scheduled", begin: func(c *oracleCluster) string { return c.submit(true) }}
	supervisedStart = occasion{name: "supervised", begin: submitSupervised}
	laterRun        = occasion{name: "scheduled again", begin: func(c *oracleCluster) string {
		c.complete(c.submit(true))
		return c.submit(true)
	}}
	relaunch = occasion{name: "relaunch", proven: true, begin: func(c *oracleCluster) string {
		d := c.place(submitSupervised(c))
		c.Do(&fsm.DriverLost{ID: d.RunID, WorkerID: d.WorkerID, Reason: "lost", At: c.now.UnixMilli()}, nil)
		return d.ID
	}}
	restart = occasion{name: "restart", proven: true, begin: func(c *oracleCluster) string {
		workertest.WriteFile(c.t, filepath.Join(c.dir, "crash"), "", 0o600)
		d := c.place(submitSupervised(c))
		if r := c.attempt(d); r.State != fsm.DriverError || r.Restarts != 1 {
			c.t.Fatalf("the run is %s after %d restarts, want ERROR at the first one", r.State, r.Restarts)
		}
		return d.ID
	}}
	occasions = []occasion{plainStart, scheduledStart, supervisedStart, laterRun, relaunch, restart}
)

func submitSupervised(c *oracleCluster) string {
	c.spec.Supervise = true
	return c.submit(false)
}

func TestEveryStepHasItsFaults(t *testing.T) {
	rows := maps.Clone(launchFaults)
	for _, s := range steps {
		if _, found := rows[stepName(s)]; !found {
			t.Errorf("step %s has no row in launchFaults: list the ways in which its sources fail", stepName(s))
		}
		delete(rows, stepName(s))
	}
	for name := range rows {
		t.Errorf("launchFaults has a row for %s, which is not a step", name)
	}
}

func TestWorkOutlivesTheFaultsOfEveryStep(t *testing.T) {
	all := steps
	hookSteps(t)
	for i, s := range all {
		for j, f := range append([]fault{deletedDir}, launchFaults[stepName(s)]...) {
			tried := occasions
			if testing.Short() { // the occasions take turns
				tried = []occasion{occasions[(i+j)%len(occasions)]}
			}
			t.Run(stepName(s)+"/"+f.name, func(t *testing.T) {
				t.Parallel()
				if f.slow && testing.Short() {
					t.Skip("long test")
				}
				if s.kinds&sparkDrivers != 0 {
					checkDriverStep(t, s, f, tried)
				} else if s.kinds&sparkExecutor != 0 {
					checkExecutorStep(t, s, f)
				}
			})
		}
	}
}

// checkDriverStep tries a fault on some occasions. The steps that only servers and Connect clients have are tried at
// a plain start.
func checkDriverStep(t *testing.T, s step, f fault, tried []occasion) {
	outages := []time.Duration{0, 10 * time.Second}
	if f.slow {
		tried, outages = occasions[:1], outages[:1]
	} else if s.kinds&sparkDriver == 0 {
		tried = occasions[:1]
	}
	c := newOracleCluster(t, stepName(s), f)
	if s.kinds&sparkDriver == 0 && s.kinds&server != 0 {
		c.spec.Server = &ServerSpec{Kind: "connect", Token: "t"}
	} else if s.kinds&sparkDriver == 0 {
		testtool.Path(t, "python3")
		c.spec = clientOf(t, "open('"+c.dir+"/runs', 'a').write('\\n')", "", nil)
	}
	if f.use != nil {
		f.use(c)
	}
	for _, o := range tried {
		for _, outage := range outages {
			c.spec.Supervise = false
			id := o.begin(c)
			if err := c.endure(id, outage); err != nil {
				t.Fatalf("%s, after an outage of up to %s: %v", o.name, outage, err)
			}
			c.complete(id)
		}
	}
}

// checkExecutorStep checks that a failed executor is reported as one that the leader replaces without counting it
// against its application.
func checkExecutorStep(t *testing.T, s step, f fault) {
	c := newOracleCluster(t, stepName(s), f)
	e := newFixture(t, oracleJava, func(cfg *ExecutorsConfig) { c.configure(&cfg.Config) })
	c.arm(true)
	e.Start(spec(t, 0))
	if r := e.expect(t, fsm.ExecutorFailed); !r.Transient && !r.WorkerFault {
		t.Fatalf("the failure counts against the application: %s", r.Message)
	}
	c.arm(false)
	e.Start(spec(t, 1))
	e.expect(t, fsm.ExecutorRunning)
	e.expect(t, fsm.ExecutorExited)
	c.checkRuns(1)
}

func TestOnlyProvenWorkOutlastsTheLimit(t *testing.T) {
	hookSteps(t)
	for _, f := range []fault{downloads(asResource)[0], fullDisk, unmounted} {
		for _, o := range occasions {
			c := newOracleCluster(t, "fetchApplication", f)
			if f.use != nil {
				f.use(c)
			}
			id := o.begin(c)
			began := c.now
			err := c.endure(id, startretry.Limit+5*time.Minute)
			lasted := c.now.Sub(began)
			switch {
			case o.proven && err == nil:
				c.complete(id)
			case o.proven:
				t.Errorf("%s, %s: %v", o.name, f.name, err)
			case err == nil || !strings.Contains(err.Error(), "ERROR: not started after"):
				t.Errorf("%s, %s: got %v, want the driver to give up", o.name, f.name, err)
			case lasted < startretry.Limit || lasted > startretry.Limit+startretry.MaxDelay:
				t.Errorf("%s, %s: gave up after %s, want %s", o.name, f.name, lasted, startretry.Limit)
			}
		}
	}
}

// A missing file is a misspelling at a first start, and a late mount or a deployment in progress once it has worked.
func TestWrongSubmissionEndsAtOnce(t *testing.T) {
	hookSteps(t)
	publish, upload := (*oracleCluster).publish, (*oracleCluster).upload
	for _, wrong := range []struct {
		fault
		isMissing bool
	}{
		{fault: withFile(answering(http.StatusNotFound), publish, asResource), isMissing: true},
		{fault: withFile(answering(http.StatusForbidden), publish, asResource)},
		{fault: withFile(fault{name: "lost upload", upload: codes.NotFound}, upload, asResource)},
	} {
		for _, o := range occasions {
			c := newOracleCluster(t, "fetchApplication", wrong.fault)
			wrong.use(c)
			id := o.begin(c)
			err := c.endure(id, 0)
			wantRetry := o.proven || wrong.isMissing && o.name == laterRun.name
			if retried := err == nil; retried != wantRetry {
				t.Errorf("%s, %s: retried = %t (%v), want %t", o.name, wrong.name, retried, err, wantRetry)
			}
			c.checkRuns(0)
		}
	}
}

func TestFailedAttemptLeavesNoDownloads(t *testing.T) {
	hookSteps(t)
	c := newOracleCluster(t, "choosePrivateView", unmounted)
	id := c.submit(false)
	scope.Must(t, c.endure(id, 0))
	if left, err := os.ReadDir(filepath.Join(c.drivers.work, id)); err != nil || len(left) > 0 {
		t.Errorf("the directory of the failed attempt has %v (%v), want nothing", left, err)
	}
}
