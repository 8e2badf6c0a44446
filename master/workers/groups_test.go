package workers

import (
	"fmt"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestOwnerGroups(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Do(&fsm.LoginUser{Name: "ana", Role: fsm.RoleSubmitter, Groups: []string{"sso"},
		Secret: fsm.UserSecret{Salt: make([]byte, 16)}}, nil)
	m.Do(&fsm.UpdateUser{Name: "ana", AddGroups: []string{"local", "joined"}}, nil)
	check := func(owner, principal string, want ...string) {
		t.Helper()
		admitted := fsm.Admission{Principal: principal, Groups: []string{"sso", "left", "local"}}
		if got := (&goWorkerConn{state: m.State}).ownerGroups(owner, admitted); !slices.Equal(got, want) {
			t.Errorf("owner %q, submitted by %q: got %q, want %q", owner, principal, got, want)
		}
	}
	check("ana", "ana", "local", "sso")
	check("ana", "bob")
	check("unmanaged", "unmanaged")
	m.Do(&fsm.RemoveUser{Name: "ana"}, nil)
	check("ana", "ana")
}

func TestSeveralHosts(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	c := &goWorkerConn{state: m.State}
	for i, host := range []string{"a", "a", "b"} {
		m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: fmt.Sprint("w", i), Host: host, Port: 1 + i, Cores: 1,
			MemoryMB: 1, Kind: fsm.WorkerFiresteel, Incarnation: "1"}}, nil)
		if got := c.severalHosts([]string{"team"}); got != (host == "b") {
			t.Errorf("with %d workers: got %t", i+1, got)
		}
	}
}
