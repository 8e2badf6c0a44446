package historyserver

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/job/eventlog"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// The server of a user never loads the log of a removed user who had the same name.
func TestLogsOfAnEarlierHolder(t *testing.T) {
	m := fsmtest.New(t)
	addWithDriver := func(token string, at int64) string {
		m.Do(&fsm.AddUser{Name: "ana", Role: fsm.RoleSubmitter, Secret: fsm.UserSecret{Salt: make([]byte, 16)},
			Token: fsm.Token{ID: token, Hash: make([]byte, 32)}, At: at}, nil)
		var done fsm.DriverSubmittedResult
		m.Do(&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Owner: "ana", Submitted: at}}, &done)
		m.Do(&fsm.KillDriver{ID: done.DriverID, At: at, Retained: 10}, nil)
		return done.DriverID
	}
	earlier := addWithDriver("t1", 10)
	m.Do(&fsm.RemoveUser{Name: "ana", At: 20}, nil)
	own := addWithDriver("t2", 30)

	h := &History{deps: Deps{State: m.State}}
	for generation, want := range map[int]bool{0: false, 1: false, 2: true} {
		a := &fsm.App{Owner: "ana", SecretGeneration: generation, Submitted: 25, EventLogDir: "/logs"}
		if err := h.check(a); (err == nil) != want {
			t.Errorf("an application with generation %d: %v", generation, err)
		}
	}
	a := &fsm.App{Owner: "ana", DriverID: own}
	file := &clusterpb.StoredFile{Labels: map[string]string{eventlog.OwnerLabel: "ana"}}
	if h.belongsTo(a, file, earlier) || !h.belongsTo(a, file, own) {
		t.Error("the new holder's application must have the log of its own driver, and no other")
	}
}
