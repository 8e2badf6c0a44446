package config

import (
	"time"
)

// Failures holds how masters treat workers that fail: spark.firesteel.worker.massLoss.*,
// spark.firesteel.worker.quarantine.* and spark.firesteel.worker.replaceAfter.
type Failures struct {
	MassLossShare float64       // removals pause if more than this share of the workers, and more than 3, fail at once
	MassLossHold  time.Duration // length of the pause
	Quarantine    bool          // workers that fail repeatedly are quarantined
	MaxQuarantine time.Duration // the longest quarantine
	ReplaceAfter  time.Duration // the least silence of a worker before its executors are replaced
}

// DefaultFailures are in force where nothing is set.
var DefaultFailures = Failures{MassLossShare: 0.2, MassLossHold: 15 * time.Second, Quarantine: true,
	MaxQuarantine: 5 * time.Minute, ReplaceAfter: 3 * time.Second}

const (
	keyMassLossShare = "spark.firesteel.worker.massLoss.share"
	keyMassLossHold  = "spark.firesteel.worker.massLoss.hold"
	keyQuarantine    = "spark.firesteel.worker.quarantine.enabled"
	keyMaxQuarantine = "spark.firesteel.worker.quarantine.max"
	keyReplaceAfter  = "spark.firesteel.worker.replaceAfter"
)

func (r *reader) failures() Failures {
	def := DefaultFailures
	return Failures{
		MassLossShare: r.share(def.MassLossShare, keyMassLossShare),
		MassLossHold:  r.between(time.Second, 10*time.Minute, def.MassLossHold, keyMassLossHold),
		Quarantine:    r.boolean(def.Quarantine, keyQuarantine),
		MaxQuarantine: r.between(time.Second, time.Hour, def.MaxQuarantine, keyMaxQuarantine),
		ReplaceAfter:  r.between(def.ReplaceAfter, 24*time.Hour, def.ReplaceAfter, keyReplaceAfter),
	}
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
