package fsm

import "fmt"

// An idle server keeps its process and its memory, but releases its cores, and counts against neither
// DriverShare nor MaxAppsPerUser. Its application is idle for as long as it is.
//
// Waking never fails and never overcommits a worker. The server counts against both limits at once, even
// if that exceeds them, since they restrict only what starts. It runs without cores until it can reclaim
// them, see txn.mayReclaim.

// WithdrawnIdle means that other work needed the memory of an idle server, see StopIdleServer.
const WithdrawnIdle Withdrawal = "idle"

// RefusalServerBusy is the reason code of StopIdleServer for a server that is not idle.
const RefusalServerBusy = "service_busy"

// Idle reports whether the driver is an idle server.
func (d *Driver) Idle() bool {
	return d.Server != nil && d.Server.IdleSince != 0 && d.State == DriverRunning
}

// CoresHeld returns the cores that the driver holds on its worker while it is running.
func (d *Driver) CoresHeld() int {
	if d.Server != nil && d.Server.CoresReleased {
		return 0
	}
	return d.Cores
}

// OfIdleServer reports whether an application is that of an idle server.
func (s *State) OfIdleServer(a *App) bool {
	d, ok := s.DriverOf(a)
	return ok && d.Idle()
}

// SetServerIdle records whether a running server is idle. For a server that is awake already, it reclaims
// the cores if that has become possible. Spares and servers with a ClientSession are never idle.
type SetServerIdle struct {
	ID   string `cbor:"1,keyasint"`
	Idle bool   `cbor:"2,keyasint,omitempty"`
	At   int64  `cbor:"3,keyasint"`
}

func (c *SetServerIdle) apply(t *txn) (any, *Refusal) {
	d, ok := t.driver(c.ID)
	switch {
	case !ok || d.Workload() != WorkloadServer || d.State != DriverRunning:
		return nil, &Refusal{CodeUnknownDriver, RefusalUnknownServer}
	case d.Server.Key.Spare():
		return nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	}
	service, activity := *d.Server, AppActive
	if !c.Idle || len(d.Sessions) > 0 {
		service.IdleSince, service.CoresReleased = 0, service.CoresReleased && !t.mayReclaim(d)
	} else if activity = AppIdle; !d.Idle() {
		service.IdleSince, service.CoresReleased = max(c.At, 1), true
	}
	if service != *d.Server {
		d = t.reallocateServer(d, service, c.At)
		t.emit(Event{Kind: DriverChanged, Driver: d})
	}
	for _, a := range t.appsOf(d) {
		if a.Activity != activity {
			t.putActivity(a, activity, c.At) // without an event: every pause of a notebook would add one
		}
	}
	return nil, nil
}

// reallocateServer is putServer for a running server whose holdings change.
func (t *txn) reallocateServer(d *Driver, service Server, at int64) *Driver {
	before := d.CoresHeld()
	t.countDriver(d, -1)
	d = t.putServer(t.settleDriver(d, at), service)
	t.countDriver(d, 1)
	if w, ok := t.worker(d.WorkerID); ok {
		t.reserve(w, d.CoresHeld()-before, 0, nil)
	}
	return d
}

// mayReclaim reports whether a server can take back the cores that it has released. They must be free, not
// reserved, and within the maximums of its queue. If its application has no executor, the same must hold for
// the cores of one: otherwise servers that wake could take all cores, and none could run a query.
func (t *txn) mayReclaim(d *Driver) bool {
	w, ok := t.worker(d.WorkerID)
	if !ok {
		return false
	}
	cores := d.Cores
	for _, a := range t.appsOf(d) {
		if a.Cores == 0 && len(a.Profiles) > 0 {
			cores += max(a.Profiles[0].Cores, a.Profiles[0].TaskCPUs, 1)
		}
	}
	reserved, _, _ := w.ReservedForOthers("")
	return w.CoresFree()-reserved >= cores && t.withinLimits(driverAccount(d), Holdings{Used: Amount{Cores: cores}})
}

// ReclaimingServers returns the servers that are awake without their cores, and would get them from
// SetServerIdle.
func (s *State) ReclaimingServers() (out []*Driver) {
	for d := range s.Servers() {
		if d.Server.CoresReleased && !d.Idle() && !d.Ending() && s.begin().mayReclaim(d) {
			out = append(out, d)
		}
	}
	return out
}

// StopIdleServer stops a server whose memory other work needs, unless it has woken since that was decided.
type StopIdleServer struct {
	ID       string `cbor:"1,keyasint"`
	At       int64  `cbor:"2,keyasint"`
	Retained int    `cbor:"3,keyasint"`
}

func (c *StopIdleServer) apply(t *txn) (any, *Refusal) {
	d, ok := t.driver(c.ID)
	switch {
	case !ok || d.Workload() != WorkloadServer:
		return nil, &Refusal{CodeUnknownDriver, RefusalUnknownServer}
	case !d.Idle():
		return nil, &Refusal{CodeInvalid, RefusalServerBusy}
	case d.Ending():
		return nil, nil
	}
	return nil, t.withdraw(d, WithdrawnIdle, c.At, c.Retained)
}

// forgetIdleness makes a copy of a server that is queued again request its cores.
func (d *Driver) forgetIdleness() {
	if d.Server != nil && d.Server.CoresReleased {
		service := *d.Server
		service.IdleSince, service.CoresReleased = 0, false
		d.Server = &service
	}
}

func (d *Driver) checkIdleness() error {
	if s := d.Server; s.IdleSince != 0 && !s.CoresReleased || s.CoresReleased && (d.Waiting() || s.Key.Spare()) ||
		s.IdleSince != 0 && len(d.Sessions) > 0 {
		return fmt.Errorf("server %s is %s with %+v", d.ID, d.State, *s)
	}
	return nil
}
