package exitstore

import (
	"log/slog"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"google.golang.org/protobuf/proto"
)

func TestExitsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, log := powerloss.Mount(t), slog.New(slog.DiscardHandler)
	for i, run := range []string{"first", "second"} {
		want := &clusterpb.DriverReport{RunId: run, WorkerId: "w", State: clusterpb.DriverState_DRIVER_STATE_FINISHED}
		s := Open(disk.Path("exits"), log)
		s.Put(want)
		s.Flush()
		disk.Cut()
		if got := Open(disk.Path("exits"), log).Earlier(); len(got) != i+1 || !proto.Equal(got[i], want) {
			t.Fatalf("exits = %v, want %d that end with %v", got, i+1, want)
		}
	}
}
