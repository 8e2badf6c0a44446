package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

const testBuild = "spark-test"

// harness drives a machine and checks its invariants after every entry.
type harness struct {
	t     testing.TB
	m     *Machine
	index uint64
	now   int64
	log   [][][]byte // the entries, each with its commands
}

// newHarness returns one whose state is in the newest format.
func newHarness(t testing.TB) *harness {
	h := firstFormat(t)
	s := emptyState()
	s.counters.Format = NewestFormat()
	h.m.state.Store(s)
	return h
}

// firstFormat returns one that begins as every cluster does, in the first format.
func firstFormat(t testing.TB) *harness {
	return &harness{t: t, m: New(Config{Fatal: func(err error) { t.Fatalf("fatal: %v", err) }})}
}

// request applies a command with a request id and decodes its result. A refusal is returned as the
// error.
func (h *harness) request(id string, cmd Command, out any) error {
	h.t.Helper()
	return h.apply(Encode(cmd, id), cmd, out)
}

func (h *harness) apply(encoded []byte, cmd Command, out any) error {
	h.t.Helper()
	h.index++
	h.log = append(h.log, [][]byte{encoded})
	defer h.watch(h.state(), cmd)()
	res := h.m.Apply(h.index, 1, h.log[len(h.log)-1])
	if err := errors.Join(h.state().Invariants(), outdatedIndexEntry(h.state())); err != nil {
		h.t.Fatalf("after %T: %v", cmd, err)
	}
	return DecodeResult(res[0], out)
}

// watchedEntries is how many entries of a test are checked by watch. More would slow long tests down.
const watchedEntries = 40

// watch returns a function that fails the test if a command has changed an earlier state, which
// readers may still hold.
func (h *harness) watch(earlier *State, cmd Command) (check func()) {
	if h.index > watchedEntries {
		return func() {}
	}
	want := earlier.Digest()
	return func() {
		h.t.Helper()
		if got := earlier.Digest(); got != want {
			h.t.Errorf("digest of the state before %T = %.8s, want %.8s", cmd, got, want)
		}
	}
}

// outdatedIndexEntry returns an error if a worker lists an earlier version of a driver or executor.
func outdatedIndexEntry(s *State) error {
	for d := range all(s.driversOn) {
		if current, _ := s.Driver(d.ID); current != d {
			return fmt.Errorf("driver on its worker = %+v, want %+v", d, current)
		}
	}
	for e := range all(s.executorsOn) {
		if current, _ := s.executors.Get(execKey(e.AppSeq, e.ID)); current != e {
			return fmt.Errorf("executor on its worker = %+v, want %+v", e, current)
		}
	}
	return nil
}

func (h *harness) try(cmd Command) error {
	h.t.Helper()
	return h.request("", cmd, nil)
}

func (h *harness) do(cmd Command, out any) {
	h.t.Helper()
	if err := h.request("", cmd, out); err != nil {
		h.t.Fatalf("%T: %v", cmd, err)
	}
}

// refused requires that a command is refused with a code and changes nothing.
func (h *harness) refused(code Code, cmd Command) {
	h.t.Helper()
	before := h.m.State().digestWithoutPosition()
	err := h.try(cmd)
	if RefusalCode(err) != code {
		h.t.Fatalf("%T %+v: %v (code %d), want code %d", cmd, cmd, err, RefusalCode(err), code)
	}
	if h.m.State().digestWithoutPosition() != before {
		h.t.Fatalf("%T was refused and changed the state", cmd)
	}
}

// digestWithoutPosition returns a digest that ignores the log position and remembered requests.
func (s *State) digestWithoutPosition() string {
	c := *s
	c.counters.Index, c.counters.Term, c.counters.RequestSeq = 0, 0, 0
	c.requests = emptyState().requests
	return c.Digest()
}

func (h *harness) worker(id string, change ...func(*Worker)) *Worker {
	h.t.Helper()
	h.do(&RegisterWorker{Worker: testWorker(id, change...)}, nil)
	return h.getWorker(id)
}

func testWorker(id string, change ...func(*Worker)) Worker {
	w := Worker{ID: id, Host: "host-" + id, Port: 7000, Cores: 10, MemoryMB: 4096, Kind: WorkerFiresteel,
		Releases: []string{testBuild}, Incarnation: "first", Registered: 1}
	for _, f := range change {
		f(&w)
	}
	return w
}

func (h *harness) getWorker(id string) *Worker {
	h.t.Helper()
	w, ok := h.m.State().Worker(id)
	if !ok {
		h.t.Fatalf("no worker %s", id)
	}
	return w
}

var appIDs = IDPattern{Prefix: "app-", Width: 4}

func testApp(port int, change ...func(*App)) App {
	a := App{
		Name: "app", User: "user", MaxCores: Unlimited, Release: testBuild, DriverHost: "driver", DriverPort: port,
		DriverRef: []byte("ref"), Description: []byte("description"),
		Profiles: []Profile{{Cores: 1, MemoryMB: 128, Target: Unlimited}},
	}
	for _, f := range change {
		f(&a)
	}
	return a
}

func (h *harness) app(port int, change ...func(*App)) *App {
	h.t.Helper()
	var out AppRegistered
	h.do(&RegisterApplication{App: testApp(port, change...), ID: appIDs}, &out)
	return h.getApp(out.AppID)
}

// testNative returns a task application whose driver has no address.
func testNative(session string, change ...func(*App)) App {
	a := App{Name: "native", User: "user", MaxCores: Unlimited, Release: testBuild, Session: SessionHash(session),
		Description: []byte("description"), Profiles: []Profile{{Cores: 1, MemoryMB: 128, Target: 2}}}
	for _, f := range change {
		f(&a)
	}
	return a
}

func (h *harness) native(session string, change ...func(*App)) (out TaskAppRegistered) {
	h.t.Helper()
	h.do(&RegisterTaskApp{App: testNative(session, change...), ID: appIDs}, &out)
	return out
}

func (h *harness) getApp(id string) *App {
	h.t.Helper()
	a, ok := h.m.State().App(id)
	if !ok {
		h.t.Fatalf("no live application %s", id)
	}
	return a
}

// place starts an executor of the default profile on each of the workers and returns their ids.
func (h *harness) place(a *App, workers ...string) (ids []int) {
	h.t.Helper()
	a = h.getApp(a.ID)
	plan := &ApplyPlan{At: h.now}
	for i, w := range workers {
		plan.Executors = append(plan.Executors, ExecutorPlacement{AppSeq: a.Seq, WorkerID: w,
			Cores: max(a.Profiles[0].Cores, 1)})
		ids = append(ids, a.NextExecID+i)
	}
	var out PlanApplied
	h.do(plan, &out)
	if out.Started != len(workers) || out.Refused != 0 {
		h.t.Fatalf("started %d, refused %d of %d", out.Started, out.Refused, len(workers))
	}
	return ids
}

// report applies a worker's report with Spark's default settings.
func (h *harness) report(a *App, id int, s ExecutorState, exit ...int) {
	h.t.Helper()
	h.do(stateReport(a, id, s, exit...), nil)
}

func stateReport(a *App, id int, s ExecutorState, exit ...int) *ExecutorStateChanged {
	c := &ExecutorStateChanged{AppID: a.ID, ID: id, State: s, MaxRetries: 10, Retained: 200,
		Message: fmt.Sprintf("reported %s", s)}
	if len(exit) > 0 {
		c.ExitStatus = &exit[0]
	}
	return c
}

func (h *harness) executor(a *App, id int) *Executor {
	h.t.Helper()
	e, ok := h.m.State().Executor(a, id)
	if !ok {
		h.t.Fatalf("no executor %s/%d", a.ID, id)
	}
	return e
}

var driverIDs = IDPattern{Prefix: "driver-", Width: 4}

func (h *harness) driver(change ...func(*Driver)) string {
	h.t.Helper()
	d := Driver{Cores: 1, MemoryMB: 512, Release: testBuild}
	for _, f := range change {
		f(&d)
	}
	var out DriverSubmittedResult
	h.do(&SubmitDriver{Driver: d, ID: driverIDs}, &out)
	return out.DriverID
}

func (h *harness) placeDriver(id, worker string) {
	h.t.Helper()
	var out PlanApplied
	h.do(&ApplyPlan{Drivers: []DriverPlacement{{DriverID: id, WorkerID: worker}}}, &out)
	if out.Started != 1 {
		h.t.Fatalf("driver %s was not placed on %s", id, worker)
	}
}

func (h *harness) getDriver(id string) *Driver {
	h.t.Helper()
	d, ok := h.m.State().Driver(id)
	if !ok {
		h.t.Fatalf("no live driver %s", id)
	}
	return d
}

// lastDriver and lastApp return the driver and the application that completed last.
func (h *harness) lastDriver() (last *Driver) {
	for last = range h.m.State().CompletedDrivers() {
	}
	return last
}

func (h *harness) lastApp() (last *CompletedApp) {
	for last = range h.m.State().CompletedApps() {
	}
	return last
}

// restored returns a second machine, started from a snapshot of this one.
func (h *harness) restored() *harness {
	h.t.Helper()
	var buf bytes.Buffer
	if err := h.m.State().Write(&buf); err != nil {
		h.t.Fatal(err)
	}
	c := newHarness(h.t)
	c.index, c.now = h.index, h.now
	if err := c.m.Restore(&buf); err != nil {
		h.t.Fatal(err)
	}
	return c
}

func supervised(d *Driver) { d.Supervise = true }

// checkCommand is State.Check for the newest format.
func checkCommand(b []byte) error {
	s := emptyState()
	s.counters.Format = NewestFormat()
	return s.Check(b)
}

func (h *harness) state() *State { return h.m.State() }

// equal reports an error unless two values are deeply equal.
func equal[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s = %+v, want %+v", what, got, want)
	}
}

// ignored requires that a command is accepted and changes nothing.
func (h *harness) ignored(cmd Command) {
	h.t.Helper()
	before := h.state().digestWithoutPosition()
	h.do(cmd, nil)
	if h.state().digestWithoutPosition() != before {
		h.t.Errorf("%T %+v changed the state, want no change", cmd, cmd)
	}
}

// emits applies a command, and compares the kinds of the events that the leader gets.
func (h *harness) emits(cmd Command, want ...EventKind) {
	h.t.Helper()
	_, subscription := h.m.Subscribe()
	defer subscription.Close()
	h.do(cmd, nil)
	_, events, err := subscription.Next(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	var got []EventKind
	for _, e := range events {
		got = append(got, e.Kind)
	}
	equal(h.t, fmt.Sprintf("events of %T", cmd), got, want)
}

// notes applies a command, and compares the kinds of the events that it adds to the history.
func (h *harness) notes(cmd Command, want ...history.Kind) {
	h.t.Helper()
	before := h.state().History()
	since := before.LastSeq()
	h.do(cmd, nil)
	var got []history.Kind
	for _, e := range h.state().History().Events(history.EventFilter{Since: since}) {
		got = append(got, e.Kind)
	}
	equal(h.t, fmt.Sprintf("history of %T", cmd), got, want)
}

// fill applies n commands in one entry, which is much faster than one by one. All must be accepted.
func (h *harness) fill(n int, command func(i int) Command) {
	h.t.Helper()
	entry := make([][]byte, n)
	for i := range entry {
		entry[i] = Encode(command(i), "")
	}
	h.index++
	h.log = append(h.log, entry)
	for i, result := range h.m.Apply(h.index, 1, entry) {
		if err := DecodeResult(result, nil); err != nil {
			h.t.Fatalf("command %d of %d: %v", i, n, err)
		}
	}
}

// with returns a value after a change.
func with[T any](v *T, change func(*T)) *T {
	change(v)
	return v
}

func textOf(size int) string { return strings.Repeat("x", size) }

func wantErrorWith(t testing.TB, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("error = %v, want one with %q", err, text)
	}
}
