package view

import (
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
)

// The test is not parallel, because it counts the allocations of the process.
func TestLastEventsAreThoseOfTheWholeList(t *testing.T) {
	m := fsmtest.New(t)
	for port := range 200 {
		r := m.AppRequest(port + 1)
		r.App.Owner = []string{"ana", "ben"}[port%2]
		var done fsm.AppRegistered
		m.Do(r, &done)
		m.Do(&fsm.FinishApplication{AppID: done.AppID, State: fsm.AppFailed, Message: "details", At: r.App.Submitted,
			Retained: 10}, nil)
	}
	for _, caller := range []*access.Caller{nil, {User: "ana", Role: fsm.RoleSubmitter, Managed: true}, {User: "ana"}} {
		r := Lookup(m.State()).For(access.WithCaller(t.Context(), caller))
		for _, f := range []history.EventFilter{{}, {Since: 390}, {Kinds: []history.Kind{history.AppEnded}}} {
			for _, limit := range []int{0, 3} {
				want, wantEarlier := history.Newest(r.Events(f), limit)
				got, earlier := r.LastEvents(f, limit)
				if earlier != wantEarlier || len(got)+len(want) > 0 && !reflect.DeepEqual(got, want) {
					t.Errorf("%+v, %+v, limit %d: %d events after %d, want %d after %d", caller, f, limit, len(got),
						earlier, len(want), wantEarlier)
				}
			}
		}
	}
	r := Lookup(m.State())
	if n := testing.AllocsPerRun(5, func() { r.LastEvents(history.EventFilter{}, 1) }); n > 8 {
		t.Errorf("%v allocations for the last event", n)
	}
}
