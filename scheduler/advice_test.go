package scheduler_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// follower does what an advice says, on a copy of a cluster. It knows only the text and the blockers.
type follower struct {
	t   *rapid.T
	s   *fsm.State
	set scheduler.Settings
	x   scheduler.Explanation
}

var (
	commandInAdvice = regexp.MustCompile(`clusterctl (app hold|app kill|driver kill|connect stop) (\S+)`)
	moveInAdvice    = regexp.MustCompile(`^move it: clusterctl app move --queue (\S+) (\S+)$`)
	raiseInAdvice   = regexp.MustCompile(`(max|maxPerUser|maxAppsPerUser|driverShare) (and|of queue)`)
	queueInAdvice   = regexp.MustCompile(`of queue (\S+)`)
)

func (f *follower) configure(change func(*fsm.QueueConfig)) {
	config := f.s.QueueSettings().Config
	config.Queues = slices.Clone(config.Queues)
	change(&config)
	f.s = f.s.Assume(&fsm.ConfigureQueues{Config: config})
}

func (f *follower) end(id string) {
	f.s = f.s.Assume(&fsm.KillDriver{ID: id}, &fsm.FinishApplication{AppID: id, State: fsm.AppKilled})
}

func (f *follower) raise(text string) {
	if strings.Contains(text, "spark.deploy.maxDrivers") {
		f.set.MaxDrivers = fsm.Unlimited
	}
	for _, key := range raiseInAdvice.FindAllStringSubmatch(text, -1) {
		f.configure(func(c *fsm.QueueConfig) {
			switch q, _ := c.Queue(queueInAdvice.FindStringSubmatch(text)[1]); key[1] {
			case "max":
				q.Max = fsm.Quota{Percent: 100}
			case "maxPerUser":
				q.MaxPerUser = fsm.Quota{}
			case "maxAppsPerUser":
				q.MaxAppsPerUser = 0
			case "driverShare":
				q.DriverShare = 100
			}
		})
	}
}

// follow carries out one remedy, and returns its kind.
func (f *follower) follow(remedy string) (kind string) {
	commands, move := commandInAdvice.FindAllStringSubmatch(remedy, -1), moveInAdvice.FindStringSubmatch(remedy)
	switch like, adds := strings.CutPrefix(remedy, "add a worker like "); {
	case strings.HasPrefix(remedy, "no action is needed"), strings.HasPrefix(remedy, "wait for the executors"):
		return "nothing"
	case commands != nil:
		for _, c := range commands {
			if c[1] == "app hold" {
				f.s = f.s.Assume(&fsm.HoldWork{ID: c[2]})
			} else {
				f.end(c[2])
			}
		}
		return commands[0][1]
	case strings.Contains(remedy, "wait for "):
		for _, id := range f.x.Blockers {
			f.end(id)
		}
		return "wait"
	case move != nil:
		f.s = f.s.Assume(&fsm.MoveWork{ID: move[2], Queue: move[1]})
		return "move"
	case adds:
		w, _ := f.s.Worker(like)
		f.s = f.s.Assume(&fsm.RegisterWorker{Worker: fsm.Worker{ID: like + "-2", Host: "new", Port: 1, Kind: w.Kind,
			Cores: w.Cores, MemoryMB: w.MemoryMB, Releases: w.Releases, Resources: w.Resources, Labels: w.Labels}})
		return "add"
	case strings.HasSuffix(remedy, "clusterctl queues enable"):
		f.configure(func(*fsm.QueueConfig) {})
		return "enable"
	case strings.Contains(remedy, "set preemption.mode to enforce"):
		f.configure(func(c *fsm.QueueConfig) { c.Preemption.Mode = fsm.PreemptionEnforce })
		return "enforce"
	case strings.HasPrefix(remedy, "ask an administrator to raise "):
		f.raise(remedy)
		return "raise"
	}
	f.t.Fatalf("unknown remedy %q", remedy)
	return ""
}

// place reports the exit of what is being stopped, and places.
func (f *follower) place() {
	for w := range f.s.Workers() {
		for e := range f.s.ExecutorsOn(w.ID) {
			if e.Preempting() {
				f.s = f.s.Assume(&fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, State: fsm.ExecutorKilled})
			}
		}
		for d := range f.s.DriversOn(w.ID) {
			if d.KillRequested {
				f.s = f.s.Assume(&fsm.DriverStateChanged{ID: d.RunID, State: fsm.DriverKilled})
			}
		}
	}
	for range 2 {
		out := scheduler.Plan(f.s, f.set, scheduler.Input{At: 1})
		f.s = f.s.Assume(&out.Plan)
	}
}

// preempt commits a round of preemption, or else stops idle servers.
func (f *follower) preempt() {
	in, config := scheduler.PreemptInput{At: 1}, f.s.QueueConfig()
	claims := slices.DeleteFunc(scheduler.Preempt(f.s, f.set, in), func(c fsm.Claim) bool {
		return c.For.ID() != "" && config.Preemption.Mode == fsm.PreemptionObserve
	})
	if f.s = f.s.Assume(&fsm.PreemptExecutors{Claims: claims, At: 1}); len(claims) == 0 {
		for _, d := range scheduler.ServersToStop(f.s, f.set, in) {
			f.s = f.s.Assume(&fsm.StopIdleServer{ID: d.ID})
		}
	}
}

// launched returns how many runs the driver, or how many live executors the profile, of the explanation has.
func (f *follower) launched() int {
	if d, ok := f.s.Driver(f.x.DriverID); ok {
		return d.Attempt
	}
	a, _ := f.s.App(f.x.AppID)
	p, _ := a.Profile(f.x.Profile)
	return p.Live
}

func (f *follower) isServed() bool {
	before := f.launched()
	for range 4 {
		if f.place(); f.launched() > before {
			return true
		}
		f.preempt()
	}
	return false
}

// addServers starts some servers with their applications, and lets some become idle.
func (c *randomCluster) addServers() {
	for range rapid.IntRange(0, 3).Draw(c.t, "servers") {
		admission, kind := c.admit(), rapid.SampledFrom([]fsm.ServerKind{fsm.ConnectServer, fsm.ConnectServer,
			fsm.HistoryServer}).Draw(c.t, "kind")
		var d fsm.DriverSubmittedResult
		c.must(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: fsm.Driver{Cores: 1, MemoryMB: 1024,
			Release: build, Admission: admission, Server: &fsm.Server{Key: fsm.ServerKey{Kind: kind,
				User: admission.Principal, Name: fmt.Sprint("s", c.index)}}}}, &d)
		c.placeAll()
		if c.apps++; kind == fsm.ConnectServer { // both commands are refused for a server that is pending
			_ = c.apply(&fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: "app-"}, App: fsm.App{Name: "server",
				DriverHost: "d", DriverPort: c.apps, Release: build, MaxCores: fsm.Unlimited, DriverID: d.DriverID,
				Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 512, Target: 2}}}}, nil)
			c.placeAll()
		}
		_ = c.apply(&fsm.SetServerIdle{ID: d.DriverID, Idle: rapid.Bool().Draw(c.t, "idle"), At: int64(c.index)}, nil)
	}
}

// checkWaitingByID compares the entries of each application and driver with those of the whole list.
func checkWaitingByID(t *rapid.T, x scheduler.Explainer) {
	want, byID := map[string][]scheduler.Wait{}, x.WaitingByID()
	for a := range x.State.Apps() {
		want[a.ID] = nil
	}
	for d := range x.State.Drivers() {
		want[d.ID] = nil
	}
	for _, w := range x.Waiting() {
		want[w.AppID+w.DriverID] = append(want[w.AppID+w.DriverID], w)
	}
	for id, waits := range want {
		if got := byID(id); !slices.Equal(got, waits) {
			t.Fatalf("%s: got %+v, want %+v", id, got, waits)
		}
	}
}

// In any state, each remedy that is advised for missing capacity or for a limit gets the request served.
func TestAdviceUnblocks(t *testing.T) {
	t.Parallel()
	followed := map[string]int{}
	causes := []scheduler.Cause{scheduler.WaitsForRoom, scheduler.QueueMax, scheduler.UserMax, scheduler.UserMaxApps,
		scheduler.DriverShare, scheduler.TooManyDrivers}
	rapid.Check(t, func(t *rapid.T) {
		config := drawQueues(t)
		config.Preemption.Mode = rapid.SampledFrom([]fsm.PreemptionMode{fsm.PreemptionEnforce, fsm.PreemptionEnforce,
			fsm.PreemptionObserve, fsm.PreemptionNone}).Draw(t, "mode")
		c := newSharedCluster(t, config)
		c.admit = func() fsm.Admission { return drawAdmission(t) }
		if rapid.IntRange(0, 2).Draw(t, "without queues") == 2 {
			c.must(&fsm.ConfigureQueues{Disable: true}, nil)
		}
		for i := range rapid.IntRange(1, 3).Draw(t, "workers") {
			c.must(&fsm.RegisterWorker{Worker: fsm.Worker{ID: fmt.Sprint("w", i), Host: fmt.Sprint("h", i), Port: 1,
				Kind: fsm.WorkerFiresteel, Releases: builds, Labels: drawLabels(t, 2),
				Cores: rapid.IntRange(3, 8).Draw(t, "cores"), MemoryMB: 1024 * rapid.IntRange(2, 8).Draw(t, "GiB"),
				Resources: map[string][]string{"gpu": {"0", "1"}},
			}}, nil)
		}
		c.addServers()
		for range rapid.IntRange(2, 6).Draw(t, "arrivals") {
			rapid.SampledFrom([]func(){c.addApp, c.addDriver}).Draw(t, "arrival")()
			c.placeAll()
		}
		c.rest()
		explainer, ids := scheduler.Explainer{State: c.m.State(), Settings: c.set, At: 1}, map[string]bool{}
		checkWaitingByID(t, explainer)
		for _, w := range explainer.Waiting() {
			id := w.AppID + w.DriverID
			if ids[id] {
				continue
			}
			ids[id] = true
			all, _ := explainer.Explain(id)
			for _, x := range all {
				if !slices.Contains(causes, x.Cause) || strings.HasPrefix(x.Advice, "no single change") {
					continue
				}
				first, rest, twoSteps := strings.Cut(x.Advice, ", and then ")
				if !twoSteps {
					first, rest = "", x.Advice
				}
				for remedy := range strings.SplitSeq(rest, "; or ") {
					f := follower{t: t, s: c.m.State(), set: c.set, x: x}
					f.raise(first)
					if followed[f.follow(remedy)]++; !f.isServed() {
						t.Fatalf("%s is not served after %q\nof %+v", id, remedy, x)
					}
				}
			}
		}
	})
	if t.Log(followed); len(followed) < 3 {
		t.Errorf("too few kinds of remedies were tried: %v", followed)
	}
}
