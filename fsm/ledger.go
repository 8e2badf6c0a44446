package fsm

import (
	"errors"
	"fmt"
	"iter"
	"slices"
)

// The ledger has one record for each user, queue and hour in which something was allocated. Beyond
// MaxHourlyUsage records, the oldest are merged into days (UTC); beyond MaxDailyUsage, the oldest days
// are dropped. Retention counts records, not time, so that a wrong clock cannot erase the ledger.
const (
	MaxHourlyUsage = 50_000
	MaxDailyUsage  = 100_000
)

const (
	hourMS = 3_600_000
	dayMS  = 24 * hourMS

	// maxCharge bounds the work for one allocation, and maxChargeTime the arithmetic on times.
	maxCharge     = 5 * 366 * dayMS
	maxChargeTime = 1 << 53
)

// usageRecord is what was allocated to a user in a queue during one hour or one day. A daily record
// from counters.UsageHoursSince on has only allocations that lasted the whole day, so every hour has
// an equal part of it.
type usageRecord struct {
	User     string `cbor:"1,keyasint,omitempty"`
	Queue    string `cbor:"2,keyasint,omitempty"`
	Start    int64  `cbor:"3,keyasint"`
	Length   int64  `cbor:"4,keyasint"`             // hourMS or dayMS
	CoreMS   uint64 `cbor:"5,keyasint,omitempty"`   // cores times milliseconds
	MemoryMS uint64 `cbor:"6,keyasint,omitempty"`   // MiB times milliseconds
	GPUMS    uint64 `cbor:"7,keyasint,omitempty"`   // GPUs times milliseconds
	Holder   int    `cbor:"8,keyasint,omitempty"`   // how many removed users had the name before
	UnusedMS uint64 `cbor:"170,keyasint,omitempty"` // the part of MemoryMS that was never used
}

// key sorts by time. A queue name cannot contain a control character.
func (r *usageRecord) key() []byte {
	key := append(seqKey(uint64(r.Start)), r.Queue...)
	if r.Holder > 0 {
		key = append(append(key, 1), seqKey(uint64(r.Holder))...)
	}
	return append(append(key, 0), r.User...)
}

// ledger is the usage records of a State.
type ledger struct{ hours, days tree[*usageRecord] }

func newLedger() ledger { return ledger{newTree[*usageRecord](), newTree[*usageRecord]()} }

// ledgerEdit is the ledger during one log entry.
type ledgerEdit struct{ hours, days usageEdit }

type usageEdit struct {
	edit[*usageRecord]
	count int
}

func (l ledger) begin() ledgerEdit {
	return ledgerEdit{usageEdit{editOf(l.hours), l.hours.Len()}, usageEdit{editOf(l.days), l.days.Len()}}
}

func (l *ledgerEdit) commit() ledger { return ledger{l.hours.commit(), l.days.commit()} }

// of returns the records of the same length as r.
func (l *ledgerEdit) of(r *usageRecord) *usageEdit {
	if r.Length == hourMS {
		return &l.hours
	}
	return &l.days
}

// put stores r and returns the record that it replaces, or nil.
func (e *usageEdit) put(r *usageRecord) *usageRecord {
	old, replaced := e.Insert(r.key(), r)
	if !replaced {
		e.count++
	}
	return old
}

// takeOldestDay removes and returns the records of the oldest day, and returns the end of that day.
func (e *usageEdit) takeOldestDay() (taken []*usageRecord, end int64) {
	for key, r, ok := e.sorted().first(); ok && (end == 0 || r.Start < end); key, r, ok = e.sorted().first() {
		end = r.Start - r.Start%dayMS + dayMS
		taken = append(taken, r)
		e.Delete(key)
		e.count--
	}
	return taken, end
}

// charge records an allocation up to a time. Times of different masters may be out of order.
func (t *txn) charge(a allocation, until int64) {
	if a.since <= 0 || until <= a.since || until > maxChargeTime {
		return
	}
	holder := 0
	if u, known := t.users.Get([]byte(a.user)); known && t.does(separatesUsers) {
		holder = u.holder()
	}
	for from := max(a.since, until-maxCharge); from < until; {
		length := int64(hourMS)
		if from%dayMS == 0 && until-from >= dayMS {
			length = dayMS
		}
		start := from - from%length
		ms := uint64(min(start+length, until) - from)
		t.addUsage(usageRecord{User: a.user, Queue: a.queue, Start: start, Length: length, Holder: holder,
			CoreMS: uint64(a.cores) * ms, MemoryMS: uint64(a.memoryMB) * ms, GPUMS: uint64(a.gpus) * ms,
			UnusedMS: uint64(a.unusedMB) * ms})
		from = start + length
	}
	t.trimLedger(MaxHourlyUsage, MaxDailyUsage)
}

// addUsage adds amounts to the record of their hour, or of their day if that hour has been merged.
func (t *txn) addUsage(r usageRecord) {
	if r.Start < t.counters.UsageSince {
		return
	}
	if r.Start < t.counters.UsageHoursSince {
		r.Start, r.Length = r.Start-r.Start%dayMS, dayMS
	}
	if old := t.ledger.of(&r).put(&r); old != nil {
		r.CoreMS += old.CoreMS
		r.MemoryMS += old.MemoryMS
		r.GPUMS += old.GPUMS
		r.UnusedMS += old.UnusedMS
	}
}

// attributeUsage assigns the records of earlier formats to the current holder of their name, unless they
// ended before that user was added.
func (t *txn) attributeUsage() {
	for _, records := range []*usageEdit{&t.ledger.hours, &t.ledger.days} {
		for _, r := range list(&records.edit, nil) {
			u, _ := t.users.Get([]byte(r.User))
			if holder := r.holderByTime(u); holder > 0 {
				moved := *r
				moved.Holder = holder
				records.Delete(r.key())
				records.Insert(moved.key(), &moved)
			}
		}
	}
}

// holderByTime returns Holder for a record of an earlier format. u is the user of its name, or nil.
func (r *usageRecord) holderByTime(u *User) int {
	if u == nil || r.Start+r.Length <= u.Created {
		return 0
	}
	return u.holder()
}

// trimLedger merges the oldest hours and drops the oldest days until at most so many are left.
func (t *txn) trimLedger(hours, days int) {
	for t.ledger.hours.count > hours {
		merged, end := t.ledger.hours.takeOldestDay()
		t.counters.UsageHoursSince = max(t.counters.UsageHoursSince, end)
		for _, r := range merged {
			t.addUsage(*r)
		}
	}
	for t.ledger.days.count > days {
		_, end := t.ledger.days.takeOldestDay()
		t.counters.UsageSince = max(t.counters.UsageSince, end)
	}
}

// addLedger takes the usage of the snapshot. That of another cluster is added, once. This cluster's
// own ledger already contains that of its earlier snapshots, so only missing records are taken.
func (r *restorer) addLedger() {
	own, from := &r.txn.counters, &r.from.counters
	foreign := from.ClusterID != own.ClusterID && from.ClusterID != own.RestoredFrom
	merged := own.UsageHoursSince
	own.UsageSince, own.UsageHoursSince = max(own.UsageSince, from.UsageSince), max(merged, from.UsageHoursSince)
	for _, records := range []tree[*usageRecord]{r.from.ledger.days, r.from.ledger.hours} {
		for u := range all(records) {
			_, known := r.ledger.of(u).Get(u.key())
			if foreign || !known && (u.Length == dayMS || u.Start >= merged) {
				r.addUsage(*u)
			}
		}
	}
	r.trimLedger(MaxHourlyUsage, MaxDailyUsage)
}

func (t *txn) restoreUsage(r *usageRecord) error {
	if r.Length != hourMS && r.Length != dayMS || r.Start < 0 || r.Start > maxChargeTime || r.Start%r.Length != 0 {
		return errors.New("a usage record is not for one hour or one day")
	}
	t.ledger.of(r).put(r)
	return nil
}

func (s *State) checkLedger() (errs []error) {
	hours, days := s.ledger.hours.Len(), s.ledger.days.Len()
	if hours > MaxHourlyUsage || days > MaxDailyUsage || hours+days > 0 && !s.does(accountsUsage) {
		errs = append(errs, fmt.Errorf("%d hourly and %d daily usage records in format %d", hours, days, s.Format()))
	}
	return errs
}

// usageRecords returns the days, and then the hours.
func (s *State) usageRecords() iter.Seq[*usageRecord] {
	return slices.Values(slices.AppendSeq(slices.Collect(all(s.ledger.days)), all(s.ledger.hours)))
}
