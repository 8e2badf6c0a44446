//go:build realspark

package differential

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/firesteel/firesteel/test/chaos/trial"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

const (
	blip, outage, longOutage = 2 * time.Second, 10 * time.Second, 40 * time.Second
	// veryLongOutage outlasts spark.worker.timeout, but not the drivers' leases.
	veryLongOutage = 4 * time.Minute

	// stockVariable runs stock Spark for every row, and not only if a verdict depends on it.
	stockVariable = "FIRESTEEL_STOCK"
)

var durations = []time.Duration{blip, outage, longOutage}

// row is a fault that lasts for a duration.
type row struct {
	fault    trial.Fault
	duration time.Duration
}

func (r row) String() string { return fmt.Sprintf("%s for %.0fs", r.fault.Name, r.duration.Seconds()) }

func rowsOf(f trial.Fault, durations []time.Duration) (rows []row) {
	for _, duration := range durations {
		rows = append(rows, row{f, duration})
	}
	return rows
}

// The next five tests cover each fault and each duration. Starting the jobs takes longer than most
// faults, so each test gives several faults to the same jobs.

func TestCutsFromTheMasters(t *testing.T) {
	runJobs(t, trial.Workloads, []row{{trial.MastersCut, outage}, {trial.MastersCut, longOutage},
		{trial.ClientCut, longOutage}})
}

func TestOutagesOfTheMasters(t *testing.T) {
	runJobs(t, trial.Workloads, []row{{trial.MastersDown, blip}, {trial.MastersPaused, longOutage},
		{trial.MastersDown, veryLongOutage}})
}

func TestFaultsOfTheDriverHost(t *testing.T) {
	runJobs(t, trial.Workloads, []row{{trial.DriverHostFirewall, outage}, {trial.DriverHostCut, longOutage},
		{trial.DriverHostPaused, longOutage}})
}

func TestFaultsOfTheExecutorHost(t *testing.T) {
	runJobs(t, trial.Workloads, []row{{trial.ExecutorHostPaused, outage}, {trial.ExecutorHostCut, longOutage},
		{trial.ExecutorHostFirewall, longOutage}})
}

func TestFaultsUnderExecutorBoundJobs(t *testing.T) {
	runJobs(t, trial.ExecutorBound, []row{{trial.ExecutorHostFirewall, blip}, {trial.ExecutorHostCut, outage},
		{trial.ExecutorHostPaused, longOutage}})
}

// The remaining tests are the full matrix, which the suite exhaustive runs.

// TestFaultOutage is one row of TestFaultMastersCut, for a quick run.
func TestFaultOutage(t *testing.T) { runRows(t, trial.MastersCut, outage) }

func TestFaultMastersCut(t *testing.T)         { runRows(t, trial.MastersCut, blip, longOutage) }
func TestFaultClientCut(t *testing.T)          { runRows(t, trial.ClientCut, durations...) }
func TestFaultMastersPaused(t *testing.T)      { runRows(t, trial.MastersPaused, durations...) }
func TestFaultMastersDown(t *testing.T)        { runRows(t, trial.MastersDown, durations...) }
func TestFaultMastersLongDown(t *testing.T)    { runRows(t, trial.MastersDown, veryLongOutage) }
func TestFaultDriverHostCut(t *testing.T)      { runRows(t, trial.DriverHostCut, durations...) }
func TestFaultDriverHostPaused(t *testing.T)   { runRows(t, trial.DriverHostPaused, durations...) }
func TestFaultExecutorHostCut(t *testing.T)    { runRows(t, trial.ExecutorHostCut, durations...) }
func TestFaultExecutorHostPaused(t *testing.T) { runRows(t, trial.ExecutorHostPaused, durations...) }

func TestFaultDriverHostFirewall(t *testing.T) { runRows(t, trial.DriverHostFirewall, durations...) }
func TestFaultExecutorHostFirewall(t *testing.T) {
	runRows(t, trial.ExecutorHostFirewall, durations...)
}

// The jobs that depend on their executors have a site of their own, which keeps the load of the other tests down.
func TestFaultExecutorBoundJobs(t *testing.T) {
	for _, f := range testtool.Part(t,
		[]trial.Fault{trial.ExecutorHostCut, trial.ExecutorHostPaused, trial.ExecutorHostFirewall}) {
		t.Run(f.Name, func(t *testing.T) { runJobs(t, trial.ExecutorBound, rowsOf(f, durations)) })
	}
}

func runRows(t *testing.T, f trial.Fault, durations ...time.Duration) {
	runJobs(t, trial.Workloads, rowsOf(f, durations))
}

// runJobs injects the fault of each row in turn. The jobs start again only if a fault has ended or
// moved one.
func runJobs(t *testing.T, jobs []trial.Workload, rows []row) {
	if testing.Short() {
		t.Skip("long test")
	}
	if netns.Available() != nil {
		t.Skip("separate hosts and accounts require root")
	}
	releases, err := spark.Default()
	check(t, err)
	m := &matrix{config: trial.Config{Release: releases[len(releases)-1], Workloads: jobs}}
	defer func() { t.Logf("%v:\n%s", m.config.Release, m.table()) }()
	var site *trial.Site
	for i, next := range rows {
		if site == nil {
			site = trial.StartFiresteel(t, m.config)
			m.expect(t, "no fault", site.Baseline, trial.Running)
		}
		t.Run(next.String(), func(t *testing.T) { m.runRow(t, site, next) })
		if i == len(rows)-1 || site.Check() != nil {
			results, err := site.Finish(t.Context())
			check(t, err)
			m.expect(t, "the end", results, trial.Succeeded)
			site.Close()
			site = nil
		}
	}
}

// matrix has the cells of one test.
type matrix struct {
	config trial.Config
	cells  []cell
}

// cell is one job in one row.
type cell struct {
	row     string
	ours    trial.Result
	stock   *trial.Result // nil if stock Spark has not run
	problem string        // "" if it has passed
}

func (m *matrix) add(t *testing.T, c cell) {
	t.Helper()
	m.cells = append(m.cells, c)
	if c.problem != "" {
		t.Errorf("%s, job %s: %s", c.row, c.ours.Name, c.problem)
	}
}

// expect adds a row without a fault, in which nothing may go wrong.
func (m *matrix) expect(t *testing.T, row string, results []trial.Result, outcome string) {
	t.Helper()
	for _, r := range results {
		c := cell{row: row, ours: r}
		if r.Outcome != outcome || r.Executions > 1 || r.ExecutorsLost > 0 {
			c.problem = "disrupted without a fault"
		}
		m.add(t, c)
	}
}

func (m *matrix) runRow(t *testing.T, site *trial.Site, injected row) {
	ours, err := site.Endure(t.Context(), injected.fault, injected.duration)
	check(t, err)
	earlier := len(m.cells)
	for _, r := range ours { // the table shows them even if stock Spark cannot run
		m.cells = append(m.cells, cell{row: injected.String(), ours: r, problem: "not judged"})
	}
	var stock []trial.Result
	needsStock := func(r trial.Result) bool { return r.OnStock && (r.Failed() || r.Executions > 1) }
	if os.Getenv(stockVariable) != "" || slices.ContainsFunc(ours, needsStock) {
		stock, err = trial.StartStock(t, m.config).Endure(t.Context(), injected.fault, injected.duration)
		check(t, err)
	}
	m.cells = m.cells[:earlier]
	for _, r := range ours {
		c := cell{row: injected.String(), ours: r}
		if i := slices.IndexFunc(stock, func(s trial.Result) bool { return s.Name == r.Name }); i >= 0 {
			c.stock = &stock[i]
		}
		c.problem = judge(injected.fault, injected.duration, c.ours, c.stock)
		m.add(t, c)
	}
}

// judge returns why a cell fails, or "".
func judge(f trial.Fault, duration time.Duration, ours trial.Result, stock *trial.Result) string {
	oracle, name := trial.Result{Outcome: trial.Running, Executions: 1}, "without the fault"
	if stock != nil {
		oracle, name = *stock, "on stock Spark"
	}
	sparkGivesUp := f.OfWorker && (oracle.Failed() || oracle.Executions > 1)
	switch {
	case ours.Failed() && !oracle.Failed():
		return "fails, but not " + name
	case ours.Executions > oracle.Executions && !oracle.Failed():
		return "runs again, but not " + name
	case ours.ExecutorsLost > 0 && !sparkGivesUp && duration <= longOutage:
		return "loses executors although the fault was shorter than spark.worker.timeout"
	}
	return ""
}

func (m *matrix) table() string {
	columns := func(r *trial.Result) string {
		if r == nil {
			return "-\t\t\t"
		}
		delay := fmt.Sprintf("%.1f s", r.Delay.Seconds())
		if r.Failed() {
			delay = "-"
		}
		return fmt.Sprintf("%s\t%d\t%d\t%s", r.Outcome, r.Executions, r.ExecutorsLost, delay)
	}
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	const measures = "\tEXECUTIONS\tEXECUTORS LOST\tDELAY"
	fmt.Fprintln(w, "FAULT\tJOB\tFIRESTEEL"+measures+"\tSTOCK SPARK"+measures+"\tVERDICT")
	for _, c := range m.cells {
		verdict := "ok"
		if c.problem != "" {
			verdict = "FAIL"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", c.row, c.ours.Name, columns(&c.ours), columns(c.stock), verdict)
	}
	w.Flush()
	return text.String()
}

func TestVerdictOfACell(t *testing.T) {
	healthy := trial.Result{Outcome: trial.Running, Executions: 1}
	failed := trial.Result{Outcome: "driver ERROR", Executions: 1, ExecutorsLost: 1}
	repeated := trial.Result{Outcome: trial.Running, Executions: 2, ExecutorsLost: 1}
	replaced := trial.Result{Outcome: trial.Running, Executions: 1, ExecutorsLost: 1}
	tasks := repeated
	tasks.Tasks = 2
	for i, c := range []struct {
		fault    trial.Fault
		duration time.Duration
		ours     trial.Result
		stock    *trial.Result
		passes   bool
	}{
		{trial.MastersCut, outage, healthy, nil, true},
		{trial.DriverHostCut, outage, failed, nil, false},
		{trial.DriverHostCut, outage, failed, &healthy, false},
		{trial.DriverHostCut, outage, failed, &repeated, false},
		{trial.DriverHostCut, outage, failed, &failed, true},
		{trial.DriverHostCut, outage, repeated, &healthy, false},
		{trial.DriverHostCut, outage, repeated, &repeated, true},
		{trial.ExecutorHostCut, outage, replaced, nil, false},
		{trial.ExecutorHostCut, outage, tasks, nil, false},
		{trial.ExecutorHostFirewall, longOutage, replaced, &healthy, false},
		{trial.MastersCut, longOutage, replaced, &replaced, false},
		{trial.MastersDown, 4 * time.Minute, replaced, nil, true},
		{trial.MastersDown, 4 * time.Minute, tasks, nil, false},
	} {
		if problem := judge(c.fault, c.duration, c.ours, c.stock); (problem == "") != c.passes {
			t.Errorf("case %d: got the problem %q", i, problem)
		}
	}
}
