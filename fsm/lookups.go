package fsm

import (
	"fmt"
	"iter"
	"slices"
)

// lookups find records by other names than their keys, so that no request scans what is merely retained. They
// follow from the records, and are not part of snapshots. Each maps a name and a key to that key.
type lookups struct {
	completedDrivers tree[string] // by the ID of each run
	schedules        tree[string] // by the ID of each run of their retained drivers
	workers          tree[string] // see sharedAccountNames
}

func newLookups() lookups {
	return lookups{completedDrivers: newTree[string](), schedules: newTree[string](), workers: newTree[string]()}
}

// lookupEdit is one of the lookups during one log entry. The edit of its records keeps it current.
type lookupEdit[T any] struct {
	keys    edit[string]
	namesOf func(T) []string
}

// lookupEdits are the lookups during one log entry.
type lookupEdits struct {
	completedDrivers lookupEdit[*Driver]
	schedules        lookupEdit[*Schedule]
	workers          lookupEdit[*Worker]
}

// maintain attaches the lookups to the edits of their records.
func (t *txn) maintain(l lookups) {
	t.lookups.completedDrivers.attach(&t.completedDrivers, l.completedDrivers, driverNames)
	t.lookups.schedules.attach(&t.schedules, l.schedules, scheduleDriverNames)
	t.lookups.workers.attach(&t.workers, l.workers, sharedAccountNames)
}

func (e *lookupEdits) commit() lookups {
	return lookups{completedDrivers: e.completedDrivers.keys.commit(), schedules: e.schedules.keys.commit(),
		workers: e.workers.keys.commit()}
}

func (l *lookupEdit[T]) attach(records *edit[T], keys tree[string], namesOf func(T) []string) {
	l.keys = editOf(keys)
	l.namesOf = namesOf
	records.lookup = l
}

// replace follows the change of a record. A record that is added has no old value, and a deleted one no new value.
func (l *lookupEdit[T]) replace(key []byte, old T, hasOld bool, now T, hasNow bool) {
	var before, after []string
	if hasOld {
		before = l.namesOf(old)
	}
	if hasNow {
		after = l.namesOf(now)
	}
	if slices.Equal(before, after) {
		return
	}
	for _, name := range before {
		l.keys.Delete(append(namePrefix(name), key...))
	}
	for _, name := range after {
		l.keys.Insert(append(namePrefix(name), key...), string(key))
	}
}

// named returns the records that a lookup has under a name, in the order of their keys.
func named[T any](lookup tree[string], records tree[T], name string) iter.Seq[T] {
	return func(yield func(T) bool) {
		for key := range prefixed(lookup, namePrefix(name)) {
			if record, ok := records.Get([]byte(key)); ok && !yield(record) {
				return
			}
		}
	}
}

// lastOf returns the last value of a sequence, and reports whether there is one.
func lastOf[T any](values iter.Seq[T]) (last T, ok bool) {
	for last = range values {
		ok = true
	}
	return last, ok
}

func driverNames(d *Driver) []string { return append([]string{d.ID}, d.Runs...) }

func scheduleDriverNames(sc *Schedule) []string {
	var ids []string
	for _, d := range sc.Drivers {
		ids = append(ids, driverNames(d)...)
	}
	return ids
}

// sharedAccountNames lists a worker that does not separate users under "", and under the user of its account.
func sharedAccountNames(w *Worker) []string {
	switch {
	case w.IsolationProblem == "":
		return nil
	case w.AccountUser == "":
		return []string{""}
	}
	return []string{"", w.AccountUser}
}

// SharedAccountWorkers returns the workers that do not separate users, including DEAD ones. If user is not empty,
// it returns only those whose account belongs to that user.
func (s *State) SharedAccountWorkers(user string) iter.Seq[*Worker] {
	return named(s.lookups.workers, s.workers, user)
}

// checkLookups returns an error for each lookup that does not match its records.
func (s *State) checkLookups() []error {
	return slices.Concat(
		checkLookup("completed drivers", s.lookups.completedDrivers, s.completedDrivers, driverNames),
		checkLookup("schedules", s.lookups.schedules, s.schedules, scheduleDriverNames),
		checkLookup("workers", s.lookups.workers, s.workers, sharedAccountNames))
}

func checkLookup[T any](kind string, lookup tree[string], records tree[T], namesOf func(T) []string) (errs []error) {
	entries := map[string]bool{}
	it := records.sorted().ascending(nil)
	for key, record, ok := it.Next(); ok; key, record, ok = it.Next() {
		for _, name := range namesOf(record) {
			entry := append(namePrefix(name), key...)
			entries[string(entry)] = true
			if _, found := lookup.Get(entry); !found {
				errs = append(errs, fmt.Errorf("the lookup of %s lacks %q", kind, name))
			}
		}
	}
	if lookup.Len() != len(entries) {
		errs = append(errs, fmt.Errorf("the lookup of %s has %d entries, want %d", kind, lookup.Len(), len(entries)))
	}
	return errs
}
