// Package objects fetches applications, drivers and workers, and renders their views as tables.
package objects

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func coresText(a view.App) string {
	if a.MaxCores == nil {
		return strconv.Itoa(int(a.Cores))
	}
	return strconv.Itoa(int(a.Cores)) + "/" + strconv.Itoa(int(*a.MaxCores))
}

// notListed writes how many completed ones a list omits, and how to see them. what is the command.
func notListed(t *output.Table, n int, what string) {
	if n > 0 {
		t.Line("%d completed not shown; use clusterctl %s --all", n, what)
	}
}

// admissionRows is Table.Rows, but omits the column QUEUE if all its cells are empty.
func admissionRows(t *output.Table, heading []string, rows [][]string) {
	queue := slices.Index(heading, "QUEUE")
	if !slices.ContainsFunc(rows, func(row []string) bool { return row[queue] != "" }) {
		heading = slices.Delete(heading, queue, queue+1)
		for i := range rows {
			rows[i] = slices.Delete(rows[i], queue, queue+1)
		}
	}
	t.Rows(heading, rows)
}

func attributeLines(t *output.Table, attributes []view.Attribute) {
	for _, a := range attributes {
		t.Line("%-11s %s", a.Label, a.Text())
	}
}

// AppTable renders a list of applications.
func AppTable(t *output.Table, a *view.AppList) {
	var rows [][]string
	for _, a := range a.Apps {
		rows = append(rows, []string{
			a.ID, a.Name, a.Principal(), a.Placement(), a.Condition(), coresText(a), output.Itoa(a.RunningExecutors),
			t.Age(a.Submitted), output.FirstLine(a.Message), a.Release, a.Driver, a.DriverID, a.UI,
		})
	}
	admissionRows(t, []string{"APP", "NAME", "USER", "QUEUE", "STATE", "CORES", "EXECUTORS", "AGE", "NOTE", "|",
		"RELEASE", "DRIVER", "STARTED BY", "UI"}, rows)
	notListed(t, a.NotListed, "app list")
}

// ListApps fetches the applications that a filter selects.
func ListApps(ctx context.Context, cl *client.Client, stale bool, f view.Filter) (*view.AppList, error) {
	reply, err := cl.Admin().ListApps(ctx, &clusterpb.ListAppsRequest{Stale: stale})
	return view.AppListOf(reply, f), err
}

// AppDetails renders an application.
func AppDetails(t *output.Table, a *view.AppDetail) {
	t.Line("Application %s", a.ID)
	t.Line("Name        %s", a.Name)
	attributeLines(t, a.Attributes())
	t.Line("State       %s%s", a.State, output.Because(output.FirstLine(a.Message)))
	t.Line("Cores       %s, %s per executor", coresText(a.App), units.MiB(a.MemoryMB))
	if a.DiskBytes > 0 {
		t.Line("Disk        %s", units.Bytes(a.DiskBytes))
	}
	t.Line("Submitted   %s ago", t.Age(a.Submitted))
	if a.Ended != 0 {
		t.Line("Ended       %s ago", t.Age(a.Ended))
	}
	t.Line("Needs       %s", a.Release)
	t.Line("Driver      %s%s", a.Driver, output.Because(a.DriverID))
	t.Line("UI          %s", output.Cell(a.UI))
	t.Line("")
	executorRows(t, a.Executors)
	explained := map[int32]bool{}
	for _, e := range a.Executors {
		if e.ExitReason != "" && e.State != "KILLED" && !explained[*e.ExitStatus] {
			explained[*e.ExitStatus] = true
			t.Line("Exit code %d: %s", *e.ExitStatus, e.ExitReason)
		}
	}
	if len(a.Waiting) > 0 {
		t.Line("")
		PendingRows(t, a.Waiting)
	}
}

func executorRows(t *output.Table, executors []view.Executor) {
	var peaks []string
	if slices.ContainsFunc(executors, func(e view.Executor) bool { return e.MemoryPeaks != nil }) {
		peaks = []string{"PEAK", "LIVE", "BORROWED"}
	}
	var rows [][]string
	for _, e := range executors {
		code := ""
		if e.ExitStatus != nil {
			code = output.Itoa(*e.ExitStatus)
		}
		rows = append(rows, slices.Concat([]string{
			output.Itoa(e.ID), e.Condition(), t.Age(e.Changed), e.Worker, output.Itoa(e.Cores), units.MiB(e.MemoryMB),
		}, peakCells(e.MemoryPeaks)[:len(peaks)], []string{
			code, output.FirstLine(e.Message), output.Itoa(e.Profile), e.Host,
		}))
	}
	t.Rows(slices.Concat([]string{"EXECUTOR", "STATE", "FOR", "WORKER", "CORES", "MEMORY"}, peaks,
		[]string{"EXIT", "MESSAGE", "|", "PROFILE", "HOST"}), rows)
}

// peakCells returns the peak resident memory, live heap and loan; each is empty if it is 0.
func peakCells(p *view.MemoryPeaks) []string {
	cells := make([]string, 3)
	if p == nil {
		return cells
	}
	for i, mb := range []int32{p.ResidentMB, p.LiveMB, p.BorrowedMB} {
		if mb > 0 {
			cells[i] = units.MiB(mb)
		}
	}
	return cells
}

// FindApp fetches an application with its executors.
func FindApp(ctx context.Context, cl *client.Client, id string, stale bool) (*view.AppDetail, error) {
	reply, err := cl.Admin().ShowApp(ctx, &clusterpb.ShowAppRequest{Id: id, Stale: stale})
	return view.AppDetailOf(reply), err
}

// FindAppOrDriver fetches the application or else the driver with an ID. One of the two is nil.
func FindAppOrDriver(
	ctx context.Context, cl *client.Client, id string, stale bool,
) (*view.AppDetail, *view.DriverDetail, error) {
	a, err := FindApp(ctx, cl, id, stale)
	if status.Code(err) != codes.NotFound {
		return a, nil, err
	}
	d, err := FindDriver(ctx, cl, id, stale)
	if status.Code(err) == codes.NotFound {
		err = exit.Errorf(exit.NotFound, "application or driver %s not found (see spark.deploy.retainedApplications "+
			"and spark.deploy.retainedDrivers)", id)
	}
	return nil, d, err
}

// ExecutorTable renders the executors of an application.
func ExecutorTable(t *output.Table, e *view.ExecutorList) {
	executorRows(t, e.Executors)
	notListed(t, e.NotListed, "app executors "+e.App)
}

// PendingRows renders pending applications and drivers.
func PendingRows(t *output.Table, waiting []view.Pending) {
	var rows [][]string
	for _, w := range waiting {
		rows = append(rows, []string{cmp.Or(w.Driver, w.App), w.AppName, w.Cause, w.Reason})
	}
	t.Rows([]string{"WAITING", "NAME", "CAUSE", "REASON"}, rows)
}
