package metrics

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/prometheus/client_golang/prometheus"
)

// MasterDeps is what a Master reads.
type MasterDeps struct {
	State   func() *fsm.State
	Leading func() bool // whether this master does the leader's work
	Raft    func() raftnode.Stats
	Cluster func() view.Cluster
	// Scheduling returns the settings that the master schedules with. nil means the defaults.
	Scheduling func() scheduler.Settings
	// Ready returns why this master can serve no request now. A follower is ready while it reaches a
	// leader.
	Ready func(ctx context.Context) error
	// Progress returns whether the progress check fails for each of its causes, and the transfers that it has
	// caused. May be nil.
	Progress func() (failing map[string]bool, transfers uint64)
	// ClockSkew returns how far this master's clock is ahead of the majority's. May be nil.
	ClockSkew   func() time.Duration
	Credentials *authority.Credentials // nil without authentication
	// Servlets are served in addition to Spark's default paths.
	Servlets []config.MetricsServlet
}

// Master holds the metrics of a master.
type Master struct {
	deps MasterDeps
	*registry

	commitSeconds, passSeconds prometheus.Observer
	submissions                *prometheus.CounterVec
	messages                   *prometheus.CounterVec
	refused                    *prometheus.CounterVec
	preemptions, agents        *prometheus.CounterVec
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
			"Latency from proposing a log entry on this leader until it is committed and applied.", latency),
		passSeconds: r.histogram("schedule_pass_seconds", "Duration of a scheduler pass.", latency),
		submissions: r.counterVec("submissions_total",
			"Driver submissions received by this master, by result: accepted, repeated (a duplicate of an earlier "+
				"submission), refused, or unavailable (no leader before the timeout).", "result"),
		messages: r.counterVec("rpc_requests_total",
			"Spark RPC messages received by this master, by type and result (ok, refused, error).", "type",
			"code"),
		refused: r.counterVec("access_refused_total",
			"Requests denied by authentication or authorization, by port: grpc, web, rest or spark (Spark RPC "+
				"and HTTP on the same port).", "port"),
		preemptions: r.counterVec("preemptions_total",
			"Executors that this leader has preempted, by action (preempted, killed after the grace period, or "+
				"observed in observe mode) and reason (fair_share, guarantee, priority, idle, hold or loan).",
			"action", "reason"),
		agents: r.counterVec("worker_agent_restarts_total",
			"Worker agents that were replaced under this leader, by cause: reloaded, crashed or rolled-back.", "cause"),
		leader: newLeaderMetrics(r, d.State),
	}
	for _, result := range []string{submissionAccepted, submissionRepeated, submissionRefused, submissionUnavailable} {
		m.submissions.WithLabelValues(result) // a rate needs the 0 before the first one
	}
	for _, cause := range []fsm.AgentStart{fsm.AgentReloaded, fsm.AgentCrashed, fsm.AgentRolledBack} {
		m.agents.WithLabelValues(cause.String())
	}
	r.MustRegister(newRaftReadings(r, d), newClusterReadings(r, d), newQueueReadings(r, d),
		newServerReadings(r, d), newPoolReadings(r, d), newScheduleReadings(r, d),
		newCertificateReadings(r, d.Credentials))
	return m
}

// Handler serves the paths of this package, and all others by next.
func (m *Master) Handler(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", m.handler())
	mux.HandleFunc("GET /metrics/targets", m.targets)
	master := func() []sparkGauge { return sparkMaster(m.deps.State()) }
	apps := func() []sparkGauge { return sparkApps(m.deps.State(), time.Now()) }
	sparkPaths(mux, map[string]func() []sparkGauge{
		"/metrics/master/":       master,
		"/metrics/":              master, // where "*.sink.prometheusServlet.path" has it
		"/metrics/applications/": apps,
	})
	probes(mux, m.deps.Ready)
	sources := map[string]func() []sparkGauge{"master": master, "applications": apps}
	return withServlets(m.deps.Servlets, sources, fallback(mux, next))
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

// AgentReplaced counts a worker that has registered with a new agent.
func (m *Master) AgentReplaced(cause fsm.AgentStart) { m.agents.WithLabelValues(cause.String()).Inc() }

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
	case fsm.IsRefusal(err):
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
	case fsm.IsRefusal(err):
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
		isLeader = s.gauge("raft_is_leader", "1 on the leader, 0 on other masters.")
		hasLead  = s.gauge("raft_has_leader", "1 if this master knows the current leader.")
		term     = s.gauge("raft_term", "Current Raft term of this master.")
		contact  = s.gauge("raft_last_contact_seconds",
			"Time since the last contact with the leader; 0 on the leader, and absent before the first contact.")
		last      = s.gauge("raft_last_index", "Index of the last entry in this master's Raft log.")
		committed = s.gauge("raft_commit_index", "Highest log index that this master knows to be committed.")
		commands  = s.counter("raft_commands_total", "Commands committed by this master as leader.")
		changes   = s.counter("leader_changes_total", "Leader changes observed by this master.")
		stalled   = s.gauge("raft_disk_stalled", "1 if a write to this master's disk is stalled.")
		full      = s.gauge("raft_disk_full",
			"1 if this master rejects writes because the disk of its data directory is full.")
		stuck = s.gauge("raft_replication_stalled",
			"1 if this leader cannot commit, because its heartbeats reach a majority but its log entries do not.")
		failing = s.gauge("progress_check_failing", "1 if this master fails its progress check for this cause.",
			"cause")
		transfers = s.counter("progress_check_transfers_total",
			"Leadership transfers by this master because it failed its progress check.")
		skew = s.gauge("clock_skew_seconds",
			"How far this master's clock is ahead of a majority of the voters; negative if it is behind.")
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
		if d.ClockSkew != nil {
			skew.set(out, d.ClockSkew().Seconds())
		}
		if d.Progress != nil {
			causes, n := d.Progress()
			transfers.set(out, float64(n))
			for cause, fails := range causes {
				failing.set(out, flag(fails), cause)
			}
		}
		stuck.set(out, flag(r.NoProgress != ""))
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
	conditions, restarting, diskFull, broken                            reading
}

func newClusterReadings(r *registry, d MasterDeps) *clusterReadings {
	c := &clusterReadings{readings: readings{registry: r}, deps: d}
	c.tolerance = c.gauge("quorum_failure_tolerance",
		"Number of masters that can fail without loss of quorum or of a stored file.")
	c.healthy = c.gauge("quorum_healthy", "1 if all quorum members are healthy.")
	c.voters = c.gauge("quorum_voters", "Number of voting masters.")
	c.lag = c.gauge("raft_member_lag_entries", "Replication lag of a master, in log entries.", "master")
	c.failover = c.gauge("failover_seconds",
		"Duration of the last failover, during which no writes were accepted; absent if unknown.")
	c.workers = c.gauge("workers", "Workers by state, including recently dead workers.", "state")
	c.suspected = c.gauge("workers_suspected", "Unresponsive workers, which get no new work until they respond.")
	c.quarantined = c.gauge("workers_quarantined", "Workers that are quarantined after repeated failures.")
	c.restarting = c.gauge("workers_restarting", "Workers whose agent is being replaced; their work keeps running.")
	c.broken = c.gauge("workers_broken_installation", "Workers with an unusable Spark home or JDK.")
	c.diskFull = c.gauge("workers_disk_full", "Workers that get no new work because a disk is nearly full.")
	c.paused = c.gauge("worker_removals_paused",
		"1 if worker removal is paused because many workers failed at once and the leader may be partitioned.")
	c.cores = c.gauge("cores",
		"Worker cores, by state: used (allocated), free, or draining (unallocated on drained workers).", "state")
	c.memory = c.gauge("memory_bytes", "Worker memory in bytes, by state (used, free, draining).", "state")
	c.units = c.gauge("resource_units", "Custom resources such as GPUs, by name and state (used, free, draining).",
		"resource", "state")
	c.apps = c.gauge("apps", "Active applications, by state.", "state")
	c.conditions = c.gauge("apps_by_condition",
		"Active applications that are held, idle, or preempting (preempted executors have not exited yet).",
		"condition")
	c.drivers = c.gauge("drivers", "Active cluster-mode drivers, by state.", "state")
	c.executors = c.gauge("executors", "Active executors, by state.", "state")
	c.waitingApps = c.gauge("waiting_apps",
		"Pending applications, which request executors and have no usable one, by reason.", "reason")
	c.waitingDrivers = c.gauge("waiting_drivers", "Pending cluster-mode drivers, by reason.", "reason")
	c.pendingCores = c.gauge("pending_cores",
		"Cores needed to start all pending drivers and one executor of each pending application, by reason.", "reason")
	c.read = c.collect
	return c
}

func (c *clusterReadings) collect(out chan<- prometheus.Metric) {
	if !c.deps.Leading() {
		return
	}
	c.quorum(out)
	s, settings := c.deps.State(), scheduler.DefaultSettings()
	if c.deps.Scheduling != nil {
		settings = c.deps.Scheduling()
	}
	views := view.NewReader(s, settings, time.Now())
	if all := s.History().Failovers(); len(all) > 0 && all[len(all)-1].DurationUS > 0 {
		c.failover.set(out, float64(all[len(all)-1].DurationUS)/1e6)
	}
	c.capacity(out, s, views)
	c.work(out, s, views)
	c.waiting(out, views)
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

func (c *clusterReadings) capacity(out chan<- prometheus.Metric, s *fsm.State, views *view.Reader) {
	states := map[fsm.WorkerState]int{fsm.WorkerAlive: 0, fsm.WorkerDead: 0, fsm.WorkerDecommissioned: 0}
	var cores, memory byState
	units := map[string]*byState{}
	for w := range s.Workers() {
		states[w.State]++
		if w.State != fsm.WorkerAlive && w.State != fsm.WorkerDecommissioned {
			continue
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
	health := views.WorkerHealth()
	c.suspected.set(out, float64(len(health.Suspects)))
	c.quarantined.set(out, float64(len(health.Quarantined)))
	c.restarting.set(out, float64(len(health.Restarting)))
	c.broken.set(out, float64(len(health.Broken)))
	c.diskFull.set(out, float64(len(health.DiskFull)))
	c.paused.set(out, flag(health.RemovalPause != nil))
	cores.send(out, c.cores, 1)
	memory.send(out, c.memory, mib)
	for name, u := range units {
		u.send(out, c.units, 1, name)
	}
}

func (c *clusterReadings) work(out chan<- prometheus.Metric, s *fsm.State, views *view.Reader) {
	apps := map[fsm.AppState]int{fsm.AppWaiting: 0, fsm.AppRunning: 0}
	var held, idle, preempting float64
	for a := range s.Apps() {
		apps[a.State]++
		v := views.App(a)
		held += flag(v.GetHeldBy() != "")
		idle += flag(v.GetIdle())
		preempting += flag(v.GetPreempting())
	}
	c.conditions.set(out, held, "held")
	c.conditions.set(out, idle, "idle")
	c.conditions.set(out, preempting, "preempting")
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

func (c *clusterReadings) waiting(out chan<- prometheus.Metric, views *view.Reader) {
	for cause, t := range views.PendingTotals() {
		reason := strings.ToLower(cause)
		c.waitingApps.set(out, float64(t.Apps), reason)
		c.waitingDrivers.set(out, float64(t.Drivers), reason)
		c.pendingCores.set(out, float64(t.Cores), reason)
	}
}
