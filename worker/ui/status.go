package ui

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/internal/web/sparkjson"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/launch"
)

// Status is what the worker's pages show.
type Status struct {
	ID             string
	Host           string
	MasterURL      string // spark://host:port; "" without a leader
	MasterWebUIURL string
	ReverseProxy   bool // spark.ui.reverseProxy: browsers reach the pages of drivers through a master
	Cores          int
	MemoryMiB      int
	Resources      map[string][]string // all addresses by name
	Running        []launch.ExecutorInfo
	Finished       []launch.ExecutorInfo
	// Drivers use the worker's resources as executors do. They are only shown on the HTML page:
	// Spark's JSON does not contain them.
	Drivers         []launch.DriverInfo
	FinishedDrivers []launch.DriverInfo
	Usage           *clusterpb.WorkerUsage // what they really use, as measured last; nil: not measured yet
}

// used returns the CPU time in each second and the memory that all that runs really uses; ok is false
// if that is not known.
func (s Status) used() (cores float64, memory int64, ok bool) {
	add := func(u *clusterpb.ProcessUsage) {
		cores += u.GetCores()
		memory += u.GetMemoryBytes()
	}
	for _, e := range s.Usage.GetExecutors() {
		add(e.GetUsage())
	}
	for _, d := range s.Usage.GetDrivers() {
		add(d.GetUsage())
	}
	return cores, memory, s.Usage != nil
}

// usedBy returns what an executor or a run of a driver really uses, in words.
func (s Status) usedBy(appID string, executor int, run string) string {
	for _, e := range s.Usage.GetExecutors() {
		if run == "" && e.GetAppId() == appID && int(e.GetExecutorId()) == executor {
			return usageText(e.GetUsage())
		}
	}
	for _, d := range s.Usage.GetDrivers() {
		if run != "" && d.GetRunId() == run {
			return usageText(d.GetUsage())
		}
	}
	return ""
}

func usageText(u *clusterpb.ProcessUsage) string {
	return fmt.Sprintf("%.1f cores, %s", u.GetCores(), layout.Size(u.GetMemoryBytes()))
}

func (s Status) coresUsed() (sum int) {
	for _, e := range s.Running {
		sum += e.Spec.Cores
	}
	for _, d := range s.Drivers {
		sum += d.Spec.Cores
	}
	return min(sum, s.Cores) // an idle executor may have lent its cores
}

func (s Status) memoryUsed() (sum int) {
	for _, e := range s.Running {
		sum += e.Spec.MemoryMiB + e.Spec.NonHeap.CountedMB()
	}
	for _, d := range s.Drivers {
		sum += d.Spec.MemoryMiB + d.Spec.NonHeap.CountedMB()
	}
	return sum
}

// resourcesUsed has an entry for each resource of the worker, used or not.
func (s Status) resourcesUsed() map[string][]string {
	used := make(map[string][]string, len(s.Resources))
	for name := range s.Resources {
		used[name] = nil
	}
	add := func(resources map[string][]string) {
		for name, addresses := range resources {
			used[name] = append(used[name], addresses...)
		}
	}
	for _, e := range s.Running {
		add(e.Spec.Resources)
	}
	for _, d := range s.Drivers {
		add(d.Spec.Resources)
	}
	return used
}

// document returns the same document as Spark's JsonProtocol.writeWorkerState.
func (s Status) document(secret *regexp.Regexp) sparkjson.Object {
	return sparkjson.Object{
		{Key: "id", Value: s.ID},
		{Key: "masterurl", Value: s.MasterURL},
		{Key: "masterwebuiurl", Value: s.MasterWebUIURL},
		{Key: "cores", Value: s.Cores},
		{Key: "coresused", Value: s.coresUsed()},
		{Key: "memory", Value: s.MemoryMiB},
		{Key: "memoryused", Value: s.memoryUsed()},
		{Key: "resources", Value: resourcesObject(s.Resources)},
		{Key: "resourcesused", Value: resourcesObject(s.resourcesUsed())},
		{Key: "executors", Value: executorList(s.Running, secret)},
		{Key: "finishedexecutors", Value: executorList(s.Finished, secret)},
	}
}

// visibleTo returns what the caller of a context may see. A worker does not know the readers of an
// application, so restricted users get no commands, failure messages or UI addresses here.
func (s Status) visibleTo(ctx context.Context) Status {
	if access.ReadsAll(ctx) {
		return s
	}
	for _, list := range []*[]launch.ExecutorInfo{&s.Running, &s.Finished} {
		*list = slices.Clone(*list)
		for i := range *list {
			e := &(*list)[i]
			e.Spec.Command, e.Spec.App.UIURL = messages.Command{}, ""
			if e.Report.Message != launch.StopRequested {
				e.Report.Message = ""
			}
		}
	}
	for _, list := range []*[]launch.DriverInfo{&s.Drivers, &s.FinishedDrivers} {
		*list = slices.Clone(*list)
		for i := range *list {
			(*list)[i].Report.Message = ""
		}
	}
	return s
}

func resourcesObject(resources map[string][]string) sparkjson.Object {
	o := sparkjson.Object{}
	for _, name := range slices.Sorted(maps.Keys(resources)) {
		o = append(o, sparkjson.Member{Key: name, Value: sparkjson.Object{
			{Key: "name", Value: name}, {Key: "addresses", Value: resources[name]},
		}})
	}
	return o
}

func executorList(list []launch.ExecutorInfo, secret *regexp.Regexp) []sparkjson.Object {
	var out []sparkjson.Object
	for _, e := range list {
		out = append(out, sparkjson.Object{
			{Key: "id", Value: e.Spec.ExecID},
			{Key: "memory", Value: e.Spec.MemoryMiB},
			{Key: "resources", Value: resourcesObject(e.Spec.Resources)},
			{Key: "appid", Value: e.Spec.AppID},
			{Key: "appdesc", Value: appDescription(e.Spec, secret)},
		})
	}
	return out
}

func appDescription(spec launch.ExecutorSpec, secret *regexp.Regexp) sparkjson.Object {
	var demands []sparkjson.Object
	for _, r := range spec.App.ResourcesPerExecutor {
		demands = append(demands, sparkjson.Object{{Key: "name", Value: r.Name}, {Key: "amount", Value: r.Amount}})
	}
	return sparkjson.Object{
		{Key: "name", Value: spec.App.Name},
		{Key: "cores", Value: spec.App.MaxCores},
		{Key: "memoryperexecutor", Value: spec.App.MemoryPerExecutorMiB},
		{Key: "resourcesperexecutor", Value: demands},
		{Key: "memoryperslave", Value: spec.App.MemoryPerExecutorMiB},
		{Key: "resourcesperslave", Value: demands},
		{Key: "user", Value: spec.App.User},
		{Key: "command", Value: commandText(spec.Command, secret)},
	}
}

// commandText returns the Scala toString of Spark's Command. Java options and environment values
// that look secret are redacted. Spark does so for options from 4.1 on; older releases show
// everything.
func commandText(c messages.Command, secret *regexp.Regexp) string {
	var env []string
	for _, key := range slices.Sorted(maps.Keys(c.Environment)) {
		env = append(env, key+" -> "+launch.RedactValue(secret, key, c.Environment[key]))
	}
	join := func(list []string) string { return strings.Join(list, ", ") }
	return fmt.Sprintf("Command(%s,List(%s),Map(%s),ArraySeq(%s),ArraySeq(%s),ArraySeq(%s))", c.MainClass,
		join(launch.RedactArgs(secret, c.Arguments)), join(env), join(c.ClassPath), join(c.LibraryPath),
		join(launch.RedactArgs(secret, c.JavaOpts)))
}
