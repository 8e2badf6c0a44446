package web

import (
	"cmp"
	"iter"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/sparkjson"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// jsonField is MasterPage's pattern: letters only, whatever follows them.
var jsonField = regexp.MustCompile(`^/json/([a-zA-Z]+)`)

// consistent serves requests for a view of the replicated state. With ?consistency=linearizable the
// state has all that was committed before the request came, on whichever master it came; without it
// the answer is what this master has applied, which may be slightly behind.
func consistent(m Master, next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("consistency") == "linearizable" {
			if err := m.ReadBarrier(r.Context()); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
		}
		next(w, r)
	})
}

// JSONHandler serves GET /json/ and GET /json/<field> (the latter as Spark 4.x; 3.5 gave the whole
// document).
func JSONHandler(m Master, now func() time.Time) http.Handler {
	return consistent(m, func(w http.ResponseWriter, r *http.Request) {
		at := now()
		s := m.State()
		views := view.NewReader(s, m.Scheduling(), at).For(r.Context())
		doc := document(m, s, views, at)
		if f := jsonField.FindStringSubmatch(r.URL.Path); f != nil {
			doc = field(s, views, doc, f[1])
		}
		h := w.Header()
		h.Set("Content-Type", "text/json;charset=utf-8")
		h.Set("Cache-Control", "no-cache, no-store, must-revalidate")
		h.Set("X-Frame-Options", "SAMEORIGIN")
		h.Set("X-XSS-Protection", "1; mode=block")
		h.Set("X-Content-Type-Options", "nosniff")
		_, _ = w.Write([]byte(doc.String())) // fails only if the client has disconnected
	})
}

func field(s *fsm.State, views *view.Reader, doc sparkjson.Object, name string) sparkjson.Object {
	if name == "clusterutilization" {
		return utilizationJSON(s.WaitingDriverCount(), views.WorkerTotals())
	}
	v, ok := doc.Get(name)
	if !ok {
		v = ""
	}
	return sparkjson.Object{{Key: name, Value: v}}
}

// document is JsonProtocol.writeMasterState.
func document(m Master, s *fsm.State, views *view.Reader, now time.Time) sparkjson.Object {
	t := views.WorkerTotals()
	status := "STANDBY"
	if m.Leading() {
		status = "ALIVE"
	}
	workers, resources, used := []sparkjson.Object{}, []sparkjson.Object{}, []sparkjson.Object{}
	for w := range s.Workers() {
		workers = append(workers, worker(w, m.LastHeartbeat(w.ID)))
		if w.State == fsm.WorkerAlive {
			resources = append(resources, resourceMap(w.Resources))
			used = append(used, resourceMap(fullUse(w)))
		}
	}
	active, completed := []sparkjson.Object{}, []sparkjson.Object{}
	for _, a := range views.Apps() {
		to := &active
		if a.State.Ended() {
			to = &completed
		}
		*to = append(*to, app(a, view.AppOf(views.App(a)), now))
	}
	return sparkjson.Object{
		{Key: "url", Value: m.URL()},
		{Key: "workers", Value: workers},
		{Key: "aliveworkers", Value: int(t.GetAlive())},
		{Key: "cores", Value: t.GetCores()},
		{Key: "coresused", Value: t.GetCoresUsed()},
		{Key: "memory", Value: t.GetMemoryMb()},
		{Key: "memoryused", Value: t.GetMemoryUsedMb()},
		{Key: "resources", Value: resources},
		{Key: "resourcesused", Value: used},
		{Key: "activeapps", Value: active},
		{Key: "completedapps", Value: completed},
		{Key: "activedrivers", Value: drivers(views, s.Drivers())},
		{Key: "completeddrivers", Value: drivers(views, s.CompletedDrivers())},
		{Key: "status", Value: status},
	}
}

// utilizationJSON is JsonProtocol.writeClusterUtilization (Spark 4.0).
func utilizationJSON(waitingDrivers int, t *clusterpb.WorkerTotals) sparkjson.Object {
	percent := func(used, all int64) int64 {
		if all == 0 {
			return 100
		}
		return 100 * used / all
	}
	return sparkjson.Object{
		{Key: "waitingDrivers", Value: waitingDrivers},
		{Key: "cores", Value: t.GetCores()},
		{Key: "coresused", Value: t.GetCoresUsed()},
		{Key: "coresutilization", Value: percent(t.GetCoresUsed(), t.GetCores())},
		{Key: "memory", Value: t.GetMemoryMb()},
		{Key: "memoryused", Value: t.GetMemoryUsedMb()},
		{Key: "memoryutilization", Value: percent(t.GetMemoryUsedMb(), t.GetMemoryMb())},
	}
}

func worker(w *fsm.Worker, heartbeat int64) sparkjson.Object {
	used, free := fullUse(w), map[string][]string{}
	for name, addrs := range w.Resources {
		free[name] = slices.DeleteFunc(slices.Clone(addrs),
			func(a string) bool { return slices.Contains(used[name], a) })
	}
	return sparkjson.Object{
		{Key: "id", Value: w.ID},
		{Key: "host", Value: w.Host},
		{Key: "port", Value: w.Port},
		{Key: "webuiaddress", Value: w.WebUIURL},
		{Key: "cores", Value: w.Cores},
		{Key: "coresused", Value: w.CoresUsed},
		{Key: "coresfree", Value: w.CoresFree()},
		{Key: "memory", Value: w.MemoryMB},
		{Key: "memoryused", Value: w.MemoryUsedMB},
		{Key: "memoryfree", Value: w.MemoryFreeMB()},
		{Key: "resources", Value: resourceMap(w.Resources)},
		{Key: "resourcesused", Value: resourceMap(used)},
		{Key: "resourcesfree", Value: resourceMap(free)},
		{Key: "state", Value: w.State.String()},
		{Key: "lastheartbeat", Value: max(heartbeat, w.Registered)},
	}
}

// fullUse returns the use of every resource of a worker, 0 included.
func fullUse(w *fsm.Worker) map[string][]string {
	used := map[string][]string{}
	for name := range w.Resources {
		used[name] = w.ResourcesUsed[name]
	}
	return used
}

func resourceMap(r map[string][]string) sparkjson.Object {
	out := sparkjson.Object{}
	for _, name := range slices.Sorted(maps.Keys(r)) {
		out = append(out, sparkjson.Member{Key: name, Value: sparkjson.Object{
			{Key: "name", Value: name}, {Key: "addresses", Value: append([]string{}, r[name]...)},
		}})
	}
	return out
}

func app(a *fsm.App, v view.App, now time.Time) sparkjson.Object {
	needs := []sparkjson.Object{}
	for _, r := range a.Profiles[0].Resources {
		needs = append(needs, sparkjson.Object{{Key: "name", Value: r.Name}, {Key: "amount", Value: r.Amount}})
	}
	return append(sparkjson.Object{
		{Key: "id", Value: v.ID},
		{Key: "starttime", Value: int64(v.Submitted)},
		{Key: "name", Value: v.Name},
		{Key: "cores", Value: int(v.Cores)},
		{Key: "user", Value: v.User},
		{Key: "memoryperexecutor", Value: int(v.MemoryMB)},
		{Key: "memoryperslave", Value: int(v.MemoryMB)},
		{Key: "resourcesperexecutor", Value: needs},
		{Key: "resourcesperslave", Value: needs},
		{Key: "submitdate", Value: javaDate(v.Submitted)},
		{Key: "state", Value: v.State},
		{Key: "duration", Value: v.Duration(now.UnixMilli())},
	}, extraKeys(v.Attributes())...)
}

func drivers(views *view.Reader, all iter.Seq[*fsm.Driver]) []sparkjson.Object {
	out := []sparkjson.Object{}
	for d := range all {
		v := view.DriverOf(views.Driver(d))
		out = append(out, append(sparkjson.Object{
			{Key: "id", Value: v.ID},
			{Key: "starttime", Value: strconv.FormatInt(int64(v.Submitted), 10)},
			{Key: "state", Value: v.State},
			{Key: "cores", Value: int(v.Cores)},
			{Key: "memory", Value: int(v.MemoryMB)},
			{Key: "resources", Value: resourceMap(d.Resources)},
			{Key: "submitdate", Value: javaDate(v.Submitted)},
			{Key: "worker", Value: cmp.Or(v.Worker, "None")},
			{Key: "mainclass", Value: v.MainClass},
		}, extraKeys(v.Attributes())...))
	}
	return out
}

// extraKeys returns the keys that Spark does not have. Attributes omit defaults, so that the document of a
// cluster without users and queues is exactly Spark's.
func extraKeys(attributes []view.Attribute) (out sparkjson.Object) {
	for _, a := range attributes {
		if a.Key != "" {
			out = append(out, sparkjson.Member{Key: a.Key, Value: a.Value})
		}
	}
	return out
}

// javaDate formats a time as java.util.Date.toString does, in the time zone of this process.
func javaDate(t view.Time) string {
	return time.UnixMilli(int64(t)).Format("Mon Jan 02 15:04:05 MST 2006")
}
