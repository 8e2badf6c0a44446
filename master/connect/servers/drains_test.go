package servers

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// The servers have no port, so none reports that it is unused. TestGroupDiagnosesItsSchedule has one that does.
func TestDrainStopsServersThatHaveLongBeenIdle(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 16, "4.3")
	busy, pausing, forgotten := c.start(connectSpec("ana")), c.start(connectSpec("bob")), c.start(connectSpec("eve"))
	c.schedule()
	c.Do(&fsm.SetServerIdle{ID: pausing.ID, Idle: true, At: now()}, nil)
	c.Do(&fsm.SetServerIdle{ID: forgotten.ID, Idle: true, At: now() - scheduler.LongIdleMS}, nil)
	c.stopDrained(t.Context())
	if err := c.Try(&fsm.StopDrainedServer{ID: forgotten.ID}, nil); !fsm.IsRefusal(err) {
		t.Errorf("stopping a server without a drain: error = %v, want a refusal", err)
	}
	if end := c.LastEnd(forgotten.Key); end != nil {
		t.Fatalf("a server was stopped without a drain: %v", end)
	}

	c.Do(&fsm.DecommissionWorkers{IDs: []string{"w"}}, nil)
	c.stopDrained(t.Context())
	if err := c.Try(&fsm.StopDrainedServer{ID: busy.ID}, nil); !fsm.IsRefusal(err) {
		t.Errorf("stopping a busy server: error = %v, want a refusal", err)
	}
	for _, server := range []Server{busy, pausing} {
		if _, running := c.Find(server.Key); !running {
			t.Errorf("the server of %s was stopped", server.Key.User)
		}
	}
	if end := c.LastEnd(forgotten.Key); end == nil || !strings.Contains(end.Error(), "its worker was drained") {
		t.Errorf("end of the idle server = %v, want the drain as its reason", end)
	}
}
