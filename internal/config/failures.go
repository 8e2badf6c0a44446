package config

import (
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// Failures holds how masters treat workers that fail: spark.firesteel.worker.massLoss.*,
// spark.firesteel.worker.quarantine.* and spark.firesteel.worker.replaceAfter.
type Failures struct {
	MassLossShare float64       // removals pause if more than this share of the workers, and more than 3, fail at once
	MassLossHold  time.Duration // length of the pause
	Quarantine    bool          // workers that fail repeatedly are quarantined
	MaxQuarantine time.Duration // the longest quarantine
	ReplaceAfter  time.Duration // the least silence of a worker before its executors are replaced; 0 if it is not set
}

// DefaultFailures are in force where nothing is set.
var DefaultFailures = Failures{MassLossShare: 0.2, MassLossHold: 15 * time.Second, Quarantine: true,
	MaxQuarantine: 5 * time.Minute}

const (
	keyMassLossShare = "spark.firesteel.worker.massLoss.share"
	keyMassLossHold  = "spark.firesteel.worker.massLoss.hold"
	keyQuarantine    = "spark.firesteel.worker.quarantine.enabled"
	keyMaxQuarantine = "spark.firesteel.worker.quarantine.max"
)

func (r *reader) failures() Failures {
	def := DefaultFailures
	return Failures{
		MassLossShare: r.share(def.MassLossShare, r.about(keyMassLossShare,
			"a mass failure is the loss of more than this fraction of the workers, and more than 3")),
		MassLossHold: r.between(time.Second, 10*time.Minute, def.MassLossHold, r.about(keyMassLossHold,
			"how long worker removals pause after a mass failure")),
		Quarantine: r.boolean(def.Quarantine, r.about(keyQuarantine,
			"temporarily stop placing work on workers that fail repeatedly")),
		MaxQuarantine: r.between(time.Second, time.Hour, def.MaxQuarantine, r.about(keyMaxQuarantine,
			"maximum quarantine duration")),
		ReplaceAfter: r.replaceAfter(),
	}
}

func (r *reader) replaceAfter() time.Duration {
	key := r.about(appconf.WorkerReplaceAfterKey,
		"silence of a worker after which its Spark executors [may be replaced]"+
			"(masters.md#early-replacement), at least 3s; 0 leaves that to each application, and "+
			"spark.worker.timeout or more disables it")
	if r.duration(0, time.Second, key) == 0 {
		return 0
	}
	return r.between(3*time.Second, 24*time.Hour, 0, key)
}

// between reads a time of at least low and at most high.
func (r *reader) between(low, high, def time.Duration, key string) time.Duration {
	d := r.duration(def, time.Second, key)
	if d < low || d > high {
		r.refuse(key, d.String(), "The value should be between "+low.String()+" and "+high.String()+".")
		return def
	}
	return d
}
