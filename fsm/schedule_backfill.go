package fsm

import "slices"

// A backfill is a request for the runs of specific dates. Each of them has its own output, so the success of a run for
// another time does not make up for one that has failed.

// MaxMissingDue bounds Schedule.MissingDue.
const MaxMissingDue = 1000

// failRun makes a schedule fail until a run has been made up for.
func (sc *Schedule) failRun(run *ScheduleRun) {
	i, isKnown := slices.BinarySearch(sc.MissingDue, run.Due)
	switch {
	case isKnown:
	case run.Backfill && len(sc.MissingDue) < MaxMissingDue:
		sc.MissingDue = slices.Insert(slices.Clone(sc.MissingDue), i, run.Due)
		sc.Failing = true
	default:
		sc.fail(run.Due)
	}
}

// makeUpFor removes the failures that the success of a run for a due time resolves. It reports whether none is left.
func (sc *Schedule) makeUpFor(due int64) bool {
	if i, isMissing := slices.BinarySearch(sc.MissingDue, due); isMissing {
		sc.MissingDue = slices.Concat(sc.MissingDue[:i], sc.MissingDue[i+1:])
	}
	// Through is earlier than FailedDue if the clock was set back.
	if due < min(sc.FailedDue, sc.Through) {
		return false
	}
	sc.FailedDue = 0
	return len(sc.MissingDue) == 0
}

// dismissMissing gives up the missing due times of a schedule, without a notice.
func (t *txn) dismissMissing(sc *Schedule) {
	if len(sc.MissingDue) == 0 {
		return
	}
	sc.MissingDue = nil
	sc.Failing = sc.FailedDue != 0
	t.putSchedule(sc)
}
