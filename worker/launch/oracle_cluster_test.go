package launch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/master/workers/failedstart"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/workertest"
	"google.golang.org/grpc/status"
)

// oracleCluster joins the real launch code with the real state machine, scheduler and retry policy. Its two workers
// share one Drivers, and its leader has a virtual clock.
type oracleCluster struct {
	*fsmtest.Machine
	t       *testing.T
	drivers *driverFixture
	spec    DriverSpec // without the identity of a run
	now     time.Time
	dir     string // has the files through which the test and its driver communicate
	storage string
	server  string // URL of the file server
	files   map[string][]byte

	// step is the name of the step before which fault begins. The fault lasts until the end of the attempt.
	step  string
	fault fault

	mu     sync.Mutex
	armed  bool // the next attempt meets the fault
	active bool
}

// oracleClusters has the clusters by their work directories, for the steps that hookSteps has wrapped.
var oracleClusters sync.Map

// hookSteps lets the oracle begin a fault before any step. It replaces the list, so its test cannot run in parallel.
func hookSteps(t *testing.T) {
	original := steps
	steps = nil
	for _, s := range original {
		name, prepare := stepName(s), s.prepare
		s.prepare = func(p *preparation) error {
			c, _ := oracleClusters.Load(p.cfg.WorkDir)
			if err := c.(*oracleCluster).before(name, p); err != nil {
				return err
			}
			return prepare(p)
		}
		steps = append(steps, s)
	}
	t.Cleanup(func() { steps = original })
}

func (c *oracleCluster) before(step string, p *preparation) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.armed || step != c.step {
		return nil
	}
	c.active = true
	if c.fault.begin == nil {
		return nil
	}
	return c.fault.begin(c, p)
}

// arm ends the fault, and decides whether the next attempt meets it.
func (c *oracleCluster) arm(armed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.armed, c.active = armed, false
	scope.Must(c.t, os.RemoveAll(unmountedMarker(c)))
}

// present returns the fault while it lasts, and otherwise one without effects.
func (c *oracleCluster) present() fault {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.active {
		return c.fault
	}
	return fault{}
}

// oracleJava counts its successful runs. If the test asks for it, it first fails once and takes its directory along.
const oracleJava = `if [ -e "$ORACLE/crash" ]; then rm -r "$ORACLE/crash" "$PWD"; exit 1; fi; echo >>"$ORACLE/runs"`

func newOracleCluster(t *testing.T, step string, f fault) *oracleCluster {
	c := &oracleCluster{Machine: fsmtest.New(t), t: t, step: step, fault: f, now: time.Now().Truncate(time.Second),
		dir:     t.TempDir(),
		storage: t.TempDir(), files: map[string][]byte{}}
	c.Worker("w1")
	c.Worker("w2")
	c.server = "http://" + workertest.Serve(t, c.serve)
	c.drivers = newDrivers(t, oracleJava, func(cfg *DriversConfig) {
		c.configure(&cfg.Config)
		cfg.MaxBackOff = time.Millisecond
		cfg.Fetch = fetch.New(fetch.Config{Dial: c.dial, ReadUpload: c.readUpload}).Fetch
	})
	c.spec = driverSpec(t)
	return c
}

func (c *oracleCluster) configure(cfg *Config) {
	withPython(c.t, cfg)
	cfg.StorageDir, cfg.Env["ORACLE"], cfg.Env["PIP_RETRIES"] = c.storage, c.dir, "0"
	oracleClusters.Store(cfg.WorkDir, c)
	c.t.Cleanup(func() { oracleClusters.Delete(cfg.WorkDir) })
}

func (c *oracleCluster) serve(w http.ResponseWriter, r *http.Request) {
	content, found := c.files[r.URL.Path]
	if f := c.present(); f.serve != nil {
		f.serve(w, content)
	} else if found {
		w.Header().Set("Content-Type", "text/html") // for pip; other clients ignore it
		w.Header().Set("Last-Modified", c.now.UTC().Format(http.TimeFormat))
		_, _ = w.Write(content)
	} else {
		http.NotFound(w, r)
	}
}

func (c *oracleCluster) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if f := c.present(); f.dial != nil {
		return f.dial(ctx, c)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (c *oracleCluster) readUpload(_ context.Context, _, digest string, w io.Writer) error {
	if f := c.present(); f.upload != 0 {
		return status.Error(f.upload, f.name)
	}
	_, err := w.Write(c.files[digest])
	return err
}

var oracleSchedule = fsm.ScheduleKey{Name: "nightly"}

// submit queues a driver, or a run of the schedule, and returns its ID.
func (c *oracleCluster) submit(scheduled bool) string {
	at := c.now.UnixMilli()
	command := &fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{Cores: 1, MemoryMB: 64,
		Release: fsmtest.Release, Supervise: c.spec.Supervise, Submitted: at}}
	if scheduled {
		c.Do(&fsm.PutSchedules{At: at, Schedules: []fsm.NewSchedule{
			{Name: oracleSchedule.Name, Spec: &fsm.ScheduleSpec{}}}}, nil)
		sc, _ := c.State().Schedule(oracleSchedule)
		command.Step = &fsm.ScheduleStep{Key: sc.Key, Version: sc.Version, Due: at + 1, Through: at + 1}
	}
	var done fsm.DriverSubmittedResult
	c.Do(command, &done)
	c.now = c.now.Add(time.Second)
	return done.DriverID
}

// place runs the scheduler until it has placed the driver. The clock advances only to a time that a pass asks for.
func (c *oracleCluster) place(id string) *fsm.Driver {
	c.t.Helper()
	for {
		out := scheduler.Plan(c.State(), scheduler.DefaultSettings(), scheduler.Input{At: c.now.UnixMilli()})
		c.Do(&out.Plan, nil)
		if d, _ := c.State().Driver(id); d.State == fsm.DriverRunning {
			return d
		}
		if out.Again <= c.now.UnixMilli() {
			c.t.Fatalf("driver %s is pending, and the scheduler asks for no further pass", id)
		}
		c.now = time.UnixMilli(out.Again)
	}
}

// attempt launches a placed driver, commits the end of its run as the leader does, and returns the last report.
func (c *oracleCluster) attempt(d *fsm.Driver) DriverReport {
	c.t.Helper()
	spec := c.spec
	spec.ID, spec.RunID, spec.Attempt = d.ID, d.RunID, d.Attempt
	c.drivers.Start(spec)
	var r DriverReport
	for r.RunID == "" || !r.Final() {
		select {
		case r = <-c.drivers.reports:
		case <-time.After(workertest.Patience):
			c.t.Fatal("no report came")
		}
	}
	end := &fsm.DriverStateChanged{ID: r.RunID, WorkerID: d.WorkerID, State: r.State, Exception: r.Message,
		At: c.now.UnixMilli(), WorkerFault: r.WorkerFault, UserFault: r.UserFault, MaxRetries: 10, Retained: 10}
	failedstart.PlanRetry(c.State(), end, r.Proto())
	c.Do(end, nil)
	scope.Must(c.t, c.State().Invariants())
	return r
}

// endure lets every attempt meet the fault for a time, and at least one. It returns an error if the driver ends.
func (c *oracleCluster) endure(id string, outage time.Duration) error {
	c.t.Helper()
	defer c.arm(false)
	lastWorker := ""
	for end := c.now.Add(outage); lastWorker == "" || c.now.Before(end); {
		began := c.now
		d := c.place(id)
		if lastWorker != "" && (d.WorkerID == lastWorker || c.now.Sub(began) < time.Second) {
			c.t.Fatalf("the next attempt is on %s after %s, want the other worker after a delay", d.WorkerID,
				c.now.Sub(began))
		}
		lastWorker = d.WorkerID
		c.arm(false)
		c.arm(true)
		r := c.attempt(d)
		if r.State != fsm.DriverError {
			c.t.Fatalf("the run is %s (%s), want the fault to prevent its start", r.State, r.Message)
		}
		if ended, ok := c.State().CompletedDriver(id); ok {
			return fmt.Errorf("the driver is %s: %s", ended.State, ended.Exception)
		}
	}
	return nil
}

// complete runs a driver without a fault, and checks that the application has run exactly once since the last call.
func (c *oracleCluster) complete(id string) {
	c.t.Helper()
	r := c.attempt(c.place(id))
	if d, ok := c.State().CompletedDriver(id); !ok || d.State != fsm.DriverFinished {
		c.t.Fatalf("the run is %s (%s), want FINISHED", r.State, r.Message)
	}
	c.checkRuns(1)
}

func (c *oracleCluster) checkRuns(want int) {
	c.t.Helper()
	path := filepath.Join(c.dir, "runs")
	text, err := os.ReadFile(path)
	if got := strings.Count(string(text), "\n"); got != want || err != nil && !errors.Is(err, os.ErrNotExist) {
		c.t.Fatalf("the application has run %d times (%v), want %d", got, err, want)
	}
	scope.Must(c.t, os.RemoveAll(path))
}
