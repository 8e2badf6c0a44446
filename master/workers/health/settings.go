package health

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// Settings say when silent workers are given up, when removals pause, and how workers are quarantined.
type Settings struct {
	massShare    float64       // spark.firesteel.worker.massLoss.share
	massPause    time.Duration // spark.firesteel.worker.massLoss.hold
	flapping     flapping
	timeout      time.Duration // spark.worker.timeout
	replaceAfter time.Duration // spark.firesteel.worker.replaceAfter; 0 if it is not set
}

// NewSettings returns the settings of a master. One that config.LoadMaster has not made has the defaults.
func NewSettings(m config.Master) Settings {
	if m.Failures == (config.Failures{}) {
		m.Failures = config.DefaultFailures
	}
	s := Settings{flapping: defaultFlapping, timeout: m.WorkerTimeout}
	s.replaceAfter = m.Failures.ReplaceAfter
	s.massShare, s.massPause = m.Failures.MassLossShare, m.Failures.MassLossHold
	s.flapping.disabled, s.flapping.maxQuarantine = !m.Failures.Quarantine, m.Failures.MaxQuarantine
	s.flapping.minQuarantine = min(s.flapping.minQuarantine, s.flapping.maxQuarantine)
	return s
}

// replacementLimit returns the silence after which the executors of an application are replaced early, or 0 for
// never. ownMS is the application's own limit; 0 if it has none. If the site has one too, the longer one applies.
func (s Settings) replacementLimit(ownMS int64) time.Duration {
	limit := max(s.replaceAfter, time.Duration(ownMS)*time.Millisecond)
	if limit >= s.timeout {
		return 0
	}
	return limit
}

// Died returns the penalty to commit when a worker has died, or nil if flapping is not tracked.
func (s Settings) Died() *fsm.FlapPenalty { return s.flapping.failure() }

// Quarantine returns the penalty that quarantines a worker at once, for the longest time allowed.
func (s Settings) Quarantine() *fsm.FlapPenalty { return s.flapping.longest() }

// FailedStart returns the penalty to commit with the end of an executor or driver, in case its
// worker can start none.
func (s Settings) FailedStart() *fsm.FlapPenalty { return s.flapping.failedStart() }
