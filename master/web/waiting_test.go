package web

import (
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
)

func TestWaiting(t *testing.T) {
	t.Parallel()
	f := newFake(t, true)
	app := func(name, build string, port, cores int) *fsm.RegisterApplication {
		return &fsm.RegisterApplication{
			App: fsm.App{Name: name, MaxCores: 8, Release: build, DriverHost: "d", DriverPort: port,
				Profiles: []fsm.Profile{{Cores: cores, MemoryMB: 512, Target: 1}}},
			ID: fsm.IDPattern{Prefix: "app-", Width: 4}, Retained: 10,
		}
	}
	f.do(t,
		&fsm.RegisterWorker{Worker: fsm.Worker{ID: "go", Host: "h1", Port: 1, Cores: 4, MemoryMB: 4096,
			Kind: fsm.WorkerFiresteel, Incarnation: "i",
			Releases: []string{"3.4/2.12", "3.4/2.12=3.5.9", "3.4/2.12@3.5", "3.4/2.12@3.5=3.5.9"}}},
		&fsm.RegisterWorker{Worker: fsm.Worker{ID: "jvm", Host: "h2", Port: 1, Cores: 4, MemoryMB: 4096,
			Kind: fsm.WorkerJVM, Incarnation: "i", Releases: []string{"4.3/2.13", "4.3/2.13@4.3"}}},
		app("old", "3.4/2.12@3.4", 1, 1), app("wide", "3.4/2.12@3.5", 2, 5), app("fits", "4.3/2.13@4.3", 3, 1),
		app("wish", "3.4/2.12@3.5=3.5.7", 4, 1),
		&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 5, MemoryMB: 1, Release: "4.3/2.13", AppName: "report"},
			ID: fsm.IDPattern{Prefix: "driver-", Width: 4}},
	)
	r := httptest.NewRecorder()
	Handler(f, Actions{}).ServeHTTP(r, httptest.NewRequest("GET", "/v1/waiting", nil))
	var got view.Waiting
	if err := json.Unmarshal(r.Body.Bytes(), &got); err != nil {
		t.Fatalf("%v: %s", err, r.Body)
	}
	const there = "ALIVE workers run Spark 3.5.9 (Scala 2.12), Spark 4.3 (Scala 2.13)"
	want := []view.Wait{
		{Driver: "driver-0000", Name: "report", Release: "Spark 4.3 (Scala 2.13)", Cause: "TOO_LARGE", Nowhere: true,
			Reason: "asks for 5 cores"},
		{App: "app-0000", Name: "old", Release: "Spark 3.4 (Scala 2.12)", Cause: "NO_RELEASE", Nowhere: true,
			Reason: "no worker runs Spark 3.4 (Scala 2.12); " + there},
		{App: "app-0001", Name: "wide", Release: "Spark 3.5 (Scala 2.12)", Cause: "TOO_LARGE", Nowhere: true,
			Reason: "asks for 5 cores"},
		{App: "app-0002", Name: "fits", Release: "Spark 4.3 (Scala 2.13)", Cause: "WAITS_FOR_ROOM",
			Reason: "a worker has free capacity, but the leader has not assigned it yet"},
		{App: "app-0003", Name: "wish", Release: "Spark 3.5.7 (Scala 2.12)", Cause: "NO_RELEASE", Nowhere: true,
			Reason: "no worker runs Spark 3.5.7 (Scala 2.12); " + there},
	}
	if len(got.Waiting) != len(want) || got.Index != f.State().Index() {
		t.Fatalf("got %+v", got)
	}
	for i, w := range want {
		g := got.Waiting[i]
		if !strings.HasPrefix(g.Reason, w.Reason) {
			t.Errorf("%s: %q, want %q", w.Name, g.Reason, w.Reason)
		}
		g.Reason, w.Reason = "", ""
		if g != w {
			t.Errorf("got %+v, want %+v", g, w)
		}
	}
}

// Free cores of a quarantined worker are not available.
func TestWaitingForAQuarantinedWorker(t *testing.T) {
	t.Parallel()
	f := newFake(t, true)
	f.do(t,
		&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "h1", Port: 1, Cores: 4, MemoryMB: 4096,
			Kind: fsm.WorkerJVM, Incarnation: "i", Releases: []string{"4.3/2.13", "4.3/2.13@4.3"}}},
		&fsm.RegisterApplication{
			App: fsm.App{Name: "a", MaxCores: 8, Release: "4.3/2.13@4.3", DriverHost: "d", DriverPort: 1,
				Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 512, Target: 1}}},
			ID: fsm.IDPattern{Prefix: "app-", Width: 4}, Retained: 10,
		},
		&fsm.SuspectWorker{ID: "w", At: 1_000, FlapPenalty: &fsm.FlapPenalty{Weight: 1, MinQuarantineMs: 60_000,
			MaxQuarantineMs: 60_000}},
	)
	for at, want := range map[int64]string{2_000: "WORKERS_UNCONFIRMED", 62_000: "WAITS_FOR_ROOM"} {
		if got := WaitingOf(f.State(), time.UnixMilli(at)).Waiting; len(got) != 1 || got[0].Cause != want {
			t.Errorf("at %d ms: %+v, want %s", at, got, want)
		}
	}
}

// An application whose executors die since they cannot reach its driver is RUNNING most of the
// time: /v1/waiting says what is wrong, until an executor that came later has stayed.
func TestDriverUnreachable(t *testing.T) {
	t.Parallel()
	now := time.Now().UnixMilli()
	long := (16 * time.Second).Milliseconds()
	place := func(at int64) *fsm.ApplyPlan {
		return &fsm.ApplyPlan{Executors: []fsm.ExecutorPlacement{{AppSeq: 1, WorkerID: "w", Cores: 1}}, At: at}
	}
	report := func(id int, state fsm.ExecutorState, at int64, unreachable bool) *fsm.ExecutorStateChanged {
		c := &fsm.ExecutorStateChanged{AppID: "app-0000", ID: id, State: state, At: at, MaxRetries: 10,
			DriverUnreachable: unreachable}
		if unreachable {
			c.Message = "no such host"
		}
		return c
	}
	ran, died := report(0, fsm.ExecutorRunning, now, false), report(0, fsm.ExecutorExited, now, true)
	for name, c := range map[string]struct {
		then []fsm.Command
		want string
	}{
		"it runs": {[]fsm.Command{ran}, ""},
		"it runs and waits for its driver": {[]fsm.Command{ran, report(0, fsm.ExecutorRunning, now, true)},
			"worker w: no such host"},
		"it died": {[]fsm.Command{ran, died}, "worker w: no such host"},
		"it died, and the next one has started": {[]fsm.Command{ran, died, place(now), report(1, fsm.ExecutorRunning,
			now, false)}, "worker w: no such host"},
		"it died, and the next one has stayed": {[]fsm.Command{ran, died, place(now), report(1, fsm.ExecutorRunning,
			now-long, false)}, ""},
		"it died long ago": {[]fsm.Command{ran, report(0, fsm.ExecutorExited,
			now-(121*time.Second).Milliseconds(), true)}, ""},
		"it died, and the application has ended": {[]fsm.Command{ran, died, &fsm.FinishApplication{AppID: "app-0000",
			State: fsm.AppFinished, At: now}}, ""},
	} {
		f := newFake(t, true)
		f.do(t, &fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "h", Port: 1, Cores: 4, MemoryMB: 4096,
			Incarnation: "i", Releases: []string{"b"}}},
			&fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: "app-", Width: 4}, App: fsm.App{
				Name: "job", MaxCores: 1, Release: "b", DriverHost: "d", DriverPort: 1,
				Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 512, Target: 1}},
			}}, place(now))
		f.do(t, c.then...)
		got := ""
		for _, w := range WaitingOf(f.State(), time.Now()).Waiting {
			if w.Cause == "DRIVER_UNREACHABLE" {
				got = w.Reason
			}
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
