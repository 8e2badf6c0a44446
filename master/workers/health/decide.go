package health

import (
	"fmt"
	"time"
)

const (
	// minSilence is how long a worker must be silent before a failed probe makes it unreachable.
	minSilence = 1200 * time.Millisecond
	// reconnectGrace is how long a new leader does not probe workers that have no session, and
	// silenceGrace how long it gives nothing up for silence.
	reconnectGrace = time.Second
	silenceGrace   = 5 * time.Second
	// searchTime is how long a running agent may need to find the leader: it can spend 5 s on an attempt
	// that fails, and then pause for 1 s.
	searchTime = 7 * time.Second
	// A worker is disconnected after disconnectedSilence, if its agent has responded to probes for
	// disconnectedProof. A single response may be that of an agent that has just resumed.
	disconnectedSilence = 2 * time.Second
	disconnectedProof   = 750 * time.Millisecond
)

const (
	disconnectedReason = "not connected to the leader, although it responds to probes; " +
		"check firewalls between the worker and the masters"
	refusedReason = "no heartbeats, and its port refuses connections: its process is gone, or a firewall rejects them"
	exitedReason  = "its process is gone, and its reaper has killed its executors and drivers"
)

// decide returns a worker's next status, and what to do about the worker. It is a pure function.
func decide(w status, o observation) (status, decision) {
	w = w.next(o)
	d := decision{check: w.check(o)}
	if d.action, d.failure = w.removal(o); d.action == noAction {
		d.action = w.upkeep(o)
	}
	return w, d
}

// next returns the status that follows from an observation.
func (w status) next(o observation) status {
	if w.state == healthy {
		w.mayHoldExits = false
		if !o.session && o.quiet < o.quietLimit {
			w.contact = o.now // its session has only just ended
		}
	}
	to, reason := w.transition(o)
	if to != w.state {
		if w.state == healthy {
			w.blameless, w.wideOutage = false, false
		}
		w.state, w.reason = to, reason
	}
	if w.state == healthy {
		w.contact = o.now - o.quiet
		return w
	}
	if o.probe.outcome == outOfResources {
		w.contact = o.now
	}
	leaderAtFault := o.isolation != connected || o.stalled || o.now < silenceGrace
	w.blameless = w.blameless || leaderAtFault || w.state == disconnected || w.state == restarting
	w.wideOutage = w.wideOutage || o.isolation == cutOff
	// A port also refuses connections while the reaper is at work, which is no partition.
	partitioned := w.state == unreachable && o.probe.outcome == timedOut
	w.mayHoldExits = w.mayHoldExits || partitioned || w.state == disconnected
	return w
}

// transition returns the next state, and the reason for entering it. The first case that applies decides.
func (w status) transition(o observation) (state, string) {
	missedPings := o.stock && o.probe.outcome == timedOut && o.probe.streak > 0
	overdue := !o.session || o.quiet >= o.quietLimit || missedPings
	needsMessage := w.state.silent() && w.state != suspect && !o.spoke
	switch {
	case w.state == exited, overdue && o.probe.outcome == reaped:
		return exited, exitedReason
	case o.probe.outcome == betweenAgents:
		return restarting, ""
	case !overdue && !needsMessage && o.probe.outcome != timedOut:
		return healthy, ""
	case overdue && o.probe.failed() && o.now-w.contact >= minSilence:
		return unreachable, unreachableReason(o.probe)
	case overdue && w.state != restarting && o.cannotConnect():
		return disconnected, disconnectedReason
	case w.state == healthy && !o.session:
		return suspect, "its session has ended"
	case w.state == healthy:
		return suspect, fmt.Sprintf("silent for %.1f s", o.quiet.Seconds())
	}
	return w.state, w.reason
}

func unreachableReason(p probeResult) string {
	if p.outcome == refused {
		return refusedReason
	}
	return fmt.Sprintf("no heartbeats, and a probe has failed: %v", p.err)
}

// cannotConnect reports whether an agent is running, and has had the time to reach this leader. A stock Spark
// Worker does not search for the leader.
func (o observation) cannotConnect() bool {
	limit := disconnectedSilence
	if !o.heard {
		limit = searchTime
	}
	running := o.probe.outcome == responded && o.probe.streak >= disconnectedProof
	return running && !o.stock && !o.leaving && o.quiet >= limit+o.reconnectPeriod
}

func (w status) check(o observation) check {
	switch {
	case w.state == exited:
		return noCheck
	case o.stock && o.session && o.quiet < o.quietLimit:
		return sendPing
	case w.state == healthy, w.state == joining && o.now < max(reconnectGrace, o.reconnectPeriod):
		return noCheck
	}
	return sendProbe
}

// removal returns markStopped or markLost if the worker is to be DEAD, and otherwise noAction.
func (w status) removal(o observation) (action, Failure) {
	silence := o.now - w.contact
	down := o.probe.failed() || w.state == exited
	switch {
	case w.state == healthy:
	case down && o.leaving && o.work.empty():
		return markStopped, Failure{Reason: "its pool has stopped it"}
	case w.state == exited:
		// Its disk may have the exit of a driver that would otherwise run again.
		awaited := w.mayHoldExits && o.work.jobs && silence < o.timeout
		if !awaited {
			return markLost, Failure{Reason: exitedReason}
		}
	case o.removalsPaused:
	case w.state == unreachable && o.refusalSuffices():
		return markLost, Failure{Reason: refusedReason, MayStillRun: true}
	case w.expired(o):
		reason := fmt.Sprintf("given up after %.0f s (spark.worker.timeout): %s", silence.Seconds(), w.cause(o))
		return markLost, Failure{Reason: reason, MayStillRun: true}
	}
	return noAction, Failure{}
}

// refusalSuffices reports whether a silent worker is removed because its port refuses connections. That may be a
// firewall, so it applies only if nothing can be lost, or if Spark's Master would do the same: it removes a Worker
// whose connection has closed.
func (o observation) refusalSuffices() bool {
	if o.session || o.probe.outcome != refused {
		return false
	}
	if !o.heard {
		return o.work.empty() && o.now >= silenceGrace
	}
	return o.work.empty() || o.stock
}

// expired reports whether a probe has begun after the timeout, and the worker has still sent nothing.
func (w status) expired(o observation) bool {
	timeout := max(o.timeout, o.reconnectPeriod)
	if o.probe.agentResponded() {
		timeout += searchTime // the fault may have ended just in time
	}
	return o.probe.outcome != notProbed && o.probe.began-w.contact >= timeout && o.now >= silenceGrace
}

// cause describes the silence of a worker whose timeout has passed.
func (w status) cause(o observation) string {
	switch {
	case o.probe.outcome == betweenAgents:
		return "its agent did not restart"
	case o.probe.agentResponded():
		return disconnectedReason
	}
	return unreachableReason(o.probe)
}

// upkeep returns the action for a worker that remains registered.
func (w status) upkeep(o observation) action {
	confirmed := w.state == unreachable || w.state == disconnected || w.state == exited
	responsive := w.state == healthy || w.state == restarting
	switch {
	case confirmed && o.recordedSuspicion != w.reason:
		return recordSuspicion
	case responsive && o.recordedSuspicion != "":
		return clearSuspicion
	case w.state == restarting && !o.recordedRestart:
		return recordRestart
	case w.state == healthy && o.recordedRestart:
		return clearRestart
	case w.state == exited && o.work.executors:
		return loseExecutors
	case w.replaceable(o):
		return replaceEarly
	}
	return noAction
}

// replaceable reports whether witnesses are to be asked. Their probes cover the end of the limit, so that an
// outage just below it costs nothing.
func (w status) replaceable(o observation) bool {
	alone := !w.wideOutage && !o.removalsPaused && o.now >= silenceGrace
	due := o.work.replaceAfter > 0 && o.now-w.contact >= o.work.replaceAfter-witnessTimeout
	return w.state == unreachable && o.probe.failed() && alone && due
}
