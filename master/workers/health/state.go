package health

import "time"

// All times in this file are readings of termClock.

// state is the leader's conclusion about a live worker.
type state uint8

const (
	joining      state = iota // it has not found this leader yet
	healthy                   // its messages arrive
	suspect                   // it is silent or has no session, and the cause is unknown
	unreachable               // it is silent, and a probe has failed
	disconnected              // it is silent, although its agent responds to probes
	restarting                // its supervisor is between two agents
	exited                    // its reaper has killed everything that it ran
)

// silent reports whether a worker in this state has stopped sending.
func (s state) silent() bool { return s != joining && s != healthy }

// status is everything that decide remembers about a worker.
type status struct {
	state   state
	reason  string        // why it has entered a silent state
	contact time.Duration // when its timeout began

	// These describe its present silence, or its last one.
	blameless    bool // it does not count towards a quarantine
	wideOutage   bool // most workers were unreachable at the same time
	mayHoldExits bool // drivers may have exited that it could not report
}

// observation is what the leader knows at one moment, about a worker and about itself.
type observation struct {
	now time.Duration

	// The worker's connection.
	session    bool
	quiet      time.Duration // how long the leader has been waiting for its next message
	quietLimit time.Duration
	heard      bool        // it has sent a message in this term
	spoke      bool        // it has sent a message in its present state
	probe      probeResult // of the last probe since its last message

	// The worker's replicated record.
	stock             bool   // it is a stock Spark Worker
	leaving           bool   // its pool is stopping it
	recordedSuspicion string // the reason; empty if there is none
	recordedRestart   bool
	work              work // only observed after a failed probe

	// The leader.
	isolation       isolation
	stalled         bool          // its process has just stood still
	removalsPaused  bool          // see nextPause
	timeout         time.Duration // spark.worker.timeout
	reconnectPeriod time.Duration // see reconnectPeriod
}

// work is what the state has on a worker.
type work struct {
	executors, shuffleFiles bool
	drivers                 bool // including servers
	jobs                    bool // drivers whose exit is a result
	// replaceAfter is the silence after which something may be replaced early; 0 for never.
	replaceAfter time.Duration
}

func (w work) empty() bool { return !w.executors && !w.shuffleFiles && !w.drivers }

// outcome is how a probe or a ping has ended.
type outcome uint8

const (
	notProbed      outcome = iota
	responded              // the agent has responded promptly
	respondedLate          // the agent was paused, or is overloaded
	betweenAgents          // the supervisor has responded
	reaped                 // the reaper has responded
	refused                // nothing listens, or a firewall rejects the connection
	timedOut               // or any other failure on the network
	notSent                // for example, the worker's name has no address
	outOfResources         // this master could not have accepted a session either
)

// probeResult is the result of a probe or a ping.
type probeResult struct {
	outcome outcome
	err     error
	began   time.Duration
	ended   time.Duration
	streak  time.Duration // since the end of the first probe in a row that had this outcome
}

func (p probeResult) failed() bool { return p.outcome == refused || p.outcome == timedOut }

func (p probeResult) agentResponded() bool {
	return p.outcome == responded || p.outcome == respondedLate
}

// check is how a worker is examined.
type check uint8

const (
	noCheck   check = iota
	sendProbe       // on a new connection
	sendPing        // on the open connection of a stock Spark Worker, whose heartbeats are rare
)

// action is a change of the replicated state.
type action uint8

const (
	noAction action = iota
	recordSuspicion
	clearSuspicion
	recordRestart
	clearRestart
	replaceEarly  // ask witnesses, and give up the executors whose limit has passed
	loseExecutors // they have been killed
	markStopped
	markLost
)

// decision is what to do about a worker. An action is repeated until the observations show its effect.
type decision struct {
	check   check
	action  action
	failure Failure // of markStopped and markLost
}
