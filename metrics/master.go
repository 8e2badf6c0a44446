package metrics

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/web"
)

// MasterDeps is what a Master reads.
type MasterDeps struct {
	State   func() *fsm.State
	Leading func() bool // whether this master does the leader's work
	Raft    func() raftnode.Stats
	Cluster func() web.Cluster
	// Ready returns why this master can serve no request now. A follower is ready while it reaches a
	// leader.
	Ready func(ctx context.Context) error
}

// Master holds the metrics of a master.
type Master struct {
	deps MasterDeps
	*registry

	commitSeconds, passSeconds prometheus.Observer
	submissions                *prometheus.CounterVec
	messages                   *prometheus.CounterVec
	refused                    *prometheus.CounterVec
	preemptions                *prometheus.CounterVec
	leader                     leaderMetrics
}

// latency is for what takes milliseconds, wait for what people wait for, both in seconds.
var (
	latency = []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}
	wait    = []float64{.1, .25, .5, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600, 14_400}
)

// NewMaster returns the metrics of a master.
func NewMaster(d MasterDeps) *Master {
	r := newRegistry("master")
	m := &Master{deps: d, registry: r,
		commitSeconds: r.histogram("raft_commit_seconds",
			"Time from the proposal of a log entry by this leader until it was committed and applied.", latency),
		passSeconds: r.histogram("schedule_pass_seconds", "Time that one pass of the scheduler took.", latency),
		submissions: r.counterVec("submissions_total",
			"Submissions of drivers that came to this master: accepted, repeated (the driver of an earlier one was "+
				"returned), refused, or unavailable (no leader in time).", "result"),
		messages: r.counterVec("rpc_requests_total",
			"Messages of Spark's RPC that came to this master, by type and result: ok, refused or error.", "type",
			"code"),
		refused: r.counterVec("access_refused_total",
			"Requests that were refused because of who made them, by port: grpc, web, rest or spark (Spark's "+
				"RPC, and HTTP on its port).", "port"),
		preemptions: r.counterVec("preemptions_total",
			"Executors that this leader has preempted, by action (preempted, killed after the grace period, or "+
				"observed in observe mode) and reason (fair_share, guarantee, priority, idle or hold).",
			"action", "reason"),
		leader: newLeaderMetrics(r, d.State),
	}
	for _, result := range []string{submissionAccepted, submissionRepeated, submissionRefused, submissionUnavailable} {
		m.submissions.WithLabelValues(result) // a rate needs the 0 before the first one
	}
	r.MustRegister(newRaftReadings(r, d), newClusterReadings(r, d))
	return m
}

// Handler serves the paths of this package, and all others by next.
func (m *Master) Handler(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", m.handler())
	mux.HandleFunc("GET /metrics/targets", m.targets)
	master := func() []sparkGauge { return sparkMaster(m.deps.State()) }
	sparkPaths(mux, map[string]func() []sparkGauge{
		"/metrics/master/":       master,
		"/metrics/":              master, // where "*.sink.prometheusServlet.path" has it
		"/metrics/applications/": func() []sparkGauge { return sparkApps(m.deps.State(), time.Now()) },
	})
	probes(mux, m.deps.Ready)
	return fallback(mux, next)
}

// fallback serves what mux does not know by next, without the redirects that a mux makes.
func fallback(mux *http.ServeMux, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := mux.Handler(r); pattern != "" {
			mux.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Committed records how long a log entry took.
func (m *Master) Committed(d time.Duration) { m.commitSeconds.Observe(d.Seconds()) }

// Planned records how long a pass of the scheduler took.
func (m *Master) Planned(d time.Duration) { m.passSeconds.Observe(d.Seconds()) }

// Preempted counts an executor that was preempted, killed after the grace period, or observed.
func (m *Master) Preempted(action, reason string) {
	m.preemptions.WithLabelValues(action, reason).Inc()
}

// Results of submissions.
const (
	submissionAccepted    = "accepted"
	submissionRepeated    = "repeated"
	submissionRefused     = "refused"
	submissionUnavailable = "unavailable"
)

// Submitted counts a submission. err is its error.
func (m *Master) Submitted(repeated bool, err error) {
	result := submissionAccepted
	switch {
	case fsm.RefusalCode(err) != fsm.CodeOK:
		result = submissionRefused
	case err != nil:
		result = submissionUnavailable
	case repeated:
		result = submissionRepeated
	}
	m.submissions.WithLabelValues(result).Inc()
}

// Refused counts a request that this master refused because of who made it.
func (m *Master) Refused(port string) { m.refused.WithLabelValues(port).Inc() }

// Received counts a message of Spark's RPC. kind is its type, of which there are as many as this
// program knows.
func (m *Master) Received(kind string, err error) {
	code := "ok"
	switch {
	case fsm.RefusalCode(err) != fsm.CodeOK:
		code = "refused"
	case err != nil:
		code = "error"
	}
	m.messages.WithLabelValues(kind, code).Inc()
}

// newRaftReadings reads what this master knows of itself.
func newRaftReadings(r *registry, d MasterDeps) *readings {
	s := &readings{registry: r}
	var (
		isLeader = s.gauge("raft_is_leader", "1 on the master that leads, 0 on the others.")
		hasLead  = s.gauge("raft_has_leader", "1 while this master knows of a leader.")
		term     = s.gauge("raft_term", "The term that this master is in.")
		contact  = s.gauge("raft_last_contact_seconds",
			"Time since this master heard from the leader; 0 on the leader, and not exported before the first contact.")
		last      = s.gauge("raft_last_index", "The newest entry in the log of this master.")
		committed = s.gauge("raft_commit_index", "The newest entry that this master knows to be committed.")
		commands  = s.counter("raft_commands_total", "Commands that this master has committed as leader.")
		changes   = s.counter("leader_changes_total", "How often this master has learned of another leader.")
		stalled   = s.gauge("raft_disk_stalled", "1 while a write to this master's disk takes longer than it may.")
		full      = s.gauge("raft_disk_full",
			"1 while this master takes no command because its data directory has no free space.")
	)
	s.read = func(out chan<- prometheus.Metric) {
		r := d.Raft()
		isLeader.set(out, flag(d.Leading()))
		hasLead.set(out, flag(r.LeaderID != ""))
		term.set(out, float64(r.Term))
		if r.LastContact >= 0 {
			contact.set(out, r.LastContact.Seconds())
		}
		last.set(out, float64(r.Last))
		committed.set(out, float64(r.Commit))
		commands.set(out, float64(r.Commands))
		changes.set(out, float64(r.LeaderChanges))
		stalled.set(out, flag(r.Stalled))
		full.set(out, flag(r.NoSpace != ""))
	}
	return s
}

// clusterReadings are the figures of the cluster, which the leader exports.
type clusterReadings struct {
	readings
	deps MasterDeps

	tolerance, healthy, voters, lag, failover                           reading
	workers, suspected, quarantined, paused, cores, memory, units       reading
	apps, drivers, executors, waitingApps, waitingDrivers, pendingCores reading
}

func newClusterReadings(r *registry, d MasterDeps) *clusterReadings {
	c := &clusterReadings{readings: readings{registry: r}, deps: d}
	c.tolerance = c.gauge("quorum_failure_tolerance", "How many masters may fail now without loss of the quorum.")
	c.healthy = c.gauge("quorum_healthy", "1 while every master of the quorum is healthy.")
	c.voters = c.gauge("quorum_voters", "Masters that have a vote.")
	c.lag = c.gauge("raft_member_lag_entries", "Log entries that a master is behind the leader.", "master")
	c.failover = c.gauge("failover_seconds",
		"How long no command was taken at the last change of the leader; not exported if that is not known.")
	c.workers = c.gauge("workers", "Workers by state; dead ones are listed for a while.", "state")
	c.suspected = c.gauge("workers_suspected", "Workers that do not answer and get nothing new until they do.")
	c.quarantined = c.gauge("workers_quarantined", "Workers that get nothing new because they failed repeatedly.")
	c.paused = c.gauge("worker_removals_paused",
		"1 while no worker is declared dead, because many fail at once and the leader may be the one that is cut off.")
	c.cores = c.gauge("cores",
		"Cores of workers: used by executors and drivers, free, or draining (free ones of drained workers).", "state")
	c.memory = c.gauge("memory_bytes", "Memory that workers offer, likewise.", "state")
	c.units = c.gauge("resource_units", "Custom resources such as GPUs, likewise.", "resource", "state")
	c.apps = c.gauge("apps", "Applications that have not ended, by state.", "state")
	c.drivers = c.gauge("drivers", "Drivers in cluster mode that have not ended, by state.", "state")
	c.executors = c.gauge("executors", "Executors that have not ended, by state.", "state")
	c.waitingApps = c.gauge("waiting_apps",
		"Applications that want executors and have none that they can use, by the reason why.", "reason")
	c.waitingDrivers = c.gauge("waiting_drivers", "Drivers that wait for a worker, by the reason why.", "reason")
	c.pendingCores = c.gauge("pending_cores",
		"Cores that would let all that waits begin: those of each waiting driver, and of one executor for each "+
			"application without any.", "reason")
	c.read = c.collect
	return c
}

func (c *clusterReadings) collect(out chan<- prometheus.Metric) {
	if !c.deps.Leading() {
		return
	}
	c.quorum(out)
	s, now := c.deps.State(), time.Now()
	if all := s.History().Failovers(); len(all) > 0 && all[len(all)-1].DurationUS > 0 {
		c.failover.set(out, float64(all[len(all)-1].DurationUS)/1e6)
	}
	c.capacity(out, s, now)
	c.work(out, s)
	c.waiting(out, s, now)
}

func (c *clusterReadings) quorum(out chan<- prometheus.Metric) {
	q := c.deps.Cluster()
	c.tolerance.set(out, float64(q.FailureTolerance))
	c.healthy.set(out, flag(q.Healthy))
	voters := 0
	for _, m := range q.Masters {
		if m.Voter {
			voters++
		}
		if m.Member {
			c.lag.set(out, float64(m.Lag), m.ID)
		}
	}
	c.voters.set(out, float64(voters))
}

// byState are amounts that are used, free, or free on drained workers.
type byState struct{ used, free, draining float64 }

func (b *byState) add(total, used int, state fsm.WorkerState) {
	b.used += float64(used)
	if state == fsm.WorkerAlive {
		b.free += float64(total - used)
	} else {
		b.draining += float64(total - used)
	}
}

func (b *byState) send(out chan<- prometheus.Metric, r reading, unit float64, labels ...string) {
	r.set(out, b.used*unit, append(labels, "used")...)
	r.set(out, b.free*unit, append(labels, "free")...)
	r.set(out, b.draining*unit, append(labels, "draining")...)
}

const mib = 1 << 20

// maxResources bounds the custom resources with figures of their own, as workers may name any. Those
// of further ones are added up as otherResources.
const (
	maxResources   = 20
	otherResources = "other"
)

func (c *clusterReadings) capacity(out chan<- prometheus.Metric, s *fsm.State, now time.Time) {
	states := map[fsm.WorkerState]int{fsm.WorkerAlive: 0, fsm.WorkerDead: 0, fsm.WorkerDecommissioned: 0}
	suspected, quarantined := 0, 0
	var cores, memory byState
	units := map[string]*byState{}
	for w := range s.Workers() {
		states[w.State]++
		if w.State != fsm.WorkerAlive && w.State != fsm.WorkerDecommissioned {
			continue
		}
		if w.Health().SuspectedSince != 0 {
			suspected++
		}
		if w.Health().QuarantinedUntil > now.UnixMilli() {
			quarantined++
		}
		cores.add(w.Cores, w.CoresUsed, w.State)
		memory.add(w.MemoryMB, w.MemoryUsedMB, w.State)
		for _, name := range slices.Sorted(maps.Keys(w.Resources)) {
			key := name
			if units[name] == nil && len(units) >= maxResources {
				key = otherResources
			}
			if units[key] == nil {
				units[key] = &byState{}
			}
			units[key].add(len(w.Resources[name]), len(w.ResourcesUsed[name]), w.State)
		}
	}
	for state, n := range states {
		c.workers.set(out, float64(n), label(state))
	}
	c.suspected.set(out, float64(suspected))
	c.quarantined.set(out, float64(quarantined))
	c.paused.set(out, flag(s.RemovalPause().Since != 0))
	cores.send(out, c.cores, 1)
	memory.send(out, c.memory, mib)
	for name, u := range units {
		u.send(out, c.units, 1, name)
	}
}

func (c *clusterReadings) work(out chan<- prometheus.Metric, s *fsm.State) {
	apps := map[fsm.AppState]int{fsm.AppWaiting: 0, fsm.AppRunning: 0}
	for a := range s.Apps() {
		apps[a.State]++
	}
	drivers := map[fsm.DriverState]int{fsm.DriverSubmitted: 0, fsm.DriverRunning: 0, fsm.DriverRelaunching: 0}
	for d := range s.Drivers() {
		drivers[d.State]++
	}
	executors := map[fsm.ExecutorState]int{fsm.ExecutorLaunching: 0, fsm.ExecutorRunning: 0,
		fsm.ExecutorDecommissioned: 0}
	for w := range s.Workers() {
		for e := range s.ExecutorsOn(w.ID) {
			executors[e.State]++
		}
	}
	for state, n := range apps {
		c.apps.set(out, float64(n), label(state))
	}
	for state, n := range drivers {
		c.drivers.set(out, float64(n), label(state))
	}
	for state, n := range executors {
		c.executors.set(out, float64(n), label(state))
	}
}

func (c *clusterReadings) waiting(out chan<- prometheus.Metric, s *fsm.State, now time.Time) {
	apps, drivers, cores := map[scheduler.Cause]map[string]bool{}, map[scheduler.Cause]int{}, map[scheduler.Cause]int{}
	for _, cause := range scheduler.Causes() {
		apps[cause] = map[string]bool{}
	}
	doubted := func(id string) bool {
		w, ok := s.Worker(id)
		return ok && (w.Health().SuspectedSince != 0 || w.Health().QuarantinedUntil > now.UnixMilli())
	}
	for _, w := range scheduler.Waiting(s, doubted, now.UnixMilli()) {
		if d, ok := s.Driver(w.DriverID); ok {
			drivers[w.Cause]++
			cores[w.Cause] += d.Cores
			continue
		}
		a, ok := s.App(w.AppID)
		if !ok {
			continue
		}
		apps[w.Cause][a.ID] = true // it may wait with several profiles
		if p, ok := a.Profile(w.Profile); ok && w.Cause != scheduler.DriverUnreachable {
			cores[w.Cause] += max(p.Cores, 1)
		}
	}
	for cause, ids := range apps {
		c.waitingApps.set(out, float64(len(ids)), label(cause))
		c.waitingDrivers.set(out, float64(drivers[cause]), label(cause))
		c.pendingCores.set(out, float64(cores[cause]), label(cause))
	}
}
