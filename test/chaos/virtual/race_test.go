//go:build race

package virtual

// shortFaults is the default number of faults of a seed: fewer with the race detector, which
// makes them cost ten times as much.
const shortFaults = 20

// shortFleet is how many rounds of worker faults TestDriverRuns makes.
const shortFleet = 15

// overloadMinutes is how long TestOverloadAndDelayCauseNoElection lasts, in virtual time.
const overloadMinutes = 1

// oracleSample is the default number of scenarios of TestOracle.
const oracleSample = 6
