package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
	"pgregory.net/rapid"
)

func queuesNamed(names ...string) QueueConfig {
	c := QueueConfig{Preemption: DefaultPreemption()}
	for _, name := range names {
		c.Queues = append(c.Queues, NewQueue(name))
	}
	return c
}

func inQueue(user, queue string) func(*App) {
	return func(a *App) { a.Admission = Admission{Principal: user, Queue: queue} }
}

func TestRemovingAQueueLosesNoWork(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	h.do(&ConfigureQueues{Config: queuesNamed("etl", "default")}, nil)
	a := h.app(1, inQueue("ana", "etl"))
	h.place(a, "w")
	d := h.driver(func(d *Driver) { d.Admission = Admission{Principal: "ana", Queue: "etl"} })
	held := h.m.State().QueueHoldings("etl")
	var out QueuesConfigured
	h.do(&ConfigureQueues{Config: queuesNamed("default")}, &out)
	s := h.restored().m.State()
	apps, drivers := s.RequestsOf("default", "ana")
	if out.Moved != 2 || held.Used.Cores != 1 || s.QueueHoldings("default") != held || apps.First.ID != a.ID ||
		len(drivers) != 1 || drivers[0].First.ID != d {
		t.Errorf("%+v; holdings %+v, before %+v; requests %+v, %+v", out, s.QueueHoldings("default"), held,
			apps, drivers)
	}
}

func TestConfigureQueuesRefuses(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.refused(CodeInvalid, &ConfigureQueues{})
	h.refused(CodeInvalid, &ConfigureQueues{Config: queuesNamed("a", "a")})
	h.do(&ConfigureQueues{Config: queuesNamed("a"), IfRevision: new(uint64(0))}, nil)
	h.refused(CodeInvalid, &ConfigureQueues{Config: queuesNamed("b"), IfRevision: new(uint64(0))})
	h.do(&ConfigureQueues{Disable: true}, nil)
	if s := h.m.State(); s.QueueConfig() != nil || s.QueueSettings().Config.Queues[0].Name != "a" {
		t.Errorf("after disabling: %+v", s.QueueSettings())
	}
}

func TestMoveAndHold(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	a := h.app(1, inQueue("ana", ""))
	h.refused(CodeInvalid, &HoldWork{ID: a.ID})
	h.do(&ConfigureQueues{Config: queuesNamed("default", "etl")}, nil)
	h.place(a, "w")
	h.refused(CodeUnknownApp, &MoveWork{ID: "nobody", Queue: "etl"})
	h.refused(CodeInvalid, &MoveWork{ID: a.ID, Queue: "nowhere"})
	h.refused(CodeInvalid, &MoveWork{ID: a.ID, Priority: new(HighestPriority + 1)})
	h.do(&MoveWork{ID: a.ID, Queue: "etl", Priority: new(7)}, nil)
	if s := h.m.State(); s.UserHoldings("etl", "ana").Used.Cores != 1 || s.QueueHoldings("default") != (Holdings{}) ||
		h.getApp(a.ID).Admission.Priority != 7 {
		t.Errorf("after the move: %+v", h.getApp(a.ID).Admission)
	}
	h.do(&HoldWork{ID: a.ID, Operator: true}, nil)
	h.do(&HoldWork{ID: a.ID}, nil)
	h.refused(CodeNotAllowed, &HoldWork{ID: a.ID, Resume: true})
	if h.fits(a) {
		t.Error("a held application got an executor")
	}
	if h.do(&ConfigureQueues{Disable: true}, nil); !h.fits(a) {
		t.Error("the hold outlasts the queues")
	}
}

// A plan may be older than the configuration.
func TestApplyPlanChecksLimitsAndLabels(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*QueueSpec){
		"max":            func(q *QueueSpec) { q.Max.Cores = new(1) },
		"maxPerUser":     func(q *QueueSpec) { q.MaxPerUser.MemoryMB = new(200) },
		"maxAppsPerUser": func(q *QueueSpec) { q.MaxAppsPerUser = 1 },
		"labels":         func(q *QueueSpec) { q.Labels = []string{"ssd"} },
	} {
		h := newHarness(t)
		h.worker("w")
		h.place(h.app(1, inQueue("ana", "")), "w")
		config := queuesNamed("default")
		change(&config.Queues[0])
		if h.do(&ConfigureQueues{Config: config}, nil); h.fits(h.app(2, inQueue("ana", ""))) {
			t.Errorf("%s is not enforced", name)
		}
	}
}

func TestAdmit(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	config := queuesNamed("default", "etl", "ml")
	config.Queues[1].Users, config.Queues[2].Groups = []string{"ana"}, []string{"ml"}
	config.Queues[0].MaxPriority = new(5)
	h.do(&ConfigureQueues{Config: config}, nil)
	for _, tt := range []struct {
		in    Admission
		queue string
		err   error
	}{
		{Admission{Principal: "ana"}, "etl", nil},
		{Admission{Principal: "ben", Groups: []string{"ml"}}, "ml", nil},
		{Admission{Principal: "cy", Priority: 5}, "default", nil},
		{Admission{Principal: "ana", Queue: "default"}, "default", nil},
		{Admission{Principal: "cy", Priority: 6}, "", ErrQueueDenied},
		{Admission{Principal: "cy", Queue: "etl"}, "", ErrQueueDenied},
		{Admission{Principal: "cy", Queue: "nowhere"}, "", ErrUnknownQueue},
	} {
		if got, err := h.m.State().Admit(tt.in); !errors.Is(err, tt.err) || err == nil && got.Queue != tt.queue {
			t.Errorf("%+v: queue %q, error %v", tt.in, got.Queue, err)
		}
	}
}

func FuzzParseLabels(f *testing.F) {
	f.Add("ssd, zone=a ssd")
	f.Add("-x,\x00")
	f.Fuzz(func(t *testing.T, list string) {
		labels, err := ParseLabels(list)
		if w := (Worker{Labels: labels}); err == nil && (!slices.IsSorted(labels) || !w.HasLabels(labels)) {
			t.Errorf("%q: %q", list, labels)
		}
	})
}

// drawQueueCommand returns a command about queues, or one that submits work to a queue.
func (r *randomMachine) drawQueueCommand(t *rapid.T) Command {
	names := []string{"default", "etl", "ml"}
	admission := Admission{Principal: rapid.SampledFrom([]string{"ana", "ben"}).Draw(t, "user"),
		Queue: rapid.SampledFrom(names).Draw(t, "queue"), Priority: rapid.IntRange(-1, 1).Draw(t, "priority")}
	id := drawID(t, rapid.SampledFrom([]string{"app-", "driver-"}).Draw(t, "kind"), 3)
	switch rapid.IntRange(0, 5).Draw(t, "queue command") {
	case 0:
		c := queuesNamed(rapid.SliceOfN(rapid.SampledFrom(names), 1, 3).Draw(t, "queues")...)
		c.Queues[0].Order = QueueOrder(rapid.IntRange(0, 1).Draw(t, "order"))
		c.Queues[0].Max.Percent = rapid.SampledFrom([]float64{0, 50}).Draw(t, "max")
		return &ConfigureQueues{Config: c, Disable: rapid.IntRange(0, 4).Draw(t, "disable") == 4}
	case 1:
		return &MoveWork{ID: id, Queue: admission.Queue, Priority: &admission.Priority}
	case 2:
		return &HoldWork{ID: id, Resume: rapid.Bool().Draw(t, "resume"), Operator: rapid.Bool().Draw(t, "operator")}
	case 3:
		return &SubmitDriver{ID: driverIDs, Driver: Driver{Cores: 1, MemoryMB: 128, Release: testBuild,
			Admission: admission}}
	case 4:
		r.ports++
		return &RegisterApplication{ID: appIDs, App: testApp(r.ports+1, func(a *App) { a.Admission = admission })}
	}
	plan, s := &ApplyPlan{}, r.plain.State()
	for w := range s.Workers() {
		for a := range s.Apps() {
			plan.Executors = append(plan.Executors, ExecutorPlacement{AppSeq: a.Seq, WorkerID: w.ID, Cores: 1})
		}
		for d := range s.WaitingDrivers() {
			plan.Drivers = append(plan.Drivers, DriverPlacement{d.ID, w.ID})
		}
	}
	return plan
}

// Among any other commands, those about queues keep the invariants, which include the index of queues, and
// end no work. A machine that is restored from snapshots stays equal.
func TestRandomQueueCommands(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := newRandomMachine(t)
		r.raiseFormat()
		apply := func(c Command) {
			r.index++
			entry := [][]byte{Encode(c, "")}
			a, b := r.plain.Apply(r.index, 1, entry), r.other.Apply(r.index, 1, entry)
			if fmt.Sprint(a) != fmt.Sprint(b) {
				t.Fatalf("%T: the machines answer %x and %x", c, a, b)
			}
			s := r.plain.State()
			r.model.appNumber, r.model.driverNumber = int(s.counters.AppNumber), int(s.counters.DriverNum)
		}
		apply(&RegisterWorker{Worker: testWorker("w1")})
		apply(&ConfigureQueues{Config: queuesNamed("default", "etl")})
		t.Repeat(map[string]func(*rapid.T){
			"": func(t *rapid.T) {
				s := r.plain.State()
				if err := s.Invariants(); err != nil || s.Digest() != r.other.State().Digest() {
					t.Fatalf("the machines differ, or: %v", err)
				}
			},
			"any": func(t *rapid.T) { apply(r.draw(t)) },
			"queues": func(t *rapid.T) {
				before := r.plain.State()
				apply(r.drawQueueCommand(t))
				if s := r.plain.State(); s.AppCount() < before.AppCount() || s.DriverCount() < before.DriverCount() {
					t.Fatal("work was lost")
				}
			},
			"restore": func(t *rapid.T) {
				var snapshot bytes.Buffer
				if err := errors.Join(r.other.State().Write(&snapshot), r.other.Restore(&snapshot)); err != nil {
					t.Fatal(err)
				}
			},
		})
	})
}

func TestAdmitRejectsInvalidSubmissions(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	equal(t, "default settings", h.state().QueueSettings(), QueueSettings{Config: DefaultQueueConfig()})
	got, err := h.state().Admit(Admission{Queue: "etl", Priority: LowestPriority, Hold: HeldByOwner})
	equal(t, "error", err, nil)
	equal(t, "admission without queues", got, Admission{Priority: LowestPriority})

	c := queuesNamed(strings.Fields("a b c d e f g h i j k")...)
	for i := range c.Queues {
		c.Queues[i].Users = []string{"ana", "ben"}
	}
	c.Queues[0].Users = []string{"ana"}
	h.do(&ConfigureQueues{Config: c}, nil)
	for want, a := range map[string]Admission{
		"invalid label":                     {Labels: []string{"a b"}},
		"invalid priority":                  {Priority: LowestPriority - 1},
		"submission too large":              {Groups: []string{textOf(maxAdmission)}},
		`no queue admits user "cy"`:         {Principal: "cy"},
		"no queue admits this user":         {Principal: "cy", Queue: "a"},
		"b, c, d, e, f, g, h, i, j, k":      {Principal: "ben", Queue: "a"},
		"a, b, c, d, e, f, g, h, i, j, ...": {Principal: "ana", Queue: "z"},
	} {
		_, err := h.state().Admit(a)
		wantErrorWith(t, err, want)
	}
}

func TestAdmittedWorkAlwaysHasAQueue(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ queues, present, want string }{
		{queues: "a default z", present: "a", want: "a"},
		{queues: "a default z", present: "removed", want: "default"},
		{queues: "a z", present: "removed", want: "z"},
	} {
		c := queuesNamed(strings.Fields(tc.queues)...)
		for i := range c.Queues {
			c.Queues[i].Users = []string{"ben"}
		}
		equal(t, fmt.Sprintf("%+v: queue", tc), c.QueueFor("ana", Admission{Queue: tc.present}).Name, tc.want)
	}
}

func TestDriverMovesWithAllItsApplications(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	h.do(&ConfigureQueues{Config: queuesNamed("default", "etl")}, nil)
	id := h.driver()
	h.placeDriver(id, "w")
	first, second := h.app(1, func(a *App) { a.DriverID = id }), h.app(2, func(a *App) { a.DriverID = id })
	h.emits(&MoveWork{ID: first.ID, Queue: "etl"}, AppChanged, AppChanged, QueuesChanged)
	h.ignored(&MoveWork{ID: id, Queue: "etl"})
	h.notes(&MoveWork{ID: id, Priority: new(5)}, history.WorkMoved)
	want := Admission{Queue: "etl", Priority: 5}
	equal(t, "admission of the driver", h.getDriver(id).Admission, want)
	equal(t, "admission of the other application", h.getApp(second.ID).Admission, want)
}

func TestIndexListsWhoRequestsCapacity(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	h.do(&ConfigureQueues{Config: queuesNamed("a", "b", "c")}, nil)
	equal(t, "starting work in an empty cluster", h.state().HasStartingWork("a"), false)
	h.app(1, inQueue("ana", "a"))
	h.app(2, inQueue("ana", "a"))
	h.driver(func(d *Driver) { d.Admission = Admission{Principal: "ben", Queue: "a"} })
	h.place(h.app(3, inQueue("cyd", "b")), "w")
	s := h.state()
	equal(t, "queues", slices.Collect(s.RequestingQueues()), []*QueueSpec{s.Queue("a"), s.Queue("b")})
	equal(t, "users of a", slices.Collect(s.RequestingUsers("a")), []string{"ana", "ben"})
	equal(t, "starting work in a and b", []bool{s.HasStartingWork("a"), s.HasStartingWork("b")}, []bool{true, false})
	equal(t, "wanted shapes", slices.Collect(s.WantedShapes()), []*Shape{{Release: testBuild, Cores: 1, MemoryMB: 128}})
	equal(t, "holdings", s.AllHoldings(), Holdings{Used: Amount{Cores: 1, MemoryMB: 128}, Apps: 1})
}

func TestResumeEndsAHold(t *testing.T) {
	t.Parallel()
	for _, operator := range []bool{false, true} {
		h := newHarness(t)
		h.worker("w")
		h.do(&ConfigureQueues{Config: queuesNamed("default")}, nil)
		a := h.app(1, inQueue("ana", ""))
		h.do(&HoldWork{ID: a.ID, Operator: operator}, nil)
		h.notes(&HoldWork{ID: a.ID, Operator: operator, Resume: true}, history.WorkReleased)
		equal(t, "gets an executor", h.fits(a), true)
	}
}

func TestAmountsOfAQuota(t *testing.T) {
	t.Parallel()
	capacity := Amount{Cores: 10, MemoryMB: 1000, GPUs: 3}
	equal(t, "percentage", Quota{Percent: 25}.Of(capacity), Amount{Cores: 3, MemoryMB: 250, GPUs: 1})
	equal(t, "cores", Quota{Cores: new(4)}.Of(capacity), Amount{Cores: 4, MemoryMB: NoLimit, GPUs: NoLimit})
}
