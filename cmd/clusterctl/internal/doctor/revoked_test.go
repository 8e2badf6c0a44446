package doctor

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/internal/view"
)

func TestRevokedWorkerIsNotToBeRestarted(t *testing.T) {
	for reason, restart := range map[string]bool{"certificate revoked": false, "no heartbeat": true} {
		d := doctor{status: &overview.Status{}, workers: []view.Worker{{ID: "w1", State: "DEAD", Reason: reason}}}
		if advice := d.workerStates(true)[0].Advice; strings.Contains(advice, "restart") != restart {
			t.Errorf("advice after %q = %q, want a restart: %t", reason, advice, restart)
		}
	}
}
