package servers

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
)

func TestServerOfARunningClientWaitsForCapacity(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, config.ConnectServers{})
		c.worker("w", 1, "4.3")
		c.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "job-"}, Driver: fsm.Driver{MemoryMB: 512,
			Release: fsmtest.Release, Client: &fsm.ConnectClient{User: "ana", Server: DefaultName}}}, nil)
		c.schedule()
		go c.WithdrawUnplaced(t.Context())
		for user, want := range map[string]time.Duration{"ana": clientGrace, "bob": placementGrace} {
			began := time.Now()
			_, err := c.Ensure(t.Context(), connectSpec(user))
			if waited := time.Since(began); err == nil || waited < want || waited > want+time.Second {
				t.Errorf("%s waited for %v, want %v: %v", user, waited, want, err)
			}
		}
	})
}
