package master

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// openKept opens the recorded data directory of a format, and returns a client of its master.
func openKept(t *testing.T, format int) (*Master, clusterpb.QuorumClient) {
	t.Helper()
	data := filepath.Join(t.TempDir(), "m1")
	scope.Must(t, os.CopyFS(data, os.DirFS(filepath.Join(keptDir(format), "data"))))
	m := openOne(t, func(c *Config) { c.DataDir = data })
	for w := range m.fsm.State().Workers() {
		_, err := propose[none](t.Context(), m, &fsm.WorkerLost{ID: w.ID})
		scope.Must(t, err)
	}
	conn, err := patientConn(nil, m.node.Addr())
	scope.Must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return m, clusterpb.NewQuorumClient(conn)
}

func TestUpgradeAsksForADirectoryIfNoWorkerCanProtectTheTables(t *testing.T) {
	t.Parallel()
	m, quorum := openKept(t, fsm.LiveFormat)
	spec := &fsm.ScheduleSpec{Cron: "0 0 29 2 *", TimeZone: "UTC", AppResource: "file:/job.py",
		Properties: map[string]string{appconf.ConnectClientKey: "default", storage.CatalogProperty: ""}}
	_, err := propose[none](t.Context(), m, &fsm.PutSchedules{Schedules: []fsm.NewSchedule{{Name: "old", Spec: spec}}})
	scope.Must(t, err)
	for _, isUnprivileged := range []bool{true, false} {
		side := workerSide(t)
		hello := helloOf(side, fmt.Sprint("unprivileged-", isUnprivileged))
		hello.LacksReadOnlyMounts = isUnprivileged
		session(t, m, side, hello).welcome()
		plan, err := quorum.PlanUpgrade(t.Context(), &clusterpb.PlanUpgradeRequest{RefusalsOnly: true})
		scope.Must(t, err)
		if asks := strings.Contains(plan.String(), "--job-dir schedule-old"); asks != isUnprivileged {
			t.Errorf("after worker %s has joined, plan = %v", hello.GetId(), plan)
		}
	}
}

func TestUpgradeWaitsForOlderWorkers(t *testing.T) {
	t.Parallel()
	m, quorum := openKept(t, fsm.LiveFormat)
	for _, id := range []string{"new", "old"} {
		side := workerSide(t)
		hello := helloOf(side, id)
		if id == "old" {
			hello.Protocol = 0
			rpc.SetFormerFlags(hello)
		}
		session(t, m, side, hello).welcome()
	}

	plan, err := quorum.PlanUpgrade(t.Context(), &clusterpb.PlanUpgradeRequest{})
	scope.Must(t, err)
	if items := plan.GetItems(); len(items) != 1 || items[0].GetSubject() != "worker old" ||
		items[0].GetKind() != clusterpb.UpgradeItem_REFUSAL {
		t.Fatalf("plan = %v, want one refusal for the old worker", plan)
	}
	_, err = quorum.FinishUpgrade(t.Context(), &clusterpb.FinishUpgradeRequest{})
	hasRemedy := strings.Contains(fmt.Sprint(err), plan.GetItems()[0].GetRemedy())
	if status.Code(err) != codes.FailedPrecondition || !hasRemedy || m.fsm.State().Format() != fsm.LiveFormat {
		t.Errorf("error = %v in format %d, want the refusal of the plan and no change", err, m.fsm.State().Format())
	}
}

func TestConcurrentCallsFinishAnUpgradeOnce(t *testing.T) {
	t.Parallel()
	const callers = 8
	m, quorum := openKept(t, fsm.LiveFormat-1)
	replies := make([]*clusterpb.FinishUpgradeReply, callers)
	var calls sync.WaitGroup
	for i := range callers {
		calls.Go(func() {
			var err error
			if replies[i], err = quorum.FinishUpgrade(t.Context(), &clusterpb.FinishUpgradeRequest{}); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	raises := 0
	for _, reply := range replies {
		if int(reply.GetBefore()) == fsm.LiveFormat {
			raises++
		}
		if len(reply.GetNotes()) == 0 || !slices.Equal(reply.GetNotes(), replies[0].GetNotes()) {
			t.Errorf("notes = %q, want those of the conversion, as in %q", reply.GetNotes(), replies[0].GetNotes())
		}
	}
	if format := m.fsm.State().Format(); raises != 1 || format != fsm.NewestFormat() {
		t.Errorf("%d calls have raised the format to %d, want 1 and %d", raises, format, fsm.NewestFormat())
	}
}
