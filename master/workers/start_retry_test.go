package workers

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/startretry"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestOutageOfExecutorsIsExcusedUntilTheLimit(t *testing.T) {
	state := fsmtest.New(t)
	state.Worker("w")
	app := state.App(1)
	m := New(t.Context(), Deps{Log: fsmtest.Logger(), Replica: &fsmtest.Replica{OnState: state.State}})
	at := time.Now().Add(24 * time.Hour) // the age of the application is irrelevant
	isExcused := func(transient bool) bool {
		c := &fsm.ExecutorStateChanged{AppID: app.ID, State: fsm.ExecutorFailed, At: at.UnixMilli()}
		m.excuseOutage(c, &clusterpb.ExecutorReport{Transient: transient})
		return c.State == fsm.ExecutorLost
	}
	if isExcused(false) {
		t.Error("a failure that is not transient is excused")
	}
	for range 2 {
		began := at
		for isExcused(true) && at.Sub(began) < time.Hour {
			at = at.Add(time.Minute)
		}
		if got := at.Sub(began); got != startretry.Limit {
			t.Errorf("the outage is excused for %s, want %s", got, startretry.Limit)
		}
		at = at.Add(time.Hour)
	}
}
