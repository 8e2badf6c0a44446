package sparkrpc

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// questioned is an endpoint that passes on the classes of the asks, and fails them.
type questioned chan string

func (questioned) Receive(*rpcenv.Peer, messages.Message) {}
func (q questioned) ReceiveAndReply(_ *rpcenv.Peer, m messages.Message) (messages.Message, error) {
	q <- m.ClassName()
	return nil, errors.New("no answer")
}

// A leader with a full disk fails a request without a failover. TestExecutorReleasedDuringAnOutage in test/e2e
// has the answers of real drivers.
func TestDriverIsQuestionedAfterAnUncommittedKill(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	table := releases.Tables()[0]
	asked := make(questioned, 1)
	driver, driverAddr := serve(t, "BlockManagerMaster", asked, table.Newest().ProbeSUID)
	registration := m.AppRequest(driverAddr.Port)
	registration.App.DriverHost = driverAddr.Host
	m.Do(registration, nil)
	a, _ := m.State().AppOfDriver(driverAddr.Host, driverAddr.Port)
	m.Worker("w1")
	m.Place(a, "w1")
	m.Report(a, 0, fsm.ExecutorRunning)

	e := newEndpoint(t, m, true)
	fsmtest.Override(&e.deps.Replica).OnPropose = func(context.Context, fsm.Command,
		any) error {
		return errors.New("disk full")
	}
	_, addr := serve(t, "Master", e, 0)
	p, err := driver.Dial(t.Context(), addr, rpcenv.Dialect{Table: table})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	_, err = p.Ask(t.Context(), "Master", &messages.KillExecutors{AppID: a.ID, ExecutorIDs: []string{"0"}})
	if err == nil || !strings.Contains(err.Error(), "disk full") {
		t.Fatalf("the kill returned %v", err)
	}
	select {
	case class := <-asked:
		if !strings.Contains(class, "GetMemoryStatus") {
			t.Errorf("the driver was asked %s", class)
		}
	case <-time.After(time.Minute):
		t.Error("the driver was not questioned")
	}
}

func TestOnlyTheKillOnADisconnectedWorkerIsPostponed(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	a := m.App(4000)
	m.Worker("w1")
	m.Worker("w2")
	m.Place(a, "w1", "w2")
	m.Report(a, 0, fsm.ExecutorRunning)
	m.Report(a, 1, fsm.ExecutorRunning)

	err := newEndpoint(t, m, true).killUnlessAway(t.Context(), a.ID, []int{0, 1}, func(id int) bool { return id == 1 })
	if !errors.Is(err, errWorkerAway) || !undecided(err) {
		t.Errorf("error = %v, want errWorkerAway, which causes another attempt", err)
	}
	for id, want := range []bool{false, true} {
		x, found := m.State().Executor(a, id)
		if running := found && x.State == fsm.ExecutorRunning; running != want {
			t.Errorf("executor %d is running = %t, want %t", id, running, want)
		}
	}
}
