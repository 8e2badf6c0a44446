package servers

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// leader drives Spares pass by pass, with its own clock.
type leader struct {
	*cluster
	spares *Spares
	at     time.Time
	port   int // of a gRPC server that accepts every call with a token
	hung   atomic.Bool
}

func newLeader(t *testing.T, warm, cores int) *leader {
	return leaderWith(t, config.ConnectServers{Warm: warm, IdleTimeout: time.Hour}, cores)
}

func leaderWith(t *testing.T, settings config.ConnectServers, cores int) *leader {
	l := &leader{cluster: newCluster(t, settings), at: time.Now()}
	l.worker("w", cores, "4.3")
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		if len(strings.Join(metadata.ValueFromIncomingContext(stream.Context(), "authorization"), "")) < 64 {
			return status.Error(codes.Unauthenticated, "no token")
		}
		if l.hung.Load() {
			<-t.Context().Done() // a response at the call's deadline could still reach the client
		}
		return nil
	}))
	go func() { _ = server.Serve(ln) }()
	t.Cleanup(server.Stop)
	l.port = ln.Addr().(*net.TCPAddr).Port
	l.elect()
	return l
}

func (l *leader) elect() {
	l.spares = l.NewSpares(func(string) bool { return false })
	l.t.Cleanup(l.spares.tenders.Wait)
}

// pass runs one pass after some time, and returns the spares that are not being stopped.
func (l *leader) pass(after time.Duration) (ids []string) {
	l.t.Helper()
	l.at = l.at.Add(after)
	if err := l.spares.pass(l.t.Context(), l.at); err != nil {
		l.t.Fatal(err)
	}
	for _, d := range sparesOf(l.State()) {
		if !d.Ending() {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// warm has the leader start and warm up one more spare.
func (l *leader) warm() string {
	l.t.Helper()
	ids := l.pass(0)
	id := ids[len(ids)-1]
	l.launch(id, 1024, l.port)
	l.spares.follow(l.t.Context(), l.State(), sparesOf(l.State()), l.at)
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	s, changes := l.Subscribe()
	defer changes.Close()
	for d, _ := s.Driver(id); !d.Server.Warm; d, _ = s.Driver(id) {
		var err error
		if s, _, err = changes.Next(ctx); err != nil {
			l.t.Fatal(err)
		}
	}
	return id
}

func (l *leader) submit(cores int) {
	l.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "work-"},
		Driver: fsm.Driver{Cores: cores, MemoryMB: 1, Release: fsmtest.Release}}, nil)
}

func TestSpareIsAssignedAndReplaced(t *testing.T) {
	t.Parallel()
	l := newLeader(t, 1, 8)
	id := l.warm()
	sized := connectSpec("bob")
	sized.Properties = map[string]string{"spark.executor.memory": "2g"}
	own := l.start(sized)
	if own.ID == id {
		t.Fatal("a spare was assigned despite other settings")
	}
	l.launch(own.ID, 1024, l.port)
	if got := l.start(connectSpec("ana")); got.ID != id || !got.Ready || !got.New || got.Key.User != "ana" {
		t.Errorf("got %+v, want the spare %s", got, id)
	}
	if ids := l.pass(0); len(ids) != 0 {
		t.Errorf("%v competes with the first query", ids)
	}
	if ids := l.pass(sparePause); len(ids) != 1 {
		t.Errorf("spares after the pause: %v", ids)
	}
}

func TestSpareOnAnUnreachableWorkerIsNotAssigned(t *testing.T) {
	t.Parallel()
	l := newLeader(t, 1, 8)
	id := l.warm()
	l.Do(&fsm.SuspectWorker{ID: "w", Since: now(), Reason: "silent"}, nil)
	if l.start(connectSpec("ana")).ID == id {
		t.Error("the spare was assigned")
	}
}

func TestHungSpareIsWithdrawnInsteadOfAssigned(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	l := newLeader(t, 1, 4)
	id := l.warm()
	l.hung.Store(true)
	server := l.start(connectSpec("ana"))
	if d, live := l.State().Driver(id); server.ID == id || live && !d.Ending() {
		t.Errorf("got the server %s; want another than the spare %s, and its withdrawal", server.ID, id)
	}
}

func TestSparesYieldOnlyWhatHelps(t *testing.T) {
	t.Parallel()
	l := newLeader(t, 3, 5)
	first := l.warm()
	l.warm()
	l.submit(6)
	if ids := l.pass(0); len(ids) != 2 {
		t.Fatalf("with one free core, and a driver that fits nowhere: %v", ids)
	}
	l.submit(3)
	for range 2 { // also while the other spare is stopping
		if ids := l.pass(0); len(ids) != 1 || ids[0] != first {
			t.Fatalf("with a driver that needs the cores of one spare: %v", ids)
		}
	}
	l.App(999) // takes all cores
	if ids := l.pass(time.Hour); len(ids) != 0 {
		t.Errorf("with an application that would use them: %v", ids)
	}
}

func TestSpareYieldsBesideTheExecutorOfAnIdleServer(t *testing.T) {
	t.Parallel()
	for _, cores := range []int{1, 3} { // either one would be enough, or only both are
		l := newLeader(t, 1, 4)
		server := l.start(connectSpec("bob"))
		l.launch(server.ID, 1024, l.port)
		l.warm()
		l.Do(&fsm.SetServerIdle{ID: server.ID, Idle: true, At: 1}, nil)
		d, _ := l.State().Driver(server.ID)
		for a := range l.State().AppsOfDriver(d) {
			l.Do(&fsm.SetActivity{AppID: a.ID, Activity: fsm.AppIdle, At: 1}, nil)
		}
		l.submit(1) // takes the core of the idle server
		l.schedule()
		l.submit(cores)
		if ids := l.pass(0); len(ids) != 0 {
			t.Errorf("with a driver of %d cores, the spares are %v, want none", cores, ids)
		}
	}
}

func TestFailingSparesBackOff(t *testing.T) {
	t.Parallel()
	l := newLeader(t, 1, 4)
	ids := l.pass(0)
	for pause := sparePause; pause <= 4*sparePause; pause *= 2 {
		l.pass(0)
		l.schedule()
		l.Do(&fsm.DriverStateChanged{ID: ids[0], State: fsm.DriverFailed}, nil)
		l.pass(0)
		early := l.pass(pause - time.Second)
		if ids = l.pass(time.Second); len(early) != 0 || len(ids) != 1 {
			t.Fatalf("before a pause of %s: %v; after it: %v", pause, early, ids)
		}
	}
}

func TestObsoleteSparesAreWithdrawn(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*leader){
		"nothing":   func(*leader) {},
		"drain":     func(l *leader) { l.Do(&fsm.DecommissionWorkers{IDs: []string{"w"}}, nil) },
		"no spares": func(l *leader) { l.deps.Settings.ConnectServers.Warm = 0 },
		"defaults": func(l *leader) {
			l.deps.Settings.ConnectServers.Properties = map[string]string{"spark.executor.memory": "2g"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLeader(t, 1, 4)
			l.pass(0)
			l.schedule()
			change(l)
			l.elect()
			if ids := l.pass(0); len(ids) != count(name == "nothing") {
				t.Errorf("spares: %v", ids)
			}
		})
	}
}
