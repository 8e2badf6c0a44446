package master

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"google.golang.org/protobuf/proto"
)

// revertible is one master whose data directory can be copied and put back, with a scripted worker.
type revertible struct {
	t        *testing.T
	cfg      Config
	m        *Master
	side     *sparkSide
	hello    *clusterpb.Hello
	snapshot string
}

func newRevertible(t *testing.T, change func(*Config)) *revertible {
	r := &revertible{t: t, cfg: testConfig(t, "m1", t.TempDir()), side: workerSide(t), snapshot: t.TempDir()}
	r.hello = helloOf(r.side, "w1")
	r.hello.DriverLeaseMs = 60_000
	change(&r.cfg)
	r.boot()
	return r
}

func (r *revertible) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *revertible) boot() {
	r.m = open(r.t, r.cfg)
	leads(r.t, r.m)
}

func (r *revertible) takeSnapshot() {
	r.check(r.m.Close())
	r.check(os.CopyFS(r.snapshot, os.DirFS(r.cfg.DataDir)))
}

func (r *revertible) revert() {
	r.check(r.m.Close())
	dir := r.cfg.DataDir
	r.check(os.RemoveAll(dir))
	r.check(os.Mkdir(dir, 0o700))
	r.check(os.CopyFS(dir, os.DirFS(r.snapshot)))
	r.boot()
}

// connect opens a session, and remembers what a worker does.
func (r *revertible) connect() *goWorker {
	w := session(r.t, r.m, r.side, proto.CloneOf(r.hello))
	welcome := w.welcome()
	r.hello.SeenTerm, r.hello.LogMark = welcome.GetTerm(), welcome.GetLogMark()
	r.hello.ClusterId = welcome.GetWelcome().GetClusterId()
	return w
}

func (r *revertible) launched(w *goWorker) string {
	for {
		if m := w.next(); m.GetLaunchDriver() != nil {
			r.hello.LogMark = m.GetLogMark()
			return m.GetLaunchDriver().GetRunId()
		}
	}
}

func wantReverts(t *testing.T, m *Master, want int) {
	t.Helper()
	reply, err := m.admin.Status(t.Context(), &clusterpb.ClusterStatusRequest{})
	events := m.fsm.State().History().Events(history.EventFilter{Kinds: []history.Kind{history.StateReverted}})
	if err != nil || len(events) != want || strings.Contains(reply.GetProblem(), "were reverted") != (want > 0) {
		t.Errorf("%d events, want %d; the status has the problem %q: %v", len(events), want, reply.GetProblem(), err)
	}
}

var dailyKey = fsm.ScheduleKey{Name: "daily"}

// createDaily creates a schedule at the time from, which is first due a while after that.
func createDaily(t *testing.T, m *Master, from time.Time, after time.Duration) {
	t.Helper()
	spec := &fsm.ScheduleSpec{Cron: from.Add(after).UTC().Format("4 15 * * *"), TimeZone: "UTC", Retries: 1,
		RetryDelayMS: 1000, TimeLimitMS: (20 * time.Minute).Milliseconds(), AppResource: "file:/x/app.jar",
		MainClass: "org.acme.Main"}
	if err := m.quorum.Propose(t.Context(), &fsm.PutSchedules{At: from.UnixMilli(),
		Schedules: []fsm.NewSchedule{{Name: dailyKey.Name, Spec: spec}}}, nil); err != nil {
		t.Fatal(err)
	}
}

func dailyRuns(s *fsm.State) []fsm.ScheduleRun {
	if sc, ok := s.Schedule(dailyKey); ok {
		return sc.Runs
	}
	return nil
}

func TestRevertedMasterRepeatsNoRun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		running  bool // in the snapshot
		commands int  // after the revert, before the worker connects
	}{
		"before the due time":        {},
		"the log has caught up":      {commands: 50},
		"the run is in the snapshot": {running: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var behind atomic.Int64
			behind.Store(int64(time.Hour))
			r := newRevertible(t, func(cfg *Config) {
				cfg.wallClock = func() time.Time { return time.Now().Add(-time.Duration(behind.Load())) }
			})
			w := r.connect()
			createDaily(t, r.m, time.Now().Add(-time.Hour), 30*time.Minute)
			var run string
			if c.running {
				behind.Store(0)
				run = r.launched(w)
				r.hello.Drivers = []*clusterpb.DriverReport{
					{RunId: run, State: clusterpb.DriverState_DRIVER_STATE_RUNNING}}
			}
			r.takeSnapshot()
			behind.Store(0)
			r.boot()
			w = r.connect()
			if !c.running {
				run = r.launched(w)
			}
			w.send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Driver{
				Driver: &clusterpb.DriverReport{RunId: run, State: clusterpb.DriverState_DRIVER_STATE_FINISHED}}})
			eventually(t, r.m, "the run succeeds", func(s *fsm.State) bool {
				return dailyRuns(s)[0].State == fsm.RunSucceeded
			})
			wantReverts(t, r.m, 0)

			r.hello.Drivers = nil
			r.revert()
			for range c.commands {
				r.check(r.m.quorum.Propose(t.Context(), &fsm.RecordAction{Action: "test"}, nil))
			}
			if r.m.node.Term() < r.hello.GetSeenTerm() {
				t.Fatalf("term %d has not caught up", r.m.node.Term())
			}
			r.connect()
			eventually(t, r.m, "the due time is given up", func(s *fsm.State) bool {
				runs := dailyRuns(s)
				return len(runs) == 1 && runs[0].State.Ends() && runs[0].Cause == fsm.CauseRestored
			})
			if n := len(slices.Collect(r.m.fsm.State().Drivers())); n != 0 {
				t.Errorf("%d drivers are live", n)
			}
			wantReverts(t, r.m, 1)
		})
	}
}

// A driver counts the unexplained end of an executor against its tasks, which can fail the application.
func TestDriverIsToldOfAnExecutorThatTheMastersHaveForgotten(t *testing.T) {
	t.Parallel()
	m, side := openOne(t), workerSide(t)
	driver, _, app := startJob(t, m, 0)
	if err := m.quorum.Propose(t.Context(), &fsm.NoteRevert{Worker: "w1", At: now()}, nil); err != nil {
		t.Fatal(err)
	}
	hello := helloOf(side, "w1")
	hello.Executors = []*clusterpb.ExecutorReport{
		{AppId: app, ExecutorId: 4, State: clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING}}
	w := session(t, m, side, hello)
	for w.next().GetKillExecutor().GetExecutorId() != 4 {
	}
	for {
		u, _ := next[*messages.ExecutorUpdated](driver)
		if u.ID != 4 {
			continue
		}
		if u.State != messages.ExecutorLost || u.ExitStatus == nil || *u.ExitStatus != 56 || u.WorkerHost != "" {
			t.Errorf("got %+v, want a loss that neither counts against tasks nor drops the host's shuffle output", u)
		}
		return
	}
}

func TestRevertedMasterReusesNoUserNumberWithoutItsWorkers(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	r := newRevertible(t, func(cfg *Config) { cfg.Credentials = credentialsOf(t, a, authority.Master, cfg.ID) })
	addUser := func(name string) int {
		filler := bytes.Repeat([]byte(name[:1]), 32)
		r.check(r.m.quorum.Propose(t.Context(), &fsm.AddUser{Name: name, Role: fsm.RoleSubmitter, At: now(),
			Secret: fsm.UserSecret{Salt: filler}, Token: fsm.Token{ID: name, Hash: filler}}, nil))
		u, _ := r.m.fsm.State().User(name)
		return u.Number
	}
	(&guarded{t, r.m, a}).connectWorker()
	eventually(t, r.m, "the worker is heard", (*fsm.State).EverConfirmed)
	first := addUser("cy")
	r.takeSnapshot()
	r.boot()
	lost := addUser("ana")
	r.revert()
	if number := addUser("bob"); first != 1 || number == lost || number == first+1 {
		t.Errorf("after number %d, %d was lost, and the next user has %d", first, lost, number)
	}
}

func TestEvidenceOfARevert(t *testing.T) {
	t.Parallel()
	const own = "own"
	for name, c := range map[string]struct {
		hello   *clusterpb.Hello
		reverts int
	}{
		"a higher term":        {&clusterpb.Hello{ClusterId: own, SeenTerm: 40}, 1},
		"a higher user number": {&clusterpb.Hello{ClusterId: own, HighestUserNumber: 7}, 1},
		"a restarted worker":   {&clusterpb.Hello{LogMark: &clusterpb.LogMark{ClusterId: own, Index: 999}}, 1},
		"a new worker":         {&clusterpb.Hello{HighestUserNumber: 7}, 0},
		"a number, and a mark that is not lost": {&clusterpb.Hello{HighestUserNumber: 7,
			LogMark: &clusterpb.LogMark{ClusterId: own}}, 0},
		"another cluster": {&clusterpb.Hello{HighestUserNumber: 7,
			LogMark: &clusterpb.LogMark{ClusterId: "other", Index: 999}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, side := openOne(t), workerSide(t)
			hello := helloOf(side, "w1")
			proto.Merge(hello, c.hello)
			if hello.GetClusterId() == own {
				hello.ClusterId = m.fsm.State().ClusterID()
			}
			if hello.GetLogMark().GetClusterId() == own {
				hello.LogMark.ClusterId = m.fsm.State().ClusterID()
			}
			if hello.GetSeenTerm() > 0 {
				_ = session(t, m, side, hello).ended() // the term is raised
				eventually(t, m, "it leads again", func(*fsm.State) bool {
					l := m.leader.Load()
					return l != nil && l.term > hello.GetSeenTerm()
				})
			}
			session(t, m, side, hello).welcome()
			wantReverts(t, m, c.reverts)
		})
	}
}

func TestLeaderWithAWrongClockNeitherStartsNorKillsARun(t *testing.T) {
	t.Parallel()
	var ahead atomic.Value // ID of the master
	masters := openThree(t, func(cfg *Config) {
		id := cfg.ID
		cfg.wallClock = func() time.Time {
			if ahead.Load() == id {
				return time.Now().Add(25 * time.Minute)
			}
			return time.Now()
		}
	})
	m := leaderOf(t, masters)
	createDaily(t, m, time.Now(), 15*time.Minute)
	wantCurrent := func(what string, at time.Time) {
		if time.Since(at).Abs() > 10*time.Minute {
			t.Errorf("%s has the time %v", what, at)
		}
	}
	request := func(key fsm.ScheduleKey) {
		reply, err := m.schedulesServer().RunSchedule(t.Context(), &clusterpb.RunScheduleRequest{Name: key.Name})
		if err != nil {
			t.Fatal(err)
		}
		due, _ := time.Parse(time.RFC3339, reply.GetDue()) // the zero time is not current
		wantCurrent("the run of "+key.Name, due)
	}
	request(dailyKey)
	eventually(t, m, "the run starts", func(s *fsm.State) bool { return dailyRuns(s)[0].State == fsm.RunActive })
	ahead.Store(m.cfg.ID)
	eventually(t, m, "the list of masters has the problem", func(*fsm.State) bool {
		return slices.ContainsFunc(m.quorum.Masters().Masters, func(o view.MasterInfo) bool {
			return o.ID == m.cfg.ID && strings.Contains(o.Problem, "ahead of")
		})
	})
	// The start of another run shows that the leader has looked at its schedules since.
	daily, _ := m.fsm.State().Schedule(dailyKey)
	if err := m.quorum.Propose(t.Context(), &fsm.PutSchedules{At: now(),
		Schedules: []fsm.NewSchedule{{Name: "other", Spec: daily.Spec}}}, nil); err != nil {
		t.Fatal(err)
	}
	other := fsm.ScheduleKey{Name: "other"}
	request(other)
	eventually(t, m, "another run starts", func(s *fsm.State) bool {
		sc, _ := s.Schedule(other)
		return sc != nil && slices.ContainsFunc(sc.Runs, func(r fsm.ScheduleRun) bool { return len(r.Attempts) > 0 })
	})
	for sc := range m.fsm.State().Schedules() {
		if len(sc.Runs) != 1 || sc.Runs[0].State != fsm.RunActive || sc.Runs[0].Cause != 0 {
			t.Errorf("schedule %s has the runs %+v", sc.Key, sc.Runs)
		}
	}
	side := workerSide(t)
	mark := session(t, m, side, helloOf(side, "w1")).welcome().GetLogMark()
	wantCurrent("a worker's log mark", time.UnixMilli(mark.GetTimeMs()))
}
