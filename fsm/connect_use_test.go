package fsm_test

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestOnlyTheLatestConnectUsesAreRetained(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	for i := range fsm.MaxConnectUses + 1 {
		m.Do(&fsm.NoteConnectUse{Use: fsm.ConnectUse{Owner: fmt.Sprint("user", i), At: int64(i)}}, nil)
	}
	before := m.State()
	again := fsm.ConnectUse{Owner: "user50", At: 1000}
	m.Do(&fsm.NoteConnectUse{Use: again}, nil)
	uses := m.State().ConnectUses()
	if len(uses) != fsm.MaxConnectUses || uses[0] != again || uses[len(uses)-1].Owner != "user1" {
		t.Errorf("got %v", uses)
	}
	if first := before.ConnectUses()[0]; first.Owner != "user100" {
		t.Errorf("an earlier state has changed to %v", first)
	}
}
