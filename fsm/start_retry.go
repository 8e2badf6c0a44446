package fsm

// StartRetry is a series of failed starts of a driver. States share it, so it is never changed.
type StartRetry struct {
	Failures int    `cbor:"1,keyasint"`
	Since    int64  `cbor:"2,keyasint"` // time of the first failure
	Next     int64  `cbor:"3,keyasint"` // earliest time of the next attempt
	Reason   string `cbor:"4,keyasint,omitempty"`
	// Started is set once the present attempt has a process. The series continues only if that process exits before
	// the application begins.
	Started bool `cbor:"5,keyasint,omitempty"`
}

// HasRun reports whether a process of the driver may have started before its present run, or has been restarted.
func (d *Driver) HasRun() bool { return d.Attempt-1 > d.Unstarted || d.Restarts != nil }

// countsUnstartedRuns maintains Driver.Unstarted.
const countsUnstartedRuns behaviour = "runs without a process are counted"

// FailedStartsWith returns the number of failed starts in a row, including the failure that c reports, and the time of
// the first. A failure after the driver has run begins a new series.
func (d *Driver) FailedStartsWith(c *DriverStateChanged) (failures int, since int64) {
	if d.Retry == nil || c.Ran {
		return 1, c.At
	}
	return d.Retry.Failures + 1, d.Retry.Since
}

// retryStart queues a driver whose start has failed.
func (t *txn) retryStart(d *Driver, c *DriverStateChanged) {
	failures, since := d.FailedStartsWith(c)
	retry := StartRetry{Failures: failures, Since: since, Next: c.RetryAt, Reason: clip(c.Exception)}
	d = t.recordFailedDriverStart(d, c)
	d.Retry = &retry
	t.relaunchDriver(d, c.Exception, c.At, c.Ran)
}

// NoteStart records that a process of a run has started after failed starts.
type NoteStart struct {
	ID       string `cbor:"1,keyasint"` // of the run
	WorkerID string `cbor:"2,keyasint"`
}

func (c *NoteStart) apply(t *txn) (any, *Refusal) {
	d, ok := t.run(c.ID, c.WorkerID)
	if !ok || d.State != DriverRunning || d.Retry == nil {
		return nil, nil
	}
	retry := *d.Retry
	retry.Started = true
	d = copyDriver(d)
	d.Retry = &retry
	t.drivers.Insert([]byte(d.ID), d)
	t.driversOn.Insert(driverOnKey(d), d)
	return nil, nil
}
