package fsm

// Completed applications and drivers are retained as in Master.removeApplication and removeDriver:
// if there are `retained` or more, the oldest max(retained/10, 1) are dropped before the next one
// is added.

func (t *txn) keepApp(c *CompletedApp, retained int) {
	t.counters.EndSeq++
	c.EndSeq = t.counters.EndSeq
	t.completedAppCount -= trim(&t.completedApps, t.completedAppCount, retained)
	t.completedApps.Insert(seqKey(c.EndSeq), c)
	t.completedAppCount++
}

// boundsCompleted: a completed driver retains no description of more than maxRetainedDescription bytes.
// No launch depends on it, and no limit on pending drivers applies to it.
const boundsCompleted behaviour = "bounded descriptions of completed drivers"

const maxRetainedDescription = 256 << 10

func (t *txn) keepDriver(d *Driver, retained int) {
	if len(d.Description) > maxRetainedDescription && t.does(boundsCompleted) {
		d.Description = nil
	}
	if d.Admission.Uncharged && retained != keepAll {
		t.dropUnusedSpares(d.Owner)
	}
	t.counters.EndSeq++
	d.EndSeq = t.counters.EndSeq
	t.completedDriverCount -= trim(&t.completedDrivers, t.completedDriverCount, retained)
	t.completedDrivers.Insert(seqKey(d.EndSeq), d)
	t.completedDriverCount++
}

// dropUnusedSpares drops the completed spares that were started for an owner unasked, and their applications. On a
// busy cluster, they would otherwise displace the records of real work.
func (t *txn) dropUnusedSpares(owner string) {
	dropped := map[string]bool{}
	for _, d := range list(&t.completedDrivers, nil) {
		if d.Admission.Uncharged && d.Owner == owner {
			t.completedDrivers.Delete(seqKey(d.EndSeq))
			t.completedDriverCount--
			dropped[d.ID] = true
		}
	}
	for _, c := range list(&t.completedApps, nil) {
		if dropped[c.App.DriverID] {
			t.completedApps.Delete(seqKey(c.EndSeq))
			t.completedAppCount--
		}
	}
}

// defaultRetained applies to commands without a setting (spark.deploy.retainedApplications,
// retainedDrivers).
const defaultRetained = 200

// keepAll is for commands that carry no retention setting: nothing is dropped until the next end
// that has one.
const keepAll = -1

func trim[T any](tx *edit[T], count, retained int) (dropped int) {
	if retained == keepAll {
		return 0
	}
	if retained <= 0 {
		retained = defaultRetained
	}
	if count < retained {
		return 0
	}
	for n := max(retained/10, 1, count-retained+1); dropped < n && dropped < count; dropped++ {
		key, _, _ := tx.sorted().first()
		tx.Delete(key)
	}
	return dropped
}

// ClearCompleted drops all completed applications and drivers
// (RequestClearCompletedDriversAndApps).
type ClearCompleted struct{}

func (c *ClearCompleted) apply(t *txn) (any, *Refusal) {
	for key, _, ok := t.completedApps.sorted().first(); ok; key, _, ok = t.completedApps.sorted().first() {
		t.completedApps.Delete(key)
	}
	for key, _, ok := t.completedDrivers.sorted().first(); ok; key, _, ok = t.completedDrivers.sorted().first() {
		t.completedDrivers.Delete(key)
	}
	t.completedAppCount, t.completedDriverCount = 0, 0
	return nil, nil
}
