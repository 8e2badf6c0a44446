//go:build !race

package virtual

// shortFaults is the default number of faults of a seed.
const shortFaults = 60

// shortFleet is how many rounds of worker faults TestDriverRuns makes.
const shortFleet = 40

// overloadMinutes is how long TestOverloadAndDelayCauseNoElection lasts, in virtual time.
const overloadMinutes = 10

// oracleSample is the default number of scenarios of TestOracle.
const oracleSample = 40
