package health

import (
	"time"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/fsm"
)

// Settings say when silent workers are given up, when removals pause, and how workers are quarantined.
type Settings struct {
	massFailure  massFailureRules
	flapping     flapping
	timeout      time.Duration // spark.worker.timeout
	replaceAfter time.Duration // spark.firesteel.worker.replaceAfter
}

// NewSettings returns the settings of a master. One that config.LoadMaster has not made has the defaults.
func NewSettings(m config.Master) Settings {
	if m.Failures == (config.Failures{}) {
		m.Failures = config.DefaultFailures
	}
	s := Settings{massFailure: defaultMassFailureRules, flapping: defaultFlapping, timeout: m.WorkerTimeout}
	s.replaceAfter = m.Failures.ReplaceAfter
	s.massFailure.share, s.massFailure.pause = m.Failures.MassLossShare, m.Failures.MassLossHold
	s.massFailure.maxSpare = max(m.WorkerTimeout, s.massFailure.pause)
	s.flapping.disabled, s.flapping.maxQuarantine = !m.Failures.Quarantine, m.Failures.MaxQuarantine
	s.flapping.minQuarantine = min(s.flapping.minQuarantine, s.flapping.maxQuarantine)
	return s
}

// Died returns the penalty to commit when a worker has died, or nil if flapping is not tracked.
func (s Settings) Died() *fsm.FlapPenalty { return s.flapping.failure() }

// Quarantine returns the penalty that quarantines a worker at once, for the longest time allowed.
func (s Settings) Quarantine() *fsm.FlapPenalty { return s.flapping.longest() }

// FailedStart returns the penalty to commit with the end of an executor or driver, in case its
// worker can start none.
func (s Settings) FailedStart() *fsm.FlapPenalty { return s.flapping.failedStart() }
