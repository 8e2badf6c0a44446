package machine

import (
	"context"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Config says what there is to examine on this machine.
type Config struct {
	Dirs []Dir
	Env  config.Env // of the processes that are started here
	// Java finds the java of a Spark home's processes, or that of Env for "". It is nil if none is needed.
	Java  func(home string) (path string, _ error)
	Homes []*clusterpb.InstalledSpark
	// NeedsPython is set where PySpark may run.
	NeedsPython bool
	// ServesConnect is set on a master with a Spark Connect gateway.
	ServesConnect bool
	// SavedTables returns the warehouses and metastores in a worker's work directory; nil on masters.
	SavedTables func() []string
	// Storage describes the storage directory of a worker; nil on masters.
	Storage func() *clusterpb.StorageReport
	// ClassData returns the state of a worker's class data archives; nil on masters.
	ClassData func() []*clusterpb.ClassDataArchive
	// Protections are what separates users on a worker; nil on masters.
	Protections []*clusterpb.Protection
	// Ports counts the connections of a master; nil on workers.
	Ports func() []*clusterpb.PortConnections
}

// Dir is a directory in use, and what for.
type Dir struct{ Purpose, Path string }

// maxSavedTables is the number of warehouses and metastores that a report names.
const maxSavedTables = 20

// Timeout bounds everything that is examined together.
const Timeout = 10 * time.Second

// Examine returns the findings, within Timeout.
func (c *Config) Examine(ctx context.Context, r *clusterpb.ExamineMachine) *clusterpb.MachineReport {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	out := &clusterpb.MachineReport{Id: r.GetId(), Version: version.String(), ServesConnect: c.ServesConnect}
	out.Hostname, _ = os.Hostname() // only shown
	var all sync.WaitGroup
	all.Go(func() { out.Dialed = dialAll(ctx, r) })
	if !r.GetDialOnly() {
		all.Go(func() { out.Java, out.Homes = c.findJavas(ctx) })
		all.Go(func() {
			if out.Python = c.findPython(ctx); out.Python.GetVersion() != "" {
				out.MissingPythonPackages = c.missingPackages(ctx, out.Python.GetPath(), udfPackages)
			}
		})
		c.resources(out)
	}
	all.Wait()
	out.ClockUs, out.TookUs = time.Now().UnixMicro(), time.Since(began).Microseconds()
	return out
}

func (c *Config) resources(out *clusterpb.MachineReport) {
	out.Cores, out.Protections = int32(runtime.NumCPU()), c.Protections
	if c.ClassData != nil {
		out.ClassData = c.ClassData()
	}
	out.SharedDerby, out.Libraries = c.sharedDerby(), c.libraries()
	if c.Storage != nil {
		out.Storage = c.Storage()
	}
	if c.SavedTables != nil {
		all := c.SavedTables()
		out.SavedTablesCount = int32(len(all))
		for _, dir := range all[:min(len(all), maxSavedTables)] {
			out.SavedTables = append(out.SavedTables, strings.ToValidUTF8(dir, "?")) // an application has named it
		}
	}
	c.examineHost(out)
	if c.Ports != nil {
		out.Ports = c.Ports()
	}
}

// Compare sets how far the clock of a report is ahead of this machine's. The request for it was sent
// at a time of this machine, and the report has just been received. A report that was passed on
// has been compared with the clock of who passed it on; the two differences are added.
func Compare(r *clusterpb.MachineReport, sent time.Time) {
	received := time.Now()
	travelled := max(received.Sub(sent)-time.Duration(r.GetTookUs())*time.Microsecond, 0)
	r.AheadUs += time.UnixMicro(r.GetClockUs()).Sub(received.Add(-travelled / 2)).Microseconds()
	r.UncertainUs += (travelled / 2).Microseconds()
}

// PassOn prepares a report of another machine, which was compared, for who asked this machine at a
// time.
func PassOn(r *clusterpb.MachineReport, asked time.Time) *clusterpb.MachineReport {
	r.ClockUs, r.TookUs = time.Now().UnixMicro(), time.Since(asked).Microseconds()
	return r
}
