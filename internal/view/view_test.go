package view

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestFilterSelectsApps(t *testing.T) {
	t.Parallel()
	reply := &clusterpb.ListAppsReply{Apps: []*clusterpb.AppView{
		{Id: "a", Name: "Nightly ETL", State: "RUNNING", User: "root", Owner: "ana", Queue: "etl"},
		{Id: "b", State: "WAITING", User: "bob"},
		{Id: "c", State: "FAILED", User: "ana", EndedMs: 1},
	}}
	for _, c := range []struct {
		filter    Filter
		ids       string
		notListed int
	}{
		{Filter{}, "ab", 1}, {Filter{All: true}, "abc", 0}, {Filter{States: []string{"failed", "WAITING"}}, "bc", 0},
		{Filter{User: "ana"}, "a", 1}, {Filter{User: "root"}, "a", 0}, {Filter{Queue: "etl"}, "a", 0},
		{Filter{Search: "nightly"}, "a", 0}, {Filter{Search: "none"}, "", 0},
	} {
		list := AppListOf(reply, c.filter)
		ids := strings.Join(each(list.Apps, func(a App) string { return a.ID }), "")
		if ids != c.ids || list.NotListed != c.notListed {
			t.Errorf("%+v selects %q and omits %d", c.filter, ids, list.NotListed)
		}
	}
	if err := (Filter{States: []string{"ALIVE"}}).Check(AppStates); err == nil {
		t.Error("a worker state is accepted for applications")
	}
}

// Older masters do not send the newer fields.
func TestListsOfEmptyViewsAreNotNull(t *testing.T) {
	t.Parallel()
	text, err := json.Marshal([]any{AppDetailOf(nil), DriverDetailOf(nil), WorkerOf(nil)})
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"labels", "executors", "waiting", "runs", "apps", "endedRuns", "releases"} {
		if !strings.Contains(string(text), `"`+key+`":[]`) || strings.Contains(string(text), `"`+key+`":null`) {
			t.Errorf("%s is not an empty list: %s", key, text)
		}
	}
}

// Without users and queues, /json/ and Spark's metrics have only Spark's keys.
func TestDefaultAttributesHaveNoKeys(t *testing.T) {
	t.Parallel()
	a := App{Admission: Admission{User: "ana", Owner: "ana"}}
	if got, want := a.Attributes(), []Attribute{{"", "User", "ana"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestExecutorsAreActiveUntilTheyExit(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]bool{"LAUNCHING": true, "RUNNING": true, "DECOMMISSIONED": true,
		"KILLED": false, "FAILED": false, "LOST": false, "EXITED": false, "OF_A_NEWER_MASTER": true} {
		if got := (Executor{State: state}).Active(); got != want {
			t.Errorf("%s is active: %t", state, got)
		}
	}
}

// The owner of an application that is no longer retained is unknown.
func TestEventsOfForgottenAppsAreWithheld(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	for port := range 2 {
		r := m.AppRequest(port + 1)
		r.App.Owner = "ana"
		var done fsm.AppRegistered
		m.Do(r, &done)
		m.Do(&fsm.FinishApplication{AppID: done.AppID, State: fsm.AppFailed, Message: "details", At: r.App.Submitted,
			Retained: 1}, nil)
	}
	reasons := func(c *access.Caller) []string {
		r := Lookup(m.State()).For(access.WithCaller(t.Context(), c))
		return each(r.Events(history.EventFilter{Kinds: []history.Kind{history.AppEnded}}),
			func(e history.Event) string { return e.Reason })
	}
	ana := &access.Caller{User: "ana", Role: fsm.RoleSubmitter, Managed: true}
	if got := reasons(ana); !slices.Equal(got, []string{Withheld, "details"}) {
		t.Errorf("the owner reads %q", got)
	}
	if got := reasons(nil); !slices.Equal(got, []string{"details", "details"}) {
		t.Errorf("the state now has %q", got)
	}
}
