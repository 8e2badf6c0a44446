package workers

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestOlderWorkerIsRejectedAndListed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		x := newRecordedTerm(t)
		if err := x.checkVersion(t.Context(), &clusterpb.Hello{Id: "new", GivesJobDirs: true}); err != nil {
			t.Errorf("a worker of 0.10.0 is rejected: %v", err)
		}
		for _, wantPause := range []time.Duration{0, rejectionPause} {
			began := time.Now()
			err := x.checkVersion(t.Context(), &clusterpb.Hello{Id: "old", ExactFileTimes: true})
			if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), upgradeHint) {
				t.Errorf("error = %v, want FailedPrecondition with the upgrade step", err)
			}
			if pause := time.Since(began); pause != wantPause {
				t.Errorf("rejected after %v, want %v", pause, wantPause)
			}
		}
		refused := x.Refused()
		if len(refused) != 1 || strings.Join(refused[0].GetWorkerIds(), ",") != "old" {
			t.Errorf("refused workers = %v, want only the old one", refused)
		}
	})
}
