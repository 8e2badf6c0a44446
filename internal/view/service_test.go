package view

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
)

func TestStoppedServerReportsWhoKilledIt(t *testing.T) {
	t.Parallel()
	for want, d := range map[string]fsm.Driver{
		"killed by ana":          {KilledBy: &history.Origin{User: "ana"}},
		"its worker was drained": {EvictRequested: true},
		"asked by the master":    {},
	} {
		d.State, d.Exception = fsm.DriverKilled, "asked by the master"
		d.Server = &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, User: "ana", Name: "default"}}
		if got := driverException(&d); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
