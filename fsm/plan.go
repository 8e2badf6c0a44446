package fsm

// ApplyPlan carries out a plan that the scheduler made on an earlier state. Every placement is
// checked again. One that no longer fits is skipped; the next scheduling pass plans it again.
type ApplyPlan struct {
	Executors []ExecutorPlacement `cbor:"1,keyasint,omitempty"`
	Drivers   []DriverPlacement   `cbor:"2,keyasint,omitempty"`
	At        int64               `cbor:"3,keyasint"`
}

// ExecutorPlacement is one executor to start.
type ExecutorPlacement struct {
	AppSeq   uint64 `cbor:"1,keyasint"`
	Profile  int    `cbor:"2,keyasint,omitempty"`
	WorkerID string `cbor:"3,keyasint"`
	Cores    int    `cbor:"4,keyasint"`
}

// DriverPlacement is one driver to start.
type DriverPlacement struct {
	DriverID string `cbor:"1,keyasint"`
	WorkerID string `cbor:"2,keyasint"`
}

// PlanApplied is the result of ApplyPlan.
type PlanApplied struct {
	Started int `cbor:"1,keyasint,omitempty"`
	Refused int `cbor:"2,keyasint,omitempty"` // placements that no longer fitted
}

func (c *ApplyPlan) apply(t *txn) (any, *Refusal) {
	var out PlanApplied
	for _, p := range c.Drivers {
		out.count(t.placeDriver(p, c.At))
	}
	for _, p := range c.Executors {
		out.count(t.placeExecutor(p, c.At))
	}
	return out, nil
}

func (p *PlanApplied) count(placed bool) {
	if placed {
		p.Started++
	} else {
		p.Refused++
	}
}

// findRoom returns a worker if it takes new work and has room for something of this shape, and the
// custom resources to use. id is that of the application or driver. Nothing is reserved.
func (t *txn) findRoom(workerID, id string, s Shape) (w *Worker, res map[string][]string, ok bool) {
	w, ok = t.worker(workerID)
	if !ok || w.State != WorkerAlive || w.Restarting() || w.DiskFull() || !w.CanStart(s.Release) ||
		!w.Accepts(&s) || w.CoresFree() < s.Cores || w.MemoryFreeMB() < s.MemoryMB || w.intrudes(id, &s) {
		return nil, nil, false
	}
	res, ok = pickAddresses(w, s.Resources)
	return w, res, ok
}

// intrudes reports whether a placement would use capacity that is reserved for others. Claimants use
// their own reservations in any order, so that none waits for the victims of another.
func (w *Worker) intrudes(id string, s *Shape) bool {
	for _, r := range w.Reservations {
		if r.For.ID() == id && r.Cores >= s.Cores && r.MemoryMB >= s.MemoryMB {
			return false
		}
	}
	cores, memoryMB, resources := w.ReservedForOthers(id)
	for _, r := range s.Resources {
		if w.ResourcesFree(r.Name)-resources[r.Name] < r.Amount {
			return true
		}
	}
	return w.CoresFree()-cores < s.Cores || w.MemoryFreeMB()-memoryMB < s.MemoryMB
}

// findDriverRoom is findRoom for a driver, within the limits of its queue.
func (t *txn) findDriverRoom(workerID string, d *Driver) (w *Worker, res map[string][]string, ok bool) {
	if d.Admission.Hold != NotHeld || !t.withinLimits(driverAccount(d), d.Holdings()) {
		return nil, nil, false
	}
	s := Shape{d.Release, d.Cores, d.MemoryMB, d.Needs, d.Admission.Labels, shapeOwner(d.Owner, d.AppName)}
	return t.findRoom(workerID, d.ID, s.In(t.queue(d.Admission.Queue)))
}

// placeExecutor starts an executor if it still fits, and reports whether it does
// (Master.launchExecutor, canLaunchExecutor).
func (t *txn) placeExecutor(p ExecutorPlacement, at int64) bool {
	a, ok := t.apps.Get(seqKey(p.AppSeq))
	if !ok || a.State.Ended() {
		return false
	}
	prof, ok := a.Profile(p.Profile)
	if !ok || prof.Live >= prof.Target || p.Cores < max(prof.Cores, 1) || prof.Cores > 0 && p.Cores != prof.Cores ||
		a.CoresLeft() < p.Cores || a.Admission.Hold != NotHeld {
		return false
	}
	if !t.withinLimits(appAccount(a), a.Growth(prof, p.Cores)) {
		return false
	}
	shape := a.Shape(prof).In(t.queue(a.Admission.Queue))
	shape.Cores = p.Cores
	w, res, ok := t.findRoom(p.WorkerID, a.ID, shape)
	if !ok {
		return false
	}
	memoryMB := prof.MemoryMB
	t.reserve(w, p.Cores, memoryMB, res)
	t.useReservationOf(w.ID, a.ID, p.Cores, memoryMB)
	t.noteShuffleUser(w.ID, a)
	t.claimAccount(w.ID, a.Owner, a.Name)
	a = copyApp(a)
	e := &Executor{
		AppSeq: a.Seq, AppID: a.ID, ID: a.NextExecID, Profile: p.Profile, WorkerID: w.ID, WorkerHost: w.Host,
		WorkerPort: w.Port,
		Cores:      p.Cores, MemoryMB: memoryMB, Resources: res, State: ExecutorLaunching, Launched: at, Changed: at,
		NonHeap: prof.NonHeap,
	}
	a.NextExecID++
	a.Cores += p.Cores
	prof, _ = a.Profile(p.Profile)
	prof.Live++
	a.State = AppRunning
	t.putApp(a)
	t.putExecutor(e)
	t.emit(Event{Kind: ExecutorPlaced, App: a, Executor: e})
	return true
}
