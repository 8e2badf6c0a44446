package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
)

// A task application is one whose driver is not Spark's (package task). Placement treats it like
// any other. Its driver keeps a session with the leader instead of an address: it may be behind
// another network's gateway, so two drivers may have the same address.

// RunsTasks reports whether the application's driver is not Spark's.
func (a *App) RunsTasks() bool { return len(a.Session) > 0 }

// SessionHash returns what the state keeps of the secret by which a task driver continues its
// application.
func SessionHash(session string) []byte {
	sum := sha256.Sum256([]byte(session))
	return sum[:]
}

// driverKey returns the key by which a live application is found by its driver. That of a session
// begins with NUL and has no port, so it is never that of an address.
func driverKey(a *App) []byte {
	if a.Workload() == WorkloadTasks {
		return append([]byte{0}, a.Session...)
	}
	return addressKey(a.DriverHost, a.DriverPort)
}

// AppOfSession returns the live application with a session, given as SessionHash returns it.
func (s *State) AppOfSession(hash []byte) (*App, bool) {
	seq, ok := s.appsByDriver.Get(driverKey(&App{Session: hash}))
	if !ok || len(hash) == 0 {
		return nil, false
	}
	return s.apps.Get(seqKey(seq))
}

// AppWithSeq returns the live application with a Seq. Unlike an id, that is never given again.
func (s *State) AppWithSeq(seq uint64) (*App, bool) { return s.apps.Get(seqKey(seq)) }

// RegisterTaskApp adds a task application. If its session has one already, the driver has come back
// and continues it: with its present address, description and number of executors.
type RegisterTaskApp struct {
	App    App       `cbor:"1,keyasint"` // as for RegisterApplication, with Session
	ID     IDPattern `cbor:"2,keyasint"`
	Limits Limits    `cbor:"130,keyasint,omitempty"`
}

// TaskAppRegistered is the result of RegisterTaskApp.
type TaskAppRegistered struct {
	AppID string `cbor:"1,keyasint"`
	Seq   uint64 `cbor:"2,keyasint"` // App.Seq
	// Continued is set if the application was there before, Ended if it has ended since.
	Continued bool `cbor:"3,keyasint,omitempty"`
	Ended     bool `cbor:"4,keyasint,omitempty"`
}

func (c *RegisterTaskApp) apply(t *txn) (any, *Refusal) {
	in := c.App
	if len(in.Session) != sha256.Size {
		return nil, refuse(CodeInvalid, "application %q: its session has %d bytes", in.Name, len(in.Session))
	}
	if in.DriverPort < 0 || in.DriverPort > maxPort {
		return nil, refuse(CodeInvalid, "application %q: its driver has port %d", in.Name, in.DriverPort)
	}
	if err := cmp.Or(checkText("an application", in.Name, in.User, in.UIURL, in.Release, in.DriverHost, in.DriverID,
		in.RegisteredFrom, in.Owner), c.ID.check()); err != nil {
		return nil, refuse(CodeInvalid, "%v", err)
	}
	def, refusal := in.defaultProfile()
	if refusal = cmp.Or(refusal, in.Admission.check()); refusal != nil {
		return nil, refusal
	}
	if a, ok := t.appOfSession(in.Session); ok {
		if a.Owner != in.Owner {
			return nil, refuse(CodeInvalid, "application %s belongs to another user", a.ID)
		}
		t.continueTaskApp(a, &in, def.Target)
		return TaskAppRegistered{AppID: a.ID, Seq: a.Seq, Continued: true}, nil
	}
	if a, ok := t.endedWithSession(in.Session); ok {
		return TaskAppRegistered{AppID: a.ID, Seq: a.Seq, Continued: true, Ended: true}, nil
	}
	starter, refusal := t.startingDriver(in.DriverID)
	if refusal = cmp.Or(refusal, t.checkLimits(c.Limits, c.demand(t))); refusal != nil {
		return nil, refusal
	}
	a := t.addApp(&App{
		Name: in.Name, User: in.User, UIURL: in.UIURL, MaxCores: in.MaxCores, Release: in.Release, Session: in.Session,
		DriverHost: in.DriverHost, DriverPort: in.DriverPort, Description: in.Description, Submitted: in.Submitted,
		DriverID: starter, RegisteredFrom: in.RegisteredFrom, Owner: in.Owner, Admission: in.Admission,
	}, def, c.ID)
	return TaskAppRegistered{AppID: a.ID, Seq: a.Seq}, nil
}

// HasSession reports whether a live task application has a session, see SessionHash.
func (s *State) HasSession(session []byte) bool {
	_, ok := s.appsByDriver.Get(driverKey(&App{Session: session}))
	return ok
}

func (t *txn) appOfSession(session []byte) (*App, bool) {
	seq, ok := t.appsByDriver.Get(driverKey(&App{Session: session}))
	if !ok {
		return nil, false
	}
	return t.apps.Get(seqKey(seq))
}

// continueTaskApp takes what may have changed about a driver that was away.
func (t *txn) continueTaskApp(a, in *App, target int) {
	a = copyApp(a)
	a.RegisteredAgain = t.counters.Index
	a.DriverHost, a.DriverPort, a.RegisteredFrom = in.DriverHost, in.DriverPort, in.RegisteredFrom
	a.Description = in.Description
	a.Profiles[0].Target = target
	t.putApp(a)
	t.emit(Event{Kind: AppChanged, App: a})
}

// endedWithSession returns the ended application of a session. Its driver did not learn of the end.
func (t *txn) endedWithSession(session []byte) (*App, bool) {
	it := t.completedApps.sorted().descending()
	for _, done, ok := it.Next(); ok; _, done, ok = it.Next() {
		if bytes.Equal(done.App.Session, session) {
			return done.App, true
		}
	}
	return nil, false
}

// checkTaskApp returns an error for each task application that is not as RegisterTaskApp makes them.
func (s *State) checkTaskApp() (errs []error) {
	for a := range s.Apps() {
		if a.Workload() != WorkloadTasks {
			continue
		}
		at, ok := s.AppOfSession(a.Session)
		if len(a.Session) != sha256.Size || len(a.DriverRef) > 0 || !ok || at.ID != a.ID {
			errs = append(errs, fmt.Errorf("native application %s has a session of %d bytes and a ref of %d, found by "+
				"its session: %v", a.ID, len(a.Session), len(a.DriverRef), ok))
		}
	}
	return errs
}

// workerFaults: an executor's record says whether its worker was to blame for the end, which task
// drivers are told.
const workerFaults behaviour = "worker faults of executors"

// WorkerAtFault reports whether an executor ended through no fault of its application: with its
// worker, through a fault of it, by preemption, or because a launch was lost.
func (e *Executor) WorkerAtFault() bool {
	return e.HostLost || e.WorkerFault || e.State == ExecutorLost || e.State == ExecutorDecommissioned ||
		e.Preemption != nil
}
