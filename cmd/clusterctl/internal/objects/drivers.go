package objects

import (
	"context"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// driverNote returns a remark for a driver's row, such as the reason why it waits.
func driverNote(d view.Driver) string {
	switch {
	case d.Exception != "":
		return output.FirstLine(d.Exception)
	case d.WaitsFor != "":
		return output.FirstLine(d.WaitsFor)
	case d.KillRequested && d.Ended == 0:
		return "kill requested"
	case d.StartRetry != nil:
		return "starting after " + output.FirstLine(d.StartRetry.Text())
	case d.Restarts > 0:
		return "restarts: " + output.FirstLine(d.RestartText())
	}
	return ""
}

// DriverTable renders a list of drivers.
func DriverTable(t *output.Table, d *view.DriverList) {
	var rows [][]string
	for _, d := range d.Drivers {
		rows = append(rows, []string{
			d.ID, d.Condition(), t.Age(d.Submitted), output.Itoa(d.Cores), units.MiB(d.MemoryMB), d.Worker, d.Program,
			d.AppName, d.Principal(), d.Placement(), driverNote(d), d.Run, d.Release, output.YesNo(d.Supervise),
			d.MainClass,
		})
	}
	admissionRows(t, []string{"DRIVER", "STATE", "AGE", "CORES", "MEMORY", "WORKER", "PROGRAM", "NAME", "USER",
		"QUEUE", "NOTE", "|", "RUN", "RELEASE", "SUPERVISED", "MAIN CLASS"}, rows)
	notListed(t, d.NotListed, "driver list")
}

// ListDrivers fetches the drivers that a filter selects.
func ListDrivers(ctx context.Context, cl *client.Client, stale bool, f view.Filter) (*view.DriverList, error) {
	reply, err := cl.Admin().ListDrivers(ctx, &clusterpb.ListDriversRequest{Stale: stale})
	return view.DriverListOf(reply, f), err
}

// FindDriver fetches a driver by its ID or that of one of its runs.
func FindDriver(ctx context.Context, cl *client.Client, id string, stale bool) (*view.DriverDetail, error) {
	reply, err := cl.Admin().ShowDriver(ctx, &clusterpb.ShowDriverRequest{Id: id, Stale: stale})
	return view.DriverDetailOf(reply), err
}

// DriverDetails renders a driver.
func DriverDetails(t *output.Table, d *view.DriverDetail) {
	t.Line("Driver      %s", d.ID)
	t.Line("State       %s", d.Condition())
	if len(d.Runs) > 1 {
		t.Line("Run         %s (run %d)", d.Run, len(d.Runs))
	}
	t.Line("Program     %s", output.Cell(d.Program))
	t.Line("Main class  %s", output.Cell(d.MainClass))
	t.Line("Name        %s", output.Cell(d.AppName))
	if d.Service != nil {
		t.Line("Server      %s", output.Cell(d.ServerLabel()))
	}
	attributeLines(t, d.Attributes())
	t.Line("Needs       %s, %s, %s", units.Plural(d.Cores, "core"), units.MiB(d.MemoryMB), d.Release)
	if d.DiskBytes > 0 {
		t.Line("Disk        %s", units.Bytes(d.DiskBytes))
	}
	t.Line("Supervised  %s", output.YesNo(d.Supervise))
	t.Line("Worker      %s", output.Cell(d.Worker))
	t.Line("Submitted   %s ago", t.Age(d.Submitted))
	if d.Started != 0 {
		t.Line("Started     %s ago", t.Age(d.Started))
	}
	if d.Ended != 0 {
		t.Line("Ended       %s ago", t.Age(d.Ended))
	}
	for _, a := range d.Apps {
		t.Line("Application %s", a)
	}
	if d.WaitsFor != "" {
		t.Line("Pending     %s", d.WaitsFor)
	}
	if d.KillRequested && d.Ended == 0 {
		t.Line("Note        kill requested")
	}
	if d.Exception != "" {
		t.Line("Exception")
		for line := range strings.SplitSeq(d.Exception, "\n") {
			t.Line("%s", line)
		}
	}
}
