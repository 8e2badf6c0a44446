package view

import (
	"encoding/json"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

func TestEventJSON(t *testing.T) {
	e := history.Event{Seq: 7, Kind: history.UserAdded, User: "ana", Queue: "etl", Priority: -2, Pool: "spot"}
	got, err := json.Marshal(EventOf(EventView(&e)))
	const want = `{"seq":7,"at":null,"kind":"USER_ADDED","text":"user ana was added","master":"","worker":"",` +
		`"app":"","driver":"","executor":null,"executors":0,"state":"","exitStatus":0,"reason":"","user":"ana",` +
		`"queue":"etl","priority":-2,"pool":"spot","origin":null}`
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}
