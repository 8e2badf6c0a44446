package check

import (
	"slices"
)

// driverHistory holds the operations of one submission under an idempotency key.
type driverHistory struct {
	name      string
	submitted int // index of its submit op
	ops       []op
}

// The operations of a cluster-mode driver.
type (
	// submit is a submission, from its first request to its first answer. id is "" until then.
	submit struct{ id string }
	// mayEnd is a reason for the driver to end in a state from now on: its process was told to end,
	// a client asked to kill it, or a worker had a fault.
	mayEnd struct{ state string }
	// driverRead is a linearizable read.
	driverRead struct{ drivers []Driver } // more than one is a violation
)

// Driver is a cluster-mode driver as a linearizable read shows it.
type Driver struct {
	Name, ID string
	Ended    bool
	State    string
}

func (r *Recorder) driver(name string) *driverHistory {
	d := r.drivers[name]
	if d == nil {
		d = &driverHistory{name: name, submitted: -1}
		r.drivers[name] = d
	}
	return d
}

func (r *Recorder) addDriver(name string, o op) {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.driver(name)
	d.ops = append(d.ops, o)
}

// Submit records that a client begins to submit a driver. Every submission needs another name.
func (r *Recorder) Submit(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.driver(name)
	d.submitted = len(d.ops)
	d.ops = append(d.ops, op{r.Now(), never, submit{}})
}

// Submitted records that a master accepted the submission and returned an id.
func (r *Recorder) Submitted(name, id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.driver(name)
	d.ops[d.submitted] = op{d.ops[d.submitted].call, r.Now(), submit{id}}
}

// DriverMayEnd records a reason for the driver to end in a state from now on.
func (r *Recorder) DriverMayEnd(name, state string) {
	r.addDriver(name, op{r.Now(), never, mayEnd{state}})
}

// ReadDrivers records a linearizable read that began at call and ends now.
func (r *Recorder) ReadDrivers(call Time, drivers []Driver) {
	read := newRead(call, r.Now(), drivers, func(d Driver) string { return d.Name })
	r.mu.Lock()
	defer r.mu.Unlock()
	r.driverReads = append(r.driverReads, read)
}

func (d *driverHistory) answered() bool {
	return d.submitted >= 0 && d.ops[d.submitted].ret != never
}

// withReads returns the driver's operations, the reads that could have shown it, and the first
// fault of any worker, which may have run the driver.
func (d *driverHistory) withReads(reads []read[Driver], faults map[string][]Time) []op {
	ops := slices.Clone(d.ops)
	first := never
	for _, all := range faults {
		for _, at := range all {
			first = min(first, at)
		}
	}
	if first != never {
		ops = append(ops, op{first, never, mayEnd{"ERROR"}})
	}
	return append(ops, readsOf(d.name, reads, callOf(d.ops, d.submitted),
		func(seen []Driver) any { return driverRead{seen} })...)
}
