package fsm

import "testing"

// The driver of a task application registers again whenever it has lost the leader. That adds no
// application, and gives the present one what has changed about the driver.
func TestNativeDriverComesBack(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	first := h.native("s")
	a := h.getApp(first.AppID)
	h.place(a, "w")
	again := h.native("s", func(a *App) {
		a.DriverHost, a.DriverPort, a.Description = "elsewhere", 7, []byte("new")
		a.Profiles[0].Target = 5
	})
	if again.AppID != a.ID || again.Seq != a.Seq || !again.Continued || again.Ended || h.m.State().AppCount() != 1 {
		t.Fatalf("the second registration returned %+v, the first %+v", again, first)
	}
	a = h.getApp(a.ID)
	if a.DriverHost != "elsewhere" || string(a.Description) != "new" || a.Profiles[0].Target != 5 || a.Cores != 1 {
		t.Errorf("the application is now %+v", a)
	}
	// A report that the driver is gone was on its way when it came back.
	h.refused(CodeDriverReturned, &FinishApplication{AppID: a.ID, AppSeq: a.Seq, State: AppFailed, DriverGone: true,
		SeenIndex: a.RegisteredAgain - 1})

	h.do(&FinishApplication{AppID: a.ID, AppSeq: a.Seq, State: AppKilled, Retained: 10}, nil)
	if late := h.native("s"); !late.Ended || late.AppID != a.ID || h.m.State().AppCount() != 0 {
		t.Errorf("a driver whose application was killed while it was away is told %+v", late)
	}
}

// Two drivers behind gateways may have the same address, also that of one of Spark's.
func TestNativeDriversAreToldApartBySession(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	at := func(a *App) { a.DriverHost, a.DriverPort = "driver", 1 }
	spark, x, y := h.app(1), h.native("x", at), h.native("y", at)
	if x.AppID == y.AppID || h.m.State().AppCount() != 3 {
		t.Fatalf("%+v and %+v, %d applications", x, y, h.m.State().AppCount())
	}
	if a, ok := h.m.State().AppOfDriver("driver", 1); !ok || a.ID != spark.ID {
		t.Errorf("at the address is %+v", a)
	}
	if again := h.restored(); again.native("y", at).AppID != y.AppID {
		t.Error("after a restore from a snapshot the session is not known")
	}
}

func TestNativeRegistrationsThatAreRefused(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	first := h.native("s", func(a *App) { a.Owner = "ana" })
	for name, change := range map[string]func(*App){
		"another user":  func(a *App) { a.Owner = "eve" },
		"no session":    func(a *App) { a.Session = nil },
		"short session": func(a *App) { a.Session = []byte("s") },
		"port":          func(a *App) { a.DriverPort = 1 << 16 },
		"cores":         func(a *App) { a.Profiles[0].Cores = -1 },
	} {
		a := testNative("s", func(a *App) { a.Owner = "ana" }, change)
		t.Log(name)
		h.refused(CodeInvalid, &RegisterTaskApp{App: a, ID: appIDs})
	}
	// An id may be given again: what was meant for the last application with it changes nothing.
	h.refused(CodeUnknownApp, &FinishApplication{AppID: first.AppID, AppSeq: first.Seq + 1, State: AppFinished})
	h.refused(CodeUnknownApp, &KillExecutors{AppID: first.AppID, AppSeq: first.Seq + 1})
	h.refused(CodeUnknownApp, &RequestExecutors{AppID: first.AppID, AppSeq: first.Seq + 1})
}

// Before format 3 is in force, masters of an older release would not know what to do.
func TestNativeNeedsItsFormat(t *testing.T) {
	t.Parallel()
	h := firstFormat(t)
	h.do(&RaiseFormat{2}, nil)
	if err := h.m.State().CanWrite(&RegisterTaskApp{}); err == nil {
		t.Error("a native application may be written in format 2")
	}
	h.worker("w")
	a := h.app(1)
	id := h.place(a, "w")[0]
	fault := stateReport(a, id, ExecutorFailed)
	fault.WorkerFault = true
	h.do(fault, nil) // the invariants are checked
	if h.executor(a, id).WorkerFault {
		t.Error("format 2 has no such key")
	}
}
