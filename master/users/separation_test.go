package users

import (
	"crypto/sha256"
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
		got := "none"
		for _, r := range UpgradeRefusals(m.State(), auth.Settings{}, 2) {
			got = r.GetText() + " " + r.GetRemedy()
		}
		if !strings.Contains(got, text) {
			t.Errorf("last refusal = %s, want %s", got, text)
		}
	}
	add("ana")
	register("first", "the worker is not privileged")
	want("none")
	ofAdministrator := m.App(1)
	want("none") // the cluster has had the rule already
	m.Do(&fsm.RecordReply{Attempt: *fsm.ConversionAttempt(fsm.UpgradeChange{Subject: "backup"}, 1)}, nil)
	want("serves only one of the 2 users")
	m.Finish(ofAdministrator, fsm.AppFinished)
	want("none")
	add("bob")
	want("serves only one of the 2 users: the worker is not privileged")
	register("second", fsm.IsolationTurnedOff)
	want("none")

	m.Do(&fsm.CreateToken{Token: tokenOf("old", "cy")}, nil)
	want("clusterctl users add cy")
	add("cy")
	want("none")
}
