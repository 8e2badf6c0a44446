package submission

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// A key that an earlier release stored without its user still suppresses that user's repetition,
// and nobody else's submission.
func TestKeyOfEarlierRelease(t *testing.T) {
	key := userKey("nightly")
	submit := &fsm.SubmitDriver{Key: key.text, KeepMS: 1000, Driver: fsm.Driver{Cores: 1, MemoryMB: 1}}
	m := fsm.New(fsm.Config{})
	m.Apply(1, 1, [][]byte{
		fsm.Encode(&fsm.SetCluster{ID: "c", Format: 2}, ""),
		fsm.Request{Origin: &history.Origin{User: "ana", Checked: true}}.Encode(submit),
	})
	for user, want := range map[string]requestKey{"ana": key, "bob": key.of("bob")} {
		if got := key.in(m.State(), user); got != want {
			t.Errorf("%s: got %v, want %v", user, got, want)
		}
	}
}

func TestKeyOfRemovedUserIsNotInherited(t *testing.T) {
	m := fsmtest.New(t)
	keyOfNewUser := func(token string) requestKey {
		m.Do(&fsm.AddUser{Name: "ana", Role: fsm.RoleSubmitter, Secret: fsm.UserSecret{Salt: make([]byte, 16)},
			Token: fsm.Token{ID: token, Hash: make([]byte, 32)}}, nil)
		defer m.Do(&fsm.RemoveUser{Name: "ana"}, nil)
		return userKey("nightly").in(m.State(), "ana")
	}
	if first, second := keyOfNewUser("t1"), keyOfNewUser("t2"); first == second {
		t.Errorf("both holders of the name have the key %v", first)
	}
}

// During an upgrade, spark-submit can repeat a request to a master of another version.
func TestKeyOfRepeatedRequestIsUnchanged(t *testing.T) {
	const released = `{"ClientVersion":"4.1.4","StrictVersion":false,"AppResource":"a.jar","MainClass":"M",` +
		`"Args":["1"],"Environment":null,"Properties":{"spark.app.submitTime":"1"},"Unknown":null}`
	r := &driverspec.Request{ClientVersion: "4.1.4", AppResource: "a.jar", MainClass: "M", Args: []string{"1"},
		Properties: map[string]string{submitTime: "1"}}
	if got, want := restKey("", r).text, "rest:"+digest([]byte(released)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
