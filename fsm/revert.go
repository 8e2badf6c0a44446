package fsm

import (
	"cmp"
	"hash/crc32"
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// Masters that are reverted together, as by a VM snapshot, cannot notice it. Their workers can, because they
// remember commands that the masters have lost. The state is then treated as a restored one.

// Revert is the last revert of the masters that a worker has revealed. States share it, so it is replaced.
type Revert struct {
	Worker  string `cbor:"1,keyasint"`
	Noticed int64  `cbor:"2,keyasint"` // ms since the epoch, as all times
	// Seen is the latest time at which a worker heard from the masters before they were reverted.
	Seen int64 `cbor:"3,keyasint"`
}

// until returns the time up to which the lost commands may have been committed.
func (r *Revert) until() int64 { return max(r.Noticed, r.Seen) }

// LastRevert returns nil if no revert has been noticed.
func (s *State) LastRevert() *Revert { return s.counters.Revert }

// NoteRevert records that a worker remembers commands that the state does not have. Every such worker causes
// one, so a repetition only extends the time that is in doubt.
type NoteRevert struct {
	Worker string `cbor:"1,keyasint"`
	// Seen is when the worker last heard from the masters before the revert, by their clock; 0 if unknown.
	Seen int64 `cbor:"2,keyasint,omitempty"`
	At   int64 `cbor:"3,keyasint"`
}

const (
	// maxSeenAheadMS bounds how long a wrong clock can suspend schedules. Seen can rightly be in the future,
	// because a snapshot of a running VM reverts its clock too.
	maxSeenAheadMS = 24 * 3_600_000
	// sameRevertMS is for how long evidence without a time belongs to the last revert.
	sameRevertMS = 60_000
)

func (c *NoteRevert) apply(t *txn) (any, *Refusal) {
	last, seen := t.counters.Revert, min(cmp.Or(c.Seen, c.At), c.At+maxSeenAheadMS)
	revert := &Revert{Worker: clipTo(c.Worker, maxID), Noticed: c.At, Seen: seen}
	switch {
	case last != nil && c.Seen == 0 && c.At <= last.Noticed+sameRevertMS:
		return nil, nil
	case last != nil && min(seen, c.At) <= last.until():
		revert.Worker, revert.Noticed, revert.Seen = last.Worker, last.Noticed, max(last.Seen, seen)
	default:
		t.note(history.Event{Kind: history.StateReverted, At: c.At, Worker: revert.Worker})
		t.skipLostIdentities(revert)
	}
	t.counters.Revert = revert
	for _, sc := range list(&t.schedules, nil) {
		t.revertSchedule(sc, revert, c.At)
	}
	return nil, nil
}

// skipLostIdentities avoids what the lost commands may have handed out, as a restore does.
func (t *txn) skipLostIdentities(r *Revert) {
	t.counters.UserNumberFloor = t.afterGap(userNumberGap, seqKey(uint64(r.Noticed)))
	t.counters.ExecutorID += executorIDGap
	for _, a := range list(&t.apps, nil) {
		a = copyApp(a)
		a.NextExecID += executorIDGap
		t.putApp(a)
	}
	for _, k := range list(&t.tokens, nil) {
		if k.Uses > 0 && k.Created <= r.Seen && k.Check(r.Noticed) == nil {
			revoked := *k
			revoked.Revoked = max(r.Noticed, 1)
			t.putToken(&revoked)
		}
	}
}

// revertSchedule keeps a schedule from starting what it may have run before the revert. A driver that is
// running continues. Runs for later times are known to be new, which matters if the evidence comes late.
func (t *txn) revertSchedule(old *Schedule, r *Revert, at int64) {
	inDoubt := func(run ScheduleRun) bool { return !run.State.Ends() && cmp.Or(run.Requested, run.Due) <= r.Seen }
	restored := old.Restored
	if old.Through <= r.Seen {
		restored = max(restored, r.until())
	}
	if restored == old.Restored && !slices.ContainsFunc(old.Runs, inDoubt) {
		return
	}
	sc, _ := t.editSchedule(old.Key)
	sc.Restored = restored
	var unplaced []*Driver
	for i := range sc.Runs {
		run := &sc.Runs[i]
		if !inDoubt(*run) {
			continue
		}
		sc.Restored = max(sc.Restored, run.Started) // prevents a retry
		if run.State == RunWaiting {
			run.Cause, run.Detail = CauseRestored, ""
			t.completeRun(sc, run, RunFailed, at)
		} else if d, live := t.driver(run.DriverID()); live && d.Waiting() && d.FenceMS == 0 {
			unplaced = append(unplaced, d)
		}
	}
	t.putSchedule(sc)
	for _, d := range unplaced {
		t.endDriver(d, DriverError, "", at, keepAll)
	}
}

// MayHaveCompleted reports whether a restore or a revert may have lost the end of a RUNNING driver. If its
// worker does not list it, it must then not be launched again. Supervised drivers outside schedules are meant
// to be repeated.
func (s *State) MayHaveCompleted(d *Driver) bool {
	if d.Scheduled != nil {
		sc, ok := s.Schedule(d.Scheduled.Key)
		return ok && sc.Restored > 0 && d.Submitted <= sc.Restored
	}
	return !d.Supervise && s.counters.Revert != nil && d.Started <= s.counters.Revert.Seen
}

// ConfirmHistory records that the leader has heard its workers in this term, and so would know of a revert.
type ConfirmHistory struct{}

func (*ConfirmHistory) apply(t *txn) (any, *Refusal) {
	t.counters.ConfirmedTerm = t.counters.Term
	return nil, nil
}

// EverConfirmed reports whether there has been a [ConfirmHistory].
func (s *State) EverConfirmed() bool { return s.counters.ConfirmedTerm != 0 }

// unconfirmedGap is the least number of user numbers that are skipped while a revert would go unnoticed. It is
// small, because that can happen in every term.
const unconfirmedGap = 100

// unconfirmed reports whether the cluster has had workers, and has not heard them in this term.
func (t *txn) unconfirmed() bool {
	return t.counters.ConfirmedTerm != 0 && t.counters.ConfirmedTerm != t.counters.Term
}

// afterGap returns the highest user number in use, plus between gap and twice that. The seed makes two reverts
// to one snapshot continue at different numbers.
func (t *txn) afterGap(gap int, seed []byte) int {
	last := max(t.userIndex.lastNumber, t.counters.UserNumberFloor)
	return max(last, min(last+gap+int(crc32.ChecksumIEEE(seed)%uint32(gap)), maxReservedUser))
}

// noteGap records the numbers that were skipped for a new user, so that they are skipped once in a term.
func (t *txn) noteGap(u *User) {
	if t.unconfirmed() && u.Number > t.userIndex.lastNumber {
		t.counters.UserNumberFloor, t.counters.ConfirmedTerm = u.Number-1, t.counters.Term
	}
}
