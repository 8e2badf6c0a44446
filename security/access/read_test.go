package access

import (
	"bytes"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestReaddedNameReadsOnlyItsOwnWork(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	add := func(token string, at int64) {
		m.Do(&fsm.AddUser{Name: "ana", Role: fsm.RoleSubmitter, At: at,
			Secret: fsm.UserSecret{Salt: make([]byte, 16), KeyID: "key"},
			Token:  fsm.Token{ID: token, Hash: bytes.Repeat([]byte(token[1:]), 32)}}, nil)
	}
	reads := func(token string, submitted int64) bool {
		k, _ := m.State().Token(token)
		c, err := callerOfToken(m.State(), k)
		if err != nil {
			t.Fatal(err)
		}
		readers := ReadersOfApp(m.State(), &fsm.App{Owner: "ana", Submitted: submitted})
		return CheckRead(WithCaller(t.Context(), c), readers) == nil
	}
	add("t1", 20)
	if !reads("t1", 10) {
		t.Error("a user from the users file cannot read the work from before users add")
	}
	m.Do(&fsm.RemoveUser{Name: "ana", At: 30}, nil)
	add("t2", 40)
	if earlier, later := reads("t2", 25), reads("t2", 45); earlier || !later {
		t.Errorf("the new holder of the name reads earlier work: %v; later work: %v", earlier, later)
	}
}
