package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// defaultExecutorMemoryMB applies to profiles without memory (Spark's default of
// spark.executor.memory).
const defaultExecutorMemoryMB = 1024

// RegisterApplication adds an application. While the application is live, its driver's address
// identifies it: a driver registers with every master at once and again every 20 s, which must
// create one application only.
type RegisterApplication struct {
	App App       `cbor:"1,keyasint"` // description, driver, Submitted, MaxCores, the default profile with its Target
	ID  IDPattern `cbor:"2,keyasint"`
	// Retained is spark.deploy.retainedApplications. It applies to an earlier application at this
	// address, which ends with this registration.
	Retained int `cbor:"3,keyasint,omitempty"`
	// SeenIndex is the last log index that the receiving master had applied when the registration
	// arrived; 0 if unknown.
	SeenIndex uint64 `cbor:"4,keyasint,omitempty"`
	// Replaces is the App.Seq of the last application at this address that is known to belong to
	// another process; 0 if there is none.
	Replaces uint64 `cbor:"5,keyasint,omitempty"`
	Limits   Limits `cbor:"130,keyasint,omitempty"`
}

// AppRegistered answers RegisterApplication.
type AppRegistered struct {
	AppID     string `cbor:"1,keyasint"`
	Duplicate bool   `cbor:"2,keyasint,omitempty"`
	// Ended is the App.Seq of the application where it has ended since the registration was taken;
	// 0: it is live.
	Ended uint64 `cbor:"3,keyasint,omitempty"`
}

func (c *RegisterApplication) apply(t *txn) (any, *Refusal) {
	in := c.App
	if in.DriverHost == "" || in.DriverPort <= 0 {
		return nil, refuse(CodeInvalid, "application %q: its driver gave no address", in.Name)
	}
	if err := cmp.Or(checkText("an application", in.Name, in.User, in.UIURL, in.Release, in.DriverHost,
		string(in.DriverRef), in.DriverID, in.RegisteredFrom, in.Owner), c.ID.check()); err != nil {
		return nil, refuse(CodeInvalid, "%v", err)
	}
	if refusal := cmp.Or(in.Admission.check(), t.checkOwner(&in)); refusal != nil {
		return nil, refusal
	}
	if a, ok := t.legacyDuplicate(c); ok {
		return AppRegistered{AppID: a.ID, Duplicate: true}, nil
	}
	if a, ok := t.liveDuplicate(c); ok {
		t.emit(Event{Kind: AppRegisteredAgain, App: a})
		return AppRegistered{AppID: a.ID, Duplicate: true}, nil
	}
	if a, ok := t.endedDuplicate(c); ok {
		return AppRegistered{AppID: a.ID, Duplicate: true, Ended: a.Seq}, nil
	}
	if t.noHistory { // even a registration that was refused ended it
		t.endPredecessor(c)
	}
	starter, refusal := t.startingDriver(in.DriverID)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := t.admitSecret(&in); refusal != nil {
		return nil, refusal
	}
	def, refusal := in.defaultProfile()
	if refusal = cmp.Or(refusal, t.checkLimits(c.Limits, c.demand(t))); refusal != nil {
		return nil, refusal
	}
	t.endPredecessor(c) // only now: what is refused must not end anything
	a := t.addApp(&App{
		Name: in.Name, User: in.User, UIURL: in.UIURL, MaxCores: in.MaxCores, Release: in.Release,
		DriverHost: in.DriverHost, DriverPort: in.DriverPort, DriverRef: in.DriverRef, Description: in.Description,
		Submitted: in.Submitted, DriverID: starter, RegisteredFrom: in.RegisteredFrom, Owner: in.Owner,
		SecretGeneration: in.SecretGeneration, Admission: in.Admission, EventLogDir: in.EventLogDir,
	}, def, c.ID)
	return AppRegistered{AppID: a.ID}, nil
}

// defaultProfile returns the default profile that an application registers with.
func (a *App) defaultProfile() (Profile, *Refusal) {
	def := Profile{Target: Unlimited}
	if len(a.Profiles) > 0 {
		def = a.Profiles[0]
	}
	def.ID = 0
	if err := cmp.Or(def.check(), checkProfiles([]Profile{def})); err != nil {
		return def, refuse(CodeInvalid, "application %q: %v", a.Name, err)
	}
	return def, nil
}

// addApp completes the record of a new application and adds it.
func (t *txn) addApp(a *App, def Profile, id IDPattern) *App {
	t.counters.AppSeq++
	a.Seq, a.State, a.Release = t.counters.AppSeq, AppWaiting, intern(a.Release)
	a.ID = t.nextAppID(id)
	if id.reusesIDs() && !t.legacy {
		a.NextExecID = t.counters.ExecutorID
	}
	t.admitApp(a)
	def.Live = 0
	if def.MemoryMB == 0 {
		def.MemoryMB = defaultExecutorMemoryMB
	}
	def.NonHeap, def.MemoryMB = def.NonHeap.admitted(def.MemoryMB)
	a.Profiles = []Profile{normal(def)}
	t.appSeqs.Insert([]byte(a.ID), a.Seq)
	t.appsByDriver.Insert(driverKey(a), a.Seq)
	t.indexAppOfDriver(a)
	t.putApp(a)
	t.emit(Event{Kind: AppChanged, App: a})
	t.note(history.Event{Kind: history.AppRegistered, At: a.Submitted, App: a.ID, Driver: a.DriverID})
	return a
}

// check returns an error for values that no profile can have. A negative amount would add capacity
// to a worker.
func (p *Profile) check() error {
	if p.ID < 0 || p.Cores < 0 || p.MemoryMB < 0 {
		return fmt.Errorf("profile %d asks for %d cores and %d MiB", p.ID, p.Cores, p.MemoryMB)
	}
	if err := checkAmounts(p.Resources); err != nil {
		return fmt.Errorf("profile %d %w", p.ID, err)
	}
	return nil
}

// normal returns the profile with its custom resources sorted by name, as Spark has them.
func normal(p Profile) Profile {
	p.Resources = slices.Clone(p.Resources)
	slices.SortFunc(p.Resources, func(x, y ResourceAmount) int { return strings.Compare(x.Name, y.Name) })
	return p
}

// nextAppID returns a new application id, numbered as in Master.newApplicationId. The number is
// never reset, so ids are unique. With a modulo, or with names as ids, a collision is resolved by
// counting on.
func (t *txn) nextAppID(p IDPattern) string {
	if p.Exact != "" {
		name := clipTo(p.Exact, maxID-maxIDWidth)
		id := name
		for n := 1; t.idTaken(id); n++ {
			id = fmt.Sprintf("%s-%d", name, n)
		}
		return id
	}
	for tried := uint64(0); ; tried++ {
		n := t.counters.AppNumber
		t.counters.AppNumber++
		if p.Modulo > 0 && tried < p.Modulo { // if all of them are taken, the number grows beyond the modulo
			n %= p.Modulo
		}
		if id := p.with(n); !t.idTaken(id) {
			return id
		}
	}
}

// reusesIDs reports whether an id may be assigned again after its application has ended.
//
// Workers, drivers and directories identify an executor by application id and executor id.
// Executors of such an application are therefore numbered from the highest number ever used, so
// that a late report about an old executor never matches a new one.
func (p IDPattern) reusesIDs() bool { return p.Exact != "" || p.Modulo > 0 }

const maxIDWidth = 64 // digits

func (p IDPattern) with(n uint64) string {
	return fmt.Sprintf("%s%0*d%s", p.Prefix, min(max(p.Width, 0), maxIDWidth), n, p.Suffix)
}

func (t *txn) idTaken(id string) bool {
	_, live := t.appSeqs.Get([]byte(id))
	return live
}

// FinishApplication ends an application (Master.removeApplication).
type FinishApplication struct {
	AppID    string   `cbor:"1,keyasint"`
	State    AppState `cbor:"2,keyasint"`
	Message  string   `cbor:"3,keyasint,omitempty"`
	At       int64    `cbor:"4,keyasint"`
	Retained int      `cbor:"5,keyasint"` // spark.deploy.retainedApplications
	// DriverHost and DriverPort, if set, must match the application: a report that a driver is gone
	// must not end the application of another driver.
	DriverHost string `cbor:"6,keyasint,omitempty"`
	DriverPort int    `cbor:"7,keyasint,omitempty"`
	DriverGone bool   `cbor:"8,keyasint,omitempty"` // see App
	// SeenIndex is the last log index that the leader had applied when it last looked for the
	// missing driver; 0 if unknown.
	SeenIndex uint64 `cbor:"9,keyasint,omitempty"`
	// FlapPenalty quarantines workers on which no executor starts, see ExecutorStateChanged.
	FlapPenalty *FlapPenalty `cbor:"10,keyasint,omitempty"`
	// AppSeq, if set, must match the application: an id may be given again.
	AppSeq uint64 `cbor:"11,keyasint,omitempty"`
}

func (c *FinishApplication) apply(t *txn) (any, *Refusal) {
	a, ok := t.appWithDriver(c.AppID, c.AppSeq, c.DriverHost, c.DriverPort)
	if !ok {
		return nil, refuse(CodeUnknownApp, "application %s is not live", c.AppID)
	}
	if c.State != AppFinished && c.State != AppFailed && c.State != AppKilled {
		return nil, refuse(CodeInvalid, "application %s cannot end in state %s", c.AppID, c.State)
	}
	if refusal := c.checkDriverReturned(a); refusal != nil {
		return nil, refusal
	}
	if c.DriverGone {
		a = driverGone(a)
	}
	if c.State == AppFinished && t.driverIsBeingKilled(a) {
		t.endApp(driverGone(a), AppKilled, c.Message, c.At, c.Retained)
		return nil, nil
	}
	if c.State == AppFinished {
		t.settleFailedStarts(a, c)
	}
	t.endApp(a, c.State, c.Message, c.At, c.Retained)
	return nil, nil
}

// driverGone returns a copy of the application that is marked as left by its driver.
func driverGone(a *App) *App {
	a = copyApp(a)
	a.DriverGone = true
	return a
}

// endApp removes the executors of an application from their workers and moves the application to
// the completed ones (Master.removeApplication).
func (t *txn) endApp(a *App, s AppState, message string, at int64, retained int) {
	final := copyApp(a)
	final.State, final.Message, final.Ended, final.EndIndex = s, clip(t.wording(message)), at, t.entryIndex()
	final.EndedBy = t.origin
	final.DescriptionSum = descriptionSum(final.Description)
	final.Description, final.FailedOn = nil, nil // only needed to start executors
	if s == AppFinished {
		final.DriverRef = nil // any other end is reported to the driver, if need be by the next leader
	}
	t.counters.ExecutorID = max(t.counters.ExecutorID, a.NextExecID)
	done := &CompletedApp{App: final}
	for _, e := range list(&t.executors, seqKey(a.Seq)) {
		if !e.State.Finished() {
			t.executorsOn.Delete(workerExecKey(e))
			t.release(e.WorkerID, e.Borrower(), e.Cores, e.MemoryMB, e.Resources)
			t.chargeExecutor(a, e, at)
			e = copyExecutor(e)
			e.State, e.Changed, e.Message = ExecutorKilled, at, "application "+s.String()
			t.emit(Event{Kind: ExecutorKillRequested, App: final, Executor: e})
		}
		done.Executors = append(done.Executors, e)
		t.executors.Delete(execKey(a.Seq, e.ID))
	}
	if over := len(done.Executors) - maxFinishedExecutors; over > 0 {
		done.Executors = done.Executors[over:]
	}
	key := seqKey(a.Seq)
	last, _ := t.apps.Delete(key)
	t.indexWants(last, nil)
	t.wantingApps.Delete(key)
	t.appSeqs.Delete([]byte(a.ID))
	t.appsByDriver.Delete(driverKey(a))
	if a.DriverID != "" {
		t.driverApps.Delete(driverAppKey(a))
	}
	t.keepApp(done, retained)
	t.emit(Event{Kind: AppEnded, App: final, Executors: done.Executors, Message: message})
}

// RequestExecutors sets the number of executors wanted for each profile
// (Master.handleRequestExecutors). Unknown profiles are added.
type RequestExecutors struct {
	AppID   string    `cbor:"1,keyasint"`
	Targets []Profile `cbor:"2,keyasint"` // as requested, each with its Target
	// DriverHost and DriverPort, if set, must match the application, as for FinishApplication.
	DriverHost string `cbor:"3,keyasint,omitempty"`
	DriverPort int    `cbor:"4,keyasint,omitempty"`
	AppSeq     uint64 `cbor:"5,keyasint,omitempty"` // likewise
}

func (c *RequestExecutors) apply(t *txn) (any, *Refusal) {
	a, ok := t.appWithDriver(c.AppID, c.AppSeq, c.DriverHost, c.DriverPort)
	if !ok {
		return nil, refuse(CodeUnknownApp, "application %s asks for executors: it is not live", c.AppID)
	}
	for i := range c.Targets {
		if err := c.Targets[i].check(); err != nil {
			return nil, refuse(CodeInvalid, "application %s: %v", c.AppID, err)
		}
	}
	a = copyApp(a)
	known := make(map[int]int, len(a.Profiles)) // id -> place
	for i := range a.Profiles {
		known[a.Profiles[i].ID] = i
	}
	for _, want := range c.Targets {
		if i, ok := known[want.ID]; ok {
			a.Yielded = a.Yielded && want.Target <= a.Profiles[i].Target
			a.Profiles[i].Target = want.Target
			continue
		}
		a.Yielded = false
		known[want.ID] = len(a.Profiles)
		// ApplicationInfo.createResourceDescForResourceProfile: cores and memory are inherited from
		// the default profile, custom resources are not.
		p := normal(want)
		p.Live = 0
		if p.Cores == 0 {
			p.Cores = a.Profiles[0].Cores
		}
		if p.MemoryMB == 0 {
			p.MemoryMB = a.Profiles[0].HeapMB()
		}
		p.NonHeap, p.MemoryMB = p.NonHeap.inheriting(a.Profiles[0].NonHeap).admitted(p.MemoryMB)
		a.Profiles = append(a.Profiles, p)
	}
	if err := checkProfiles(a.Profiles); err != nil {
		return nil, refuse(CodeInvalid, "application %s: %v", c.AppID, err)
	}
	slices.SortFunc(a.Profiles, func(x, y Profile) int { return x.ID - y.ID })
	t.putApp(a)
	t.emit(Event{Kind: AppChanged, App: a})
	return nil, nil
}

// KillExecutors removes executors at the application's request (Master.handleKillExecutors).
type KillExecutors struct {
	AppID  string `cbor:"1,keyasint"`
	IDs    []int  `cbor:"2,keyasint"`
	At     int64  `cbor:"3,keyasint"`
	AppSeq uint64 `cbor:"4,keyasint,omitempty"` // as for FinishApplication
}

// apply releases the executors' resources at once; their workers kill the processes afterwards.
// Unknown ids are ignored.
func (c *KillExecutors) apply(t *txn) (any, *Refusal) {
	a, ok := t.appWithDriver(c.AppID, c.AppSeq, "", 0)
	if !ok {
		return nil, refuse(CodeUnknownApp, "application %s asks for the end of executors: it is not live", c.AppID)
	}
	for _, id := range c.IDs {
		e, ok := t.executors.Get(execKey(a.Seq, id))
		if !ok || e.State.Finished() {
			continue
		}
		if e.Preempting() { // the claimant must not start before the process has exited
			t.stopPreempted(a, e, c.At)
			continue
		}
		before := e.State
		e = copyExecutor(e)
		e.State, e.Changed, e.Message = ExecutorKilled, c.At, "killed at the application's request"
		t.executorsOn.Delete(workerExecKey(e))
		t.release(e.WorkerID, e.Borrower(), e.Cores, e.MemoryMB, e.Resources)
		t.chargeExecutor(a, e, c.At)
		a = copyApp(a)
		a.uncount(e, before)
		t.keepFinished(a, e)
		t.putApp(a)
		t.emit(Event{Kind: ExecutorKillRequested, App: a, Executor: e})
	}
	return nil, nil
}
