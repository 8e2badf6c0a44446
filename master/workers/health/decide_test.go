package health

import (
	"cmp"
	"testing"
	"time"
)

const second = time.Second

// situation is the input of decide.
type situation struct {
	status
	observation
}

func (s situation) decide() (status, decision) { return decide(s.status, s.observation) }

// given returns the situation of a busy Firesteel worker without a session, an hour into the term.
// Its probes have had the same outcome throughout its silence. A change may be nil.
func given(from state, silence time.Duration, probe outcome, changes ...func(*situation)) situation {
	s := situation{status: status{state: from}, observation: observation{
		quiet: silence, quietLimit: minSilence, heard: true, timeout: time.Minute,
		probe: probeResult{outcome: probe, streak: silence, err: errTimeout},
		work:  work{executors: true, drivers: true, jobs: true},
	}}
	termAge(time.Hour)(&s)
	if from == unreachable || from == disconnected || from == exited {
		s.reason, s.recordedSuspicion = "recorded", "recorded"
	}
	for _, change := range changes {
		if change != nil {
			change(&s)
		}
	}
	return s
}

func session(s *situation)    { s.session = true }
func message(s *situation)    { s.session, s.spoke = true, true }
func idle(s *situation)       { s.work = work{} }
func stock(s *situation)      { s.stock = true }
func pinged(s *situation)     { s.stock, s.session, s.quietLimit = true, true, time.Minute }
func leaving(s *situation)    { s.leaving = true }
func neverHeard(s *situation) { s.heard = false }
func paused(s *situation)     { s.removalsPaused = true }
func holdsExits(s *situation) { s.mayHoldExits = true }
func slowTurns(s *situation)  { s.reconnectPeriod = 10 * second }

func has(w work) func(*situation)             { return func(s *situation) { s.work = w } }
func streak(d time.Duration) func(*situation) { return func(s *situation) { s.probe.streak = d } }
func verdict(i isolation) func(*situation)    { return func(s *situation) { s.isolation = i } }

func termAge(age time.Duration) func(*situation) {
	return func(s *situation) { s.now, s.probe.began, s.contact = age, age, age-s.quiet }
}

// TestDecide has a row for each transition and removal in the table of DESIGN.md.
func TestDecide(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		from    state
		silence time.Duration
		probe   outcome
		change  func(*situation) // of a busy Firesteel worker without a session
		to      state
		action  action
		proven  bool // the action needs no lease
	}{
		"first message":              {from: joining, change: message, to: healthy},
		"refusal beside heartbeats":  {from: healthy, probe: refused, change: session, to: healthy},
		"farewell beside heartbeats": {from: healthy, probe: reaped, change: session, to: healthy},
		"silence":                    {from: healthy, silence: minSilence, change: session, to: suspect},
		"end of the session":         {from: healthy, probe: refused, to: suspect},
		"a response is no message":   {from: suspect, silence: second, probe: responded, to: suspect},
		"failed probe": {from: suspect, silence: 2 * second, probe: timedOut,
			to: unreachable, action: recordSuspicion},
		"responses only": {from: suspect, silence: 3 * second, probe: responded,
			to: disconnected, action: recordSuspicion},
		"late responses":    {from: suspect, silence: 3 * second, probe: respondedLate, to: suspect},
		"greeting":          {from: suspect, probe: betweenAgents, to: restarting, action: recordRestart},
		"return":            {from: unreachable, change: message, to: healthy, action: clearSuspicion},
		"refusal with work": {from: unreachable, silence: 59 * second, probe: refused, to: unreachable},
		"refusal without work": {from: unreachable, silence: 2 * second, probe: refused, change: idle,
			to: unreachable, action: markLost},
		"refusal of a stock Worker": {from: unreachable, silence: 2 * second, probe: refused, change: stock,
			to: unreachable, action: markLost},
		"refusal of a stock Worker after a failover": {from: unreachable, silence: 59 * second, probe: refused,
			change: func(s *situation) { s.stock, s.heard = true, false }, to: unreachable},
		"farewell": {from: suspect, probe: reaped, to: exited, action: markLost, proven: true},
		"stopped by its pool": {from: healthy, probe: refused,
			change: func(s *situation) { s.leaving, s.work = true, work{} },
			to:     suspect, action: markStopped, proven: true},
		"timeout": {from: unreachable, silence: time.Minute, probe: refused, to: unreachable, action: markLost},
		"timeout during a pause": {from: unreachable, silence: time.Minute, probe: timedOut,
			change: paused, to: unreachable},
		"reconnecting at the timeout": {from: disconnected, silence: time.Minute, probe: responded, to: disconnected},
		"never reconnects": {from: disconnected, silence: time.Minute + searchTime, probe: responded,
			to: disconnected, action: markLost},
		"the leader's own fault": {from: suspect, silence: time.Minute, probe: outOfResources, to: suspect},
		"early replacement": {from: unreachable, silence: 3 * second, probe: timedOut,
			change: func(s *situation) { s.work.replaceAfter = 3 * second }, to: unreachable, action: replaceEarly},
		"no early replacement in a wide outage": {from: unreachable, silence: 3 * second, probe: timedOut,
			change: func(s *situation) { s.work.replaceAfter, s.isolation = 3*second, cutOff }, to: unreachable},
	} {
		next, d := given(x.from, x.silence, x.probe, x.change).decide()
		proven := d.failure.Reason != "" && !d.failure.MayStillRun
		if next.state != x.to || d.action != x.action || proven != x.proven {
			t.Errorf("%s: state %d, action %d, proven %t; want %d, %d, %t", name, next.state, d.action, proven,
				x.to, x.action, x.proven)
		}
	}
}

func TestTransitions(t *testing.T) {
	t.Parallel()
	for want, situations := range map[state]map[string]situation{
		joining: {
			"searches for the leader": given(joining, 7*second-1, responded, neverHeard),
		},
		healthy: {
			"late heartbeat":        given(healthy, minSilence-1, notProbed, session),
			"has its session again": given(suspect, 0, notProbed, session),
			"connected in time":     given(joining, 0, notProbed, session),
			"stock, probes refused": given(healthy, 5*second, refused, pinged),
		},
		suspect: {
			"one missed ping":       given(healthy, 5*second, timedOut, pinged, streak(0)),
			"heartbeat not yet due": given(healthy, 5*second, timedOut, pinged, func(s *situation) { s.stock = false }),
			"early failed probe":    given(suspect, minSilence-1, timedOut),
			"early responses":       given(suspect, 2*second-1, responded),
			"has just resumed":      given(suspect, 9*second, responded, streak(disconnectedProof-1)),
			"stock, responds":       given(suspect, 9*second, responded, stock),
			"its pool stops it":     given(suspect, 9*second, responded, leaving),
			"waits for its turn":    given(suspect, 12*second-1, responded, slowTurns),
			"probe cannot be sent":  given(suspect, 9*second, notSent),
		},
		unreachable: {
			"failed probe":           given(suspect, minSilence, timedOut),
			"two missed pings":       given(suspect, 5*second, timedOut, pinged),
			"session but no message": given(unreachable, 0, notProbed, session),
			"message not yet due": given(unreachable, 3*second, responded, session,
				func(s *situation) { s.quietLimit = 8 * second }),
			"host fails in a restart": given(restarting, 2*second, timedOut),
		},
		disconnected: {
			"responds":                 given(suspect, 2*second, responded, streak(disconnectedProof)),
			"does not find the leader": given(joining, 7*second, responded, neverHeard),
			"has missed its turn":      given(suspect, 12*second, responded, slowTurns),
		},
		restarting: {"the new agent responds": given(restarting, 9*second, responded)},
		exited:     {"late message": given(exited, 0, notProbed, message)},
	} {
		for name, s := range situations {
			if got, _ := s.decide(); got.state != want {
				t.Errorf("%s: state = %d, want %d", name, got.state, want)
			}
		}
	}
}

func TestActions(t *testing.T) {
	t.Parallel()
	const due = 3*second - witnessTimeout
	replaces, job := has(work{replaceAfter: 3 * second}), has(work{drivers: true, jobs: true})
	shortTimeout := func(s *situation) { s.timeout = 2 * second }
	suspicionShown := func(s *situation) { s.recordedSuspicion = "recorded" }
	restartShown := func(s *situation) { s.recordedRestart = true }
	for want, situations := range map[action]map[string]situation{
		noAction: {
			"refusal with shuffle files": given(unreachable, 9*second, refused, has(work{shuffleFiles: true})),
			"refusal with executors":     given(unreachable, 9*second, refused, has(work{executors: true})),
			"refusal with a server":      given(unreachable, 9*second, refused, has(work{drivers: true})),
			"refusal with a session":     given(unreachable, 9*second, refused, idle, session),
			"refusal during a pause":     given(unreachable, 9*second, refused, idle, paused),
			"first refusal":              given(suspect, second, refused, idle),
			"refusal in a new term":      given(unreachable, 2*second, refused, idle, neverHeard, termAge(5*second-1)),
			"idle and partitioned":       given(unreachable, 9*second, timedOut, idle),

			"leaving with work":       given(unreachable, 9*second, refused, leaving),
			"leaving and responding":  given(suspect, 9*second, responded, leaving, idle),
			"leaving with heartbeats": given(healthy, 0, refused, leaving, idle, session),

			"probe began before the timeout": given(unreachable, time.Minute, timedOut,
				func(s *situation) { s.probe.began-- }),
			"timeout without a probe": given(suspect, time.Minute, notProbed),
			"resumes at the timeout":  given(suspect, time.Minute+searchTime-1, respondedLate),
			"timeout in a new term":   given(unreachable, 2*second, timedOut, shortTimeout, termAge(5*second-1)),
			"timeout before its turn": given(unreachable, 9*second, timedOut, shortTimeout, slowTurns),
			"an exit is awaited":      given(exited, time.Minute-1, reaped, holdsExits, job),
			"restart is recorded":     given(restarting, second, betweenAgents, restartShown),
			"suspect with a record":   given(suspect, second, notProbed, suspicionShown),
			"nothing to clear":        given(healthy, 0, notProbed, session),

			"replacement is not due":       given(unreachable, due-1, timedOut, replaces),
			"replacement during a pause":   given(unreachable, due, timedOut, replaces, paused),
			"replacement in a new term":    given(unreachable, due, timedOut, replaces, termAge(5*second-1)),
			"replacement after a response": given(unreachable, due, respondedLate, replaces),
			"replacement after one ping":   given(suspect, due, timedOut, replaces, pinged, streak(0)),
		},
		markLost: {
			"refusal after the grace": given(unreachable, 2*second, refused, idle, neverHeard, termAge(5*second)),
			"timeout after the grace": given(unreachable, 2*second, timedOut, shortTimeout, termAge(5*second)),
			"exit during a pause":     given(suspect, second, reaped, paused),
			"exit with only a server": given(exited, second, reaped, holdsExits, has(work{drivers: true})),
			"exit is awaited in vain": given(exited, time.Minute, reaped, holdsExits, job),
		},
		markStopped:     {"exit while leaving": given(suspect, second, reaped, leaving, idle)},
		loseExecutors:   {"an exit is awaited": given(exited, second, reaped, holdsExits)},
		recordSuspicion: {"new reason": given(unreachable, 9*second, reaped, holdsExits)},
		clearSuspicion:  {"the supervisor responds": given(unreachable, 9*second, betweenAgents)},
		clearRestart:    {"the agent is back": given(restarting, 0, notProbed, message, restartShown)},
		replaceEarly:    {"due": given(unreachable, due, timedOut, replaces, termAge(5*second))},
	} {
		for name, s := range situations {
			if _, got := s.decide(); got.action != want {
				t.Errorf("%s: action = %d, want %d", name, got.action, want)
			}
		}
	}
}

func TestChecks(t *testing.T) {
	t.Parallel()
	for want, situations := range map[check]map[string]situation{
		noCheck: {
			"healthy":            given(healthy, 0, notProbed, session),
			"exited":             given(exited, second, reaped),
			"new term":           given(joining, 0, notProbed, termAge(second-1)),
			"waits for its turn": given(joining, 0, notProbed, slowTurns, termAge(9*second)),
		},
		sendPing: {"stock": given(healthy, time.Minute-1, notProbed, pinged)},
		sendProbe: {
			"stock without heartbeats": given(healthy, time.Minute, notProbed, pinged),
			"stock without a session":  given(healthy, 0, notProbed, stock),
			"has not joined":           given(joining, 0, notProbed, termAge(second)),
			"suspect in a new term":    given(suspect, 0, notProbed, termAge(0)),
		},
	} {
		for name, s := range situations {
			if _, got := s.decide(); got.check != want {
				t.Errorf("%s: check = %d, want %d", name, got.check, want)
			}
		}
	}
}

func TestWhatIsRememberedOfASilence(t *testing.T) {
	t.Parallel()
	type memory struct{ blameless, wideOutage, mayHoldExits bool }
	earlier := func(s *situation) { s.blameless, s.wideOutage, s.mayHoldExits = true, true, true }
	for want, situations := range map[memory]map[string]situation{
		{}: {
			"new silence":           given(healthy, 0, notProbed, earlier),
			"one lost probe":        given(suspect, second, timedOut),
			"refusal":               given(suspect, 2*second, refused),
			"established leader":    given(suspect, second, notProbed, termAge(5*second)),
			"healthy in the outage": given(healthy, 0, notProbed, session, verdict(cutOff)),
		},
		{blameless: true}: {
			"doubtful leader": given(suspect, second, notProbed, verdict(doubtful)),
			"stalled leader":  given(suspect, second, notProbed, func(s *situation) { s.stalled = true }),
			"new leader":      given(suspect, second, notProbed, termAge(5*second-1)),
			"restart":         given(suspect, second, betweenAgents),
		},
		{mayHoldExits: true}:                  {"partition": given(suspect, 2*second, timedOut)},
		{blameless: true, mayHoldExits: true}: {"firewall": given(suspect, 2*second, responded)},
		{blameless: true, wideOutage: true}:   {"outage": given(suspect, second, notProbed, verdict(cutOff))},
		{blameless: true, wideOutage: true, mayHoldExits: true}: {
			"same silence": given(suspect, 2*second, refused, earlier),
		},
	} {
		for name, s := range situations {
			w, _ := s.decide()
			if got := (memory{w.blameless, w.wideOutage, w.mayHoldExits}); got != want {
				t.Errorf("%s: %+v, want %+v", name, got, want)
			}
		}
	}
}

func TestElapsedPartOfTheTimeout(t *testing.T) {
	t.Parallel()
	for want, s := range map[time.Duration]situation{
		0:          given(healthy, second, notProbed), // its session has just ended
		second / 2: given(unreachable, second/2, notProbed, message, func(s *situation) { s.contact = 0 }),
		second:     given(healthy, second, timedOut, session),
		minSilence: given(healthy, minSilence, notProbed),
	} {
		if w, _ := s.decide(); s.now-w.contact != want {
			t.Errorf("the timeout began %s ago, want %s", s.now-w.contact, want)
		}
	}
}

func TestReasons(t *testing.T) {
	t.Parallel()
	const timeout = "given up after 70 s (spark.worker.timeout): "
	for want, s := range map[string]situation{
		"its session has ended":               given(healthy, 0, notProbed),
		"silent for 2.0 s":                    given(healthy, 2*second, notProbed, session),
		refusedReason:                         given(suspect, 2*second, refused),
		timeout + "its agent did not restart": given(restarting, 70*second, betweenAgents),
		timeout + disconnectedReason:          given(suspect, 70*second, respondedLate),
		timeout + "no heartbeats, and a probe has failed: i/o timeout": given(unreachable, 70*second, timedOut),
	} {
		w, d := s.decide()
		if got := cmp.Or(d.failure.Reason, w.reason); got != want {
			t.Errorf("reason = %q, want %q", got, want)
		}
	}
}
