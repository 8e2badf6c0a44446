package workers

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/util/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
)

func TestDriverOfAnyReleaseRunsOnAnEarlierWorker(t *testing.T) {
	t.Parallel()
	earlier := []*clusterpb.SparkHome{
		{Version: "3.5.9", Build: "3.4/2.12"}, {Version: "3.5.9", Build: "3.4/2.12@3.5"},
		{Version: "4.1.4", Build: "4.1/2.13"}, {Version: "4.1.4", Build: "4.1/2.13@4.1"},
		{Version: "9.0.0", Build: releases.Native},
	}
	for want, homes := range map[string][]*clusterpb.SparkHome{
		"4.1/2.13@4.1":    earlier,
		releases.AnySpark: append(earlier, &clusterpb.SparkHome{Version: "4.1.4", Build: releases.AnySpark}),
	} {
		hello := &clusterpb.Hello{Homes: homes}
		if w := workerOf(hello); !w.Runs(releases.AnySpark) {
			t.Errorf("a worker with %q is not offered the driver", w.Builds)
		}
		conn := &goWorkerConn{box: mailbox.New[*clusterpb.MasterMessage](), anySpark: substituteForAny(hello),
			state: fsmtest.New(t).State}
		conn.LaunchDriver(&fsm.Driver{ID: "d", Build: releases.AnySpark})
		sent, _ := conn.box.Take(t.Context(), nil)
		if got := sent[0].GetLaunchDriver().GetBuild(); got != want {
			t.Errorf("launched as %s, want %s", got, want)
		}
	}
	if w := workerOf(&clusterpb.Hello{Homes: earlier[4:]}); w.Runs(releases.AnySpark) {
		t.Error("a worker without Spark is offered the driver")
	}
}
