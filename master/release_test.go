package master

import (
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/wire"
)

// The release of a worker is part of the state: the next leader and the other masters know it, and
// a worker that registers again is not asked again.
func TestReleaseIsKept(t *testing.T) {
	t.Parallel()
	masters := openThree(t)
	table, r := tableOf(t, "4.1.4", "2.13")
	side := newSparkSideOf(t, table, r.ProbeSUID, peers.Worker, wire.Address{})
	for _, m := range masters {
		sendOn(t, side.dial(m), side.worker("worker-1", m))
	}
	want := []string{"4.1/2.13", releases.LabelTasks("4.1/2.13@4.1", r.Tasks), "4.1/2.13@4.1", releases.AnySpark}
	agree(t, masters, "the worker's release", func(s *fsm.State) bool {
		w, ok := s.Worker("worker-1")
		return ok && slices.Equal(w.Releases, want)
	})
	moveLead(t, masters)
	until[*messages.MasterChanged](side)
	if w, _ := leaderOf(t, masters).fsm.State().Worker("worker-1"); !slices.Equal(w.Releases, want) {
		t.Errorf("the new leader has %v", w.Releases)
	}
}

// A JVM worker of a release that we do not speak is told so, instead of being left to ask for
// minutes.
func TestUnknownWorkerIsRefusedInWords(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	side := newSparkSide(t, newestTable(), peers.Worker, wire.Address{})
	msg := side.worker("worker-1", m)
	msg.Worker.Template = changedRef(t, side)
	sendOn(t, side.dial(m), msg)
	if r, _ := next[*messages.RegisterWorkerFailed](side); !strings.Contains(r.Reason,
		"this master speaks Spark 3.4-3.5 (Scala 2.12), Spark 3.4-3.5 (Scala 2.13)") ||
		!strings.Contains(r.Reason, "RpcAddress") {
		t.Errorf("told %q", r.Reason)
	}
	if n := m.fsm.State().WorkerCount(); n != 0 {
		t.Errorf("%d workers", n)
	}
}

// changedRef is a ref in which a class has another serialVersionUID than in any release that we
// know.
func changedRef(t *testing.T, side *sparkSide) *javaser.Object {
	t.Helper()
	tree, err := messages.Tree(&messages.Heartbeat{WorkerID: "w", Worker: side.ref()},
		messages.Env{Classes: side.table})
	if err != nil {
		t.Fatal(err)
	}
	ref, _ := tree.(*javaser.Object).Get("worker")
	endpoint, _ := ref.(*javaser.Object).Get("endpointAddress")
	address, _ := endpoint.(*javaser.Object).Get("rpcAddress")
	o := address.(*javaser.Object)
	class := *o.Class
	class.SUID++
	o.Class, o.Data[len(o.Data)-1].Class = &class, &class
	return ref.(*javaser.Object)
}
