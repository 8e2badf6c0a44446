package fsm

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
	"pgregory.net/rapid"
)

// randomMachine applies the same entries to two machines and a model. One of the machines is
// replaced by its own snapshot now and then.
type randomMachine struct {
	plain, other *Machine
	model        model
	index        uint64
	sub          *Subscription
	follower     *follower
	ports        int
	sessions     []string   // of task drivers
	log          [][][]byte // the entries, each with its commands
}

func newRandomMachine(t *rapid.T) *randomMachine {
	fatal := Config{Fatal: func(err error) { t.Fatalf("fatal: %v", err) }}
	r := &randomMachine{plain: New(fatal), other: New(fatal), model: model{maxRetries: 3}}
	var s *State
	s, r.sub = r.plain.Subscribe()
	r.follower = follow(s)
	return r
}

var (
	workerNames  = []string{"w1", "w2", "w3", "w4"}
	incarnations = []string{"first", "second", "third"}
)

func drawID(t *rapid.T, prefix string, n int) string {
	return fmt.Sprintf("%s%04d", prefix, rapid.IntRange(max(0, n-6), n).Draw(t, prefix))
}

func (r *randomMachine) drawReport(t *rapid.T) *WorkerReport {
	c := &WorkerReport{ID: rapid.SampledFrom(workerNames).Draw(t, "worker")}
	for e := range r.plain.State().ExecutorsOn(c.ID) {
		if rapid.IntRange(0, 3).Draw(t, "listed") > 0 {
			c.Executors = append(c.Executors, ReportedExecutor{e.AppID, e.ID, ExecutorRunning})
		}
	}
	for range rapid.IntRange(0, 2).Draw(t, "drivers") {
		c.Drivers = append(c.Drivers, drawID(t, "driver-", r.model.driverNumber))
	}
	return c
}

func (r *randomMachine) drawExecutorReport(t *rapid.T) *ExecutorStateChanged {
	c := &ExecutorStateChanged{
		AppID: drawID(t, "app-", r.model.appNumber), ID: rapid.IntRange(0, 4).Draw(t, "executor"), MaxRetries: 3,
		Retained: 5,
		State: rapid.SampledFrom([]ExecutorState{ExecutorRunning, ExecutorRunning, ExecutorExited, ExecutorFailed,
			ExecutorKilled, ExecutorLost}).Draw(t, "state"),
	}
	if c.State == ExecutorExited {
		code := rapid.IntRange(0, 1).Draw(t, "exit")
		c.ExitStatus = &code
	}
	return c
}

func (r *randomMachine) drawPlan(t *rapid.T) *ApplyPlan {
	c := &ApplyPlan{}
	for range rapid.IntRange(0, 4).Draw(t, "executors") {
		c.Executors = append(c.Executors, ExecutorPlacement{
			AppSeq:   uint64(rapid.IntRange(max(1, r.model.appNumber-5), r.model.appNumber+1).Draw(t, "app")),
			Profile:  rapid.IntRange(0, 1).Draw(t, "profile"),
			WorkerID: rapid.SampledFrom(workerNames).Draw(t, "worker"), Cores: rapid.IntRange(0, 3).Draw(t, "cores"),
		})
	}
	for range rapid.IntRange(0, 2).Draw(t, "drivers") {
		c.Drivers = append(c.Drivers, DriverPlacement{drawID(t, "driver-", r.model.driverNumber),
			rapid.SampledFrom(workerNames).Draw(t, "worker")})
	}
	return c
}

// draw returns a random command that is likely to have an effect.
func (r *randomMachine) draw(t *rapid.T) Command {
	worker := func() string { return rapid.SampledFrom(workerNames).Draw(t, "worker") }
	switch rapid.SampledFrom([]Command{
		&RegisterWorker{}, &RegisterWorker{}, &WorkerLost{}, &WorkerReport{}, &DecommissionWorker{},
		&DecommissionWorkers{}, &EvictWorkers{}, &RecommissionWorker{}, &PruneWorkers{}, &SuspectWorker{},
		&SetRemovalPause{}, &RegisterApplication{}, &RegisterTaskApp{},
		&RegisterApplication{}, &FinishApplication{}, &RequestExecutors{}, &KillExecutors{}, &ExecutorStateChanged{},
		&ExecutorStateChanged{},
		&ExecutorStateChanged{}, &ApplyPlan{}, &ApplyPlan{}, &ApplyPlan{}, &SubmitDriver{}, &KillDriver{},
		&DriverStateChanged{}, &DriverLost{}, &ReleaseDriver{},
	}).Draw(t, "command").(type) {
	case *RegisterWorker:
		w := testWorker(worker())
		w.Incarnation = rapid.SampledFrom(incarnations).Draw(t, "incarnation")
		w.Kind = rapid.SampledFrom([]WorkerKind{WorkerFiresteel, WorkerFiresteel, WorkerJVM}).Draw(t, "kind")
		w.Host = "h" + rapid.SampledFrom(workerNames).Draw(t, "host")
		w.DriverLeaseMS = rapid.SampledFrom([]int64{0, 1000}).Draw(t, "lease")
		w.Cores, w.MemoryMB = rapid.IntRange(1, 8).Draw(t, "cores"), rapid.IntRange(1, 8).Draw(t, "memory")*128
		return &RegisterWorker{Worker: w, ReplaceAddress: rapid.Bool().Draw(t, "replace"),
			FlapPenalty: drawFlapPenalty(t), Drain: rapid.SampledFrom([]Drain{DrainNone, DrainNone, DrainRemembered,
				DrainRequested}).Draw(t, "drain"), PreviousMayRun: rapid.Bool().Draw(t, "past")}
	case *WorkerLost:
		return &WorkerLost{ID: worker(), Incarnation: rapid.SampledFrom(append([]string{""}, incarnations...)).Draw(t,
			"incarnation"), Retained: 5, At: drawTime(t), FlapPenalty: drawFlapPenalty(t),
			MayStillRun: rapid.Bool().Draw(t, "silent")}
	case *WorkerReport:
		return r.drawReport(t)
	case *DecommissionWorker:
		return &DecommissionWorker{ID: worker(), Incarnation: rapid.SampledFrom(append([]string{""},
			incarnations...)).Draw(t, "incarnation")}
	case *DecommissionWorkers:
		if rapid.Bool().Draw(t, "by id") {
			return &DecommissionWorkers{IDs: []string{worker(), worker()}}
		}
		return &DecommissionWorkers{Hosts: []string{"HW" + rapid.SampledFrom([]string{"1", "2", "3"}).Draw(t, "host")}}
	case *EvictWorkers:
		return &EvictWorkers{IDs: []string{worker()}}
	case *RecommissionWorker:
		return &RecommissionWorker{ID: worker()}
	case *PruneWorkers:
		return &PruneWorkers{Before: 1 << 40}
	case *SuspectWorker:
		return &SuspectWorker{ID: worker(), Since: drawTime(t), Reason: "silent", At: drawTime(t),
			FlapPenalty: drawFlapPenalty(t)}
	case *SetRemovalPause:
		return &SetRemovalPause{Pause: RemovalPause{Since: drawTime(t), Until: drawTime(t)}}
	case *RegisterApplication:
		if rapid.IntRange(0, 3).Draw(t, "new") > 0 {
			r.ports++
		}
		replaces := rapid.SampledFrom([]int{0, 0, r.model.appNumber}).Draw(t, "replaces")
		return &RegisterApplication{ID: appIDs, Retained: 5, Replaces: uint64(replaces), App: testApp(r.ports+1,
			func(a *App) {
				a.MaxCores = rapid.SampledFrom([]int{2, 6, Unlimited}).Draw(t, "max cores")
				a.Profiles[0] = Profile{Cores: rapid.IntRange(0, 2).Draw(t, "cores"), MemoryMB: 128,
					Target: rapid.SampledFrom([]int{0, 2, Unlimited}).Draw(t, "target")}
			})}
	case *RegisterTaskApp:
		if r.plain.State().CanWrite(&RegisterTaskApp{}) != nil {
			return r.draw(t)
		}
		return &RegisterTaskApp{ID: appIDs, App: testNative(r.drawSession(t), func(a *App) {
			a.DriverHost, a.DriverPort = "driver", 1 // which says nothing about who it is
			a.Profiles[0].Target = rapid.IntRange(0, 3).Draw(t, "target")
		})}
	case *FinishApplication:
		return &FinishApplication{AppID: drawID(t, "app-", r.model.appNumber), State: AppFinished, Retained: 5}
	case *RequestExecutors:
		return &RequestExecutors{AppID: drawID(t, "app-", r.model.appNumber), Targets: []Profile{{
			ID: rapid.IntRange(0, 1).Draw(t, "profile"), Cores: rapid.IntRange(0, 2).Draw(t, "cores"),
			Target: rapid.IntRange(0, 4).Draw(t, "target"),
		}}}
	case *KillExecutors:
		return &KillExecutors{AppID: drawID(t, "app-", r.model.appNumber), IDs: rapid.SliceOfN(rapid.IntRange(0, 4), 0,
			3).Draw(t, "ids")}
	case *ExecutorStateChanged:
		return r.drawExecutorReport(t)
	case *ApplyPlan:
		return r.drawPlan(t)
	case *SubmitDriver:
		return &SubmitDriver{ID: driverIDs, Driver: Driver{
			Cores: rapid.IntRange(1, 3).Draw(t, "cores"), MemoryMB: 128, Release: testBuild,
			Supervise: rapid.Bool().Draw(t, "supervise"),
		}}
	case *KillDriver:
		return &KillDriver{ID: drawID(t, "driver-", r.model.driverNumber), Retained: 5}
	case *DriverLost:
		return &DriverLost{ID: drawID(t, "driver-", r.model.driverNumber), Retained: 5}
	case *ReleaseDriver:
		return &ReleaseDriver{ID: drawID(t, "driver-", r.model.driverNumber), Fence: rapid.IntRange(1, 3).Draw(t,
			"hold")}
	}
	return &DriverStateChanged{
		ID: drawID(t, "driver-", r.model.driverNumber), Retained: 5,
		State: rapid.SampledFrom([]DriverState{DriverFinished, DriverFailed, DriverKilled}).Draw(t, "state"),
	}
}

// drawSession draws a new session, or that of a live application.
func (r *randomMachine) drawSession(t *rapid.T) string {
	if len(r.sessions) > 0 && rapid.Bool().Draw(t, "comes back") {
		session := rapid.SampledFrom(r.sessions).Draw(t, "session")
		if _, live := r.plain.State().AppOfSession(SessionHash(session)); live {
			return session
		}
	}
	r.sessions = append(r.sessions, fmt.Sprint("session ", len(r.sessions)))
	return r.sessions[len(r.sessions)-1]
}

// drawOrigin draws who asked for a command; mostly no client did.
func drawOrigin(t *rapid.T) *history.Origin {
	return rapid.SampledFrom([]*history.Origin{nil, nil, {User: "ana", Via: history.ViaWeb, At: 5},
		{Via: history.ViaREST, Address: strings.Repeat("h", 300)}}).Draw(t, "origin")
}

// raiseFormat brings the newest format into force.
func (r *randomMachine) raiseFormat() {
	raise := &RaiseFormat{NewestFormat()}
	r.model.apply(raise)
	entry := [][]byte{Encode(raise, "")}
	r.log = append(r.log, entry)
	r.index++
	r.plain.Apply(r.index, 1, entry)
	r.other.Apply(r.index, 1, entry)
}

// apply applies a log entry to both machines and the model and compares the results.
func (r *randomMachine) apply(t *rapid.T) {
	var cmds []Command
	var entry [][]byte
	for range rapid.IntRange(1, 4).Draw(t, "commands in the entry") {
		c := r.draw(t)
		cmds = append(cmds, c)
		entry = append(entry, Request{Origin: drawOrigin(t)}.Encode(c))
	}
	r.log = append(r.log, entry)
	r.index++
	before := r.plain.State()
	digest := before.Digest()
	a, b := r.plain.Apply(r.index, 1, entry), r.other.Apply(r.index, 1, entry)
	for i, c := range cmds {
		want := r.model.apply(c)
		if got := RefusalCode(DecodeResult(a[i], nil)); got != want {
			t.Fatalf("%T %+v is answered with code %d, by the model with %d", c, c, got, want)
		}
		if !bytes.Equal(a[i], b[i]) {
			t.Fatalf("%T: the machines answer %x and %x", c, a[i], b[i])
		}
	}
	if before.Digest() != digest {
		t.Fatalf("an earlier state has changed")
	}
}

func (r *randomMachine) check(t *rapid.T) {
	s := r.plain.State()
	if err := s.Invariants(); err != nil {
		t.Fatal(err)
	}
	if err := r.model.compare(s); err != nil {
		t.Fatal(err)
	}
	if s.Digest() != r.other.State().Digest() {
		t.Fatal("the two machines differ")
	}
	if apps := s.completedApps.Len(); apps > 5 {
		t.Fatalf("%d completed applications kept, the setting is 5", apps)
	}
	if r.index > 0 && s.Index() != r.index {
		t.Fatalf("the state stands at %d, applied was %d", s.Index(), r.index)
	}
}

// For any commands in any order the invariants hold, results and state agree with the model, events
// lead to the state, and two machines stay equal, one of which is restored from snapshots.
func TestRandomCommands(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := newRandomMachine(t)
		if rapid.Bool().Draw(t, "newest format") {
			r.raiseFormat()
		}
		t.Repeat(map[string]func(*rapid.T){
			"": r.check,
			"apply": func(rt *rapid.T) {
				r.apply(rt)
				if err := r.follower.catchUp(context.Background(), r.sub, r.index); err != nil {
					rt.Fatal(err)
				}
			},
			"snapshot and restore": func(t *rapid.T) {
				var buf bytes.Buffer
				if err := r.other.State().Write(&buf); err != nil {
					t.Fatal(err)
				}
				if err := r.other.Restore(&buf); err != nil {
					t.Fatal(err)
				}
			},
		})
	})
}
