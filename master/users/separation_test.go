package users

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/spark/auth"
)

func TestUpgradeAsksBeforeItTakesWorkFromUsers(t *testing.T) {
	m := fsmtest.NewInFormat(t, fsm.LiveFormat)
	tokenOf := func(id, user string) fsm.Token {
		hash := sha256.Sum256([]byte(id))
		return fsm.Token{ID: id, Hash: hash[:], User: user, Role: fsm.RoleSubmitter, Created: 1}
	}
	add := func(name string) {
		m.Do(&fsm.AddUser{Name: name, Role: fsm.RoleSubmitter, Token: tokenOf(name, name), At: 1,
			Secret: fsm.UserSecret{Salt: []byte(strings.Repeat("s", 32)), KeyID: "key"}}, nil)
	}
	register := func(incarnation, problem string) {
		m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w1", Host: "h", Port: 1, Cores: 1, MemoryMB: 1024,
			Kind: fsm.WorkerFiresteel, Incarnation: incarnation, IsolationProblem: problem}}, nil)
	}
	want := func(text string) {
		t.Helper()
		if got := fmt.Sprint(CheckUpgrade(m.State(), auth.Settings{}, 2)); !strings.Contains(got, text) {
			t.Errorf("CheckUpgrade = %s, want %s", got, text)
		}
	}
	add("ana")
	register("first", "the worker is not privileged")
	want("<nil>")
	ofAdministrator := m.App(1)
	want("would serve only one of the 2 users")
	m.Finish(ofAdministrator, fsm.AppFinished)
	want("<nil>")
	add("bob")
	want("would serve only one of the 2 users (w1: the worker is not privileged)")
	register("second", fsm.IsolationTurnedOff)
	want("<nil>")

	m.Do(&fsm.CreateToken{Token: tokenOf("old", "cy")}, nil)
	want("run clusterctl users add cy")
	add("cy")
	want("<nil>")
}
