package health

import (
	"cmp"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func TestSettingsAreApplied(t *testing.T) {
	t.Parallel()
	failures := config.Failures{MassLossShare: 0.4, MassLossHold: time.Hour, Quarantine: true,
		MaxQuarantine: 10 * time.Second, ReplaceAfter: 5 * time.Second}
	s := NewSettings(config.Master{WorkerTimeout: 30 * time.Second, Failures: failures})
	for ownMS, want := range map[int64]time.Duration{0: 5 * second, 1000: 5 * second, 29_000: 29 * second, 30_000: 0} {
		if got := s.replacementLimit(ownMS); got != want {
			t.Errorf("replacementLimit(%d) = %s, want %s", ownMS, got, want)
		}
	}
	for failed, want := range map[int]fsm.RemovalPause{
		40: {}, 41: {Since: 1, Until: 3_600_001, Suspects: 41, Workers: 100},
	} {
		got := nextPause(fsm.RemovalPause{}, census{workers: 100, failed: failed}, s, time.UnixMilli(1), true)
		if got != want {
			t.Errorf("%d failures: pause = %+v, want %+v", failed, got, want)
		}
	}
	if p := s.Died(); p.MinQuarantineMs != 10_000 || p.MaxQuarantineMs != 10_000 {
		t.Errorf("penalty = %+v, want quarantines of 10 s", p)
	}
	failures.Quarantine = false
	s = NewSettings(config.Master{Failures: failures})
	if p := cmp.Or(s.Died(), s.Quarantine(), s.FailedStart()); p != nil {
		t.Errorf("penalty = %+v, although quarantines are disabled", p)
	}
	if s.flapping.quarantined(fsm.WorkerHealth{QuarantinedUntil: 2}, time.UnixMilli(1)) {
		t.Error("an earlier quarantine applies, although quarantines are disabled")
	}
}
