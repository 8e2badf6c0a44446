package schedules

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

// world is a controller with a state machine and a clock of its own. The first argument of each driver is {{time}}.
type world struct {
	*testing.T
	machine    *fsm.Machine
	controller *Controller
	now        time.Time
	adjust     func(*Deps)                           // applied by elect; may be nil
	reject     error                                 // of Prepare
	intercept  func(fsm.Command, func() error) error // around each proposal; may be nil

	mu        sync.Mutex
	index     uint64
	submitted map[string][]string // the arguments of the drivers, by schedule
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, now: time.Date(2026, time.January, 1, 0, 0, 30, 0, time.UTC), submitted: map[string][]string{},
		machine: fsm.New(fsm.Config{Fatal: func(err error) { t.Error(err) }})}
	w.do(&fsm.RaiseFormat{To: fsm.NewestFormat()})
	w.do(&fsm.PutWebhook{Name: "chat"})
	w.do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "h", Port: 1, Cores: 100, MemoryMB: 100,
		Kind: fsm.WorkerFiresteel, Releases: []string{"b"}, Incarnation: "1", DriverLeaseMS: 1000}})
	w.elect()
	return w
}

func (w *world) apply(_ context.Context, c fsm.Command, result any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.index++
	err := fsm.DecodeResult(w.machine.Apply(w.index, 1, [][]byte{fsm.Encode(c, "")})[0], result)
	if submit, ok := c.(*fsm.SubmitDriver); ok && err == nil {
		w.submitted[submit.Step.Key.Name] = append(w.submitted[submit.Step.Key.Name], submit.Driver.AppName)
	}
	return err
}

func (w *world) do(c fsm.Command) {
	w.Helper()
	if err := w.apply(w.Context(), c, nil); err != nil {
		w.Fatalf("%T: %v", c, err)
	}
}

// elect replaces the controller, as a failover does.
func (w *world) elect() {
	deps := Deps{Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return w.now },
		Replica: &fsmtest.Replica{OnState: w.machine.State,
			OnPropose: func(ctx context.Context, c fsm.Command, result any) error {
				if w.intercept == nil {
					return w.apply(ctx, c, result)
				}
				return w.intercept(c, func() error { return w.apply(ctx, c, result) })
			}},
		Prepare: func(_ context.Context, r *driverspec.Request, _ *fsm.Uploads) (*fsm.SubmitDriver, error) {
			return &fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "d"},
				Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: "b", AppName: r.Args[0]}}, w.reject
		}}
	if w.adjust != nil {
		w.adjust(&deps)
	}
	w.controller = New(deps)
}

func (w *world) create(name string, spec fsm.ScheduleSpec) {
	if spec.TimeZone == "" {
		spec.TimeZone = "UTC"
	}
	spec.AppResource, spec.Args, spec.Notify = "local:/a.py", []string{"{{time}}"}, []string{"chat"}
	w.do(&fsm.PutSchedules{Schedules: []fsm.NewSchedule{{Name: name, Spec: &spec}}, At: w.now.UnixMilli()})
}

// after advances the clock, and lets the controller act until it changes nothing.
func (w *world) after(d time.Duration) {
	w.now = w.now.Add(d)
	for before := uint64(0); before != w.index; {
		before = w.index
		w.controller.pass(w.Context())
	}
}

// end ends all drivers.
func (w *world) end(state fsm.DriverState) {
	for d := range w.machine.State().Drivers() {
		w.do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: d.ID, WorkerID: "w"}}})
		w.do(&fsm.DriverStateChanged{ID: d.ID, State: state, Exception: "exit code 1", At: w.now.UnixMilli()})
	}
}

// want compares the runs of the schedule "s", oldest first.
func (w *world) want(runs ...string) {
	w.Helper()
	sc, _ := w.machine.State().Schedule(fsm.ScheduleKey{Name: "s"})
	var got []string
	for _, r := range slices.Backward(view.ScheduleOf(view.Lookup(w.machine.State()).Schedule(sc)).Runs) {
		if r.State == view.RunPending { // this world places a driver only to end it
			r.State, r.Reason = view.RunRunning, ""
		}
		got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %d %.12s",
			time.UnixMilli(int64(r.Due)).UTC().Format("15:04"), r.State, max(r.Attempts, r.Missed), r.Reason)))
	}
	if err := w.machine.State().Invariants(); !slices.Equal(got, runs) || err != nil {
		w.Fatalf("the runs are %q, want %q: %v", got, runs, err)
	}
}

func TestOnlyTheLatestTimeStartsAfterAnOutage(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "* * * * *"})
	w.after(5 * time.Minute)
	w.want("00:01 MISSED 4 the masters", "00:05 RUNNING 1")
	w.end(fsm.DriverFinished)
	w.after(50 * 365 * 24 * time.Hour)
	if got := w.submitted["s"]; len(got) != 2 || got[1] != w.now.Truncate(time.Minute).Format(time.RFC3339) {
		t.Errorf("submitted %v", got)
	}
}

func TestRunsDoNotOverlap(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "* * * * *"})
	w.create("overlapping", fsm.ScheduleSpec{Cron: "* * * * *", AllowOverlap: true})
	for range 4 {
		w.after(time.Minute)
	}
	w.want("00:01 RUNNING 1", "00:02 MISSED 2 an earlier r")
	w.end(fsm.DriverFinished)
	w.after(0)
	w.want("00:01 SUCCEEDED 1", "00:02 MISSED 2 an earlier r", "00:04 RUNNING 1")
	if got := w.submitted["overlapping"]; len(got) != 4 {
		t.Errorf("submitted %v", got)
	}
}

func TestRetriesBackOff(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "@hourly", Retries: 2, RetryDelayMS: 60_000, TimeLimitMS: 10_000})
	w.after(time.Hour)
	w.end(fsm.DriverFailed)
	w.after(59 * time.Second)
	w.want("01:00 RETRYING 1 exit code 1")
	w.after(time.Second)
	w.after(9 * time.Second)
	w.want("01:00 RUNNING 2")
	w.after(time.Second)
	w.after(119 * time.Second)
	w.want("01:00 RETRYING 2 killed at th")
	if firstNotice(w.machine.State()) != nil {
		t.Error("a failure is reported before the last attempt")
	}
	w.reject = errors.New("queue not found")
	w.after(time.Second)
	w.want("01:00 FAILED 3 submission r")
}

func TestPauseAndManualRuns(t *testing.T) {
	w := newWorld(t)
	key := fsm.ScheduleKey{Name: "s"}
	w.create("s", fsm.ScheduleSpec{Cron: "@hourly"})
	w.do(&fsm.PauseSchedule{Key: key, Paused: true, At: w.now.UnixMilli()})
	for _, hours := range []time.Duration{3, 2} {
		w.do(&fsm.RequestRun{Key: key, Due: w.now.Add(-hours * time.Hour).UnixMilli(), At: w.now.UnixMilli()})
	}
	w.after(3 * time.Hour)
	w.want("21:00 RUNNING 1", "22:00 WAITING 0")
	w.do(&fsm.PauseSchedule{Key: key, At: w.now.UnixMilli()})
	for range 2 {
		w.end(fsm.DriverFinished)
		w.after(30 * time.Minute)
	}
	w.want("21:00 SUCCEEDED 1", "22:00 SUCCEEDED 1", "04:00 RUNNING 1")
}

func TestClockJumps(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "@hourly"})
	for _, hours := range []time.Duration{1, 1, -2, 1, 1, 4, -4, 1, 1, 1, 1, 1} {
		w.after(hours * time.Hour)
		w.end(fsm.DriverFinished)
	}
	var got []string
	for _, due := range w.submitted["s"] {
		got = append(got, due[11:13])
	}
	if strings.Join(got, " ") != "01 02 06 03 04 05 07" {
		t.Errorf("the runs were for the hours %v, want each once", got)
	}
}

func TestClockJumpsBeyondTheHistory(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "* * * * *"})
	run := func(minutes int) {
		for range minutes {
			w.after(time.Minute)
			w.end(fsm.DriverFinished)
		}
	}
	w.now = w.now.Add(200 * time.Minute)
	run(fsm.MaxRetainedRuns)
	w.after(-300 * time.Minute)
	run(310)
	if got := w.submitted["s"]; len(got) != 310 || len(slices.Compact(slices.Sorted(slices.Values(got)))) != 310 {
		t.Errorf("%d runs in 310 minutes: %v", len(got), got)
	}
}

// A run of 2.5 minutes completes after a later time was missed, which is no recovery.
func TestScheduleThatKeepsOverrunningIsReportedHourly(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "* * * * *"})
	for i := range 100 {
		if w.after(time.Minute); i%3 == 2 {
			w.end(fsm.DriverFinished)
			w.after(0)
		}
	}
	for range 3 {
		w.end(fsm.DriverFinished)
		w.after(0)
	}
	var got []int
	for n := range w.machine.State().Notices("chat") {
		got = append(got, n.Run.Missed)
	}
	if len(got) != 4 || got[0] != 1 || got[3] != 0 || got[0]+got[1]+got[2]+len(w.submitted["s"]) != 100 {
		t.Errorf("the messages have %v missed times, want the first, an hour's, the rest, and the recovery", got)
	}
}

// TestYearWithLeaderFaults has a leader fail at 1,000 of its proposals: before the commit, after it, or with a
// command that is committed only after the next leader has acted.
func TestYearWithLeaderFaults(t *testing.T) {
	w := newWorld(t)
	w.now = w.now.Add(30 * time.Minute)
	w.create("hourly", fsm.ScheduleSpec{Cron: "30 * * * *", TimeZone: "Europe/Berlin"})
	w.create("nightly", fsm.ScheduleSpec{Cron: "30 2 * * *", TimeZone: "Europe/Berlin"})
	random, faults := rand.New(rand.NewPCG(46, 0)), 0
	var mu sync.Mutex
	var late []func() error
	failed := false
	w.intercept = func(_ fsm.Command, commit func() error) error {
		mu.Lock()
		defer mu.Unlock()
		if faults == 1000 || random.IntN(8) != 0 {
			return commit()
		}
		faults, failed = faults+1, true
		switch random.IntN(3) {
		case 0:
			_ = commit()
		case 1:
			late = append(late, commit)
		}
		return errors.New("leadership lost")
	}
	for range 365 * 24 {
		w.now = w.now.Truncate(time.Hour).Add(90 * time.Minute)
		for w.after(0); failed; {
			failed = false
			w.elect()
			w.after(time.Duration(random.Int64N(int64(time.Minute))))
		}
		w.end(fsm.DriverFinished)
		for _, commit := range late {
			_ = commit()
		}
		late = nil
	}
	hours := map[int64]bool{}
	for _, due := range w.submitted["hourly"] {
		at, _ := time.Parse(time.RFC3339, due)
		hours[at.Unix()] = true
	}
	days := map[string]bool{}
	for _, due := range w.submitted["nightly"] {
		days[due[:10]] = true
	}
	if faults != 1000 || len(hours) != 365*24 || len(w.submitted["hourly"]) != 365*24 || len(days) != 365 ||
		len(w.submitted["nightly"]) != 365 {
		t.Errorf("%d faults: %d runs for %d hours, %d runs for %d days", faults, len(w.submitted["hourly"]), len(hours),
			len(w.submitted["nightly"]), len(days))
	}
}

func TestRangeRunsInOrderDespiteOverlap(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "@yearly", AllowOverlap: true})
	w.do(&fsm.RequestRuns{Key: fsm.ScheduleKey{Name: "s"}, Due: []int64{1000, 2000, 3000}, At: w.now.UnixMilli()})
	for i := range 3 {
		w.after(time.Second)
		w.after(time.Second)
		if got := w.submitted["s"]; len(got) != i+1 || got[i] != fmt.Sprintf("1970-01-01T00:00:0%dZ", i+1) {
			t.Fatalf("submitted %v", got)
		}
		for d := range w.machine.State().Drivers() {
			w.do(&fsm.KillDriver{ID: d.ID})
		}
	}
}

func TestScheduleIsBlockedUntilTheEndOfAHold(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "1 0 * * *"})
	w.after(30 * time.Second)
	w.do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: "d0", WorkerID: "w"}}})
	w.do(&fsm.WorkerLost{ID: "w", MayStillRun: true, At: w.now.UnixMilli()})
	until := w.now.Add(time.Hour).UnixMilli()
	w.do(&fsm.NoteFenceEnd{Run: "d0", Fence: 1, Until: until})
	shown := func() view.Schedule {
		reader := view.NewReader(w.machine.State(), scheduler.DefaultSettings(), w.now)
		return view.ScheduleListOf(reader.ListSchedules()).Schedules[0]
	}
	wantBlocked := func(reason string) {
		t.Helper()
		if s := shown(); s.State != view.ScheduleBlocked || int64(s.BlockedUntil) != until ||
			!strings.Contains(s.Blocked, reason) || !strings.Contains(s.Blocked, "confirm-down w") {
			t.Errorf("schedule is %s: %s; want BLOCKED for an hour, with %q", s.StateText(), s.Blocked, reason)
		}
	}
	wantBlocked("is unresponsive and stops the run by itself within 3600 s")
	w.do(&fsm.RegisterWorker{PreviousMayRun: true, Worker: fsm.Worker{ID: "w", Host: "moved", Port: 1, Cores: 1,
		MemoryMB: 1024, Kind: fsm.WorkerFiresteel, Incarnation: "restarted"}})
	wantBlocked("has registered again from another address")
	w.do(&fsm.ConfirmDown{ID: "w", At: w.now.UnixMilli()})
	if s := shown(); s.State != view.ScheduleFailing || s.Blocked != "" {
		t.Errorf("schedule is %s after confirm-down, want FAILING", s.StateText())
	}
}

func TestHoldOfALostRunIncludesTheRetryDelay(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "1 0 * * *", Retries: 1, RetryDelayMS: time.Hour.Milliseconds()})
	w.after(30 * time.Second)
	d, _ := w.machine.State().Driver("d0")
	want := fsm.LeaseExtension{Until: w.now.Add(24 * time.Hour).UnixMilli(), MaxMS: time.Hour.Milliseconds()}
	if got := d.LeaseExtension(); got != want {
		t.Errorf("extension = %+v, want %+v", got, want)
	}
	w.do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: d.ID, WorkerID: "w"}}})
	w.do(&fsm.WorkerLost{ID: "w", MayStillRun: true, At: w.now.UnixMilli()})
	w.after(time.Hour)
	w.do(&fsm.ReleaseDriver{ID: d.ID, Fence: 1, At: w.now.UnixMilli()})
	w.after(0)
	w.want("00:01 RUNNING 2")
}

// Otherwise each schedule would cause its own passes over all schedules.
func TestIdleSchedulesAreReconsideredTogether(t *testing.T) {
	w := newWorld(t)
	for _, name := range []string{"a", "b", "c"} {
		w.create(name, fsm.ScheduleSpec{Cron: "@yearly"})
		w.after(0)
		w.after(time.Second)
	}
	w.now = time.UnixMilli(w.controller.pass(w.Context()))
	if pause := time.UnixMilli(w.controller.pass(w.Context())).Sub(w.now); pause != maxIdle {
		t.Errorf("the next pass is due in %s, want %s", pause, maxIdle)
	}
}
