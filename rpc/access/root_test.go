package access

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestOnlyAMastersCertificateActsAsRoot(t *testing.T) {
	state := fsmtest.New(t).State
	guard := New(Deps{Identify: NewPeople(People{State: state}).Identify, State: state})
	for _, role := range []fsm.Role{fsm.RoleNone, fsm.RoleViewer, fsm.RoleOperator, fsm.RoleWorker} {
		caller := &Caller{Role: role}
		if got := CallerOf(guard.AsRoot(WithCaller(t.Context(), caller), "m2")); got != caller {
			t.Errorf("the role %s has become %s", role, got)
		}
	}
	root := CallerOf(guard.AsRoot(WithCaller(t.Context(), &Caller{Role: fsm.RoleMaster}), "m2"))
	if root.String() != "admin (administrator)" || root.RootOn != "m2" {
		t.Errorf("root is %s on %q, want admin (administrator) on m2", root, root.RootOn)
	}
}

func TestRootIsThePresentUserAdmin(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	c.addUser(t, "admin", 10)
	c.apply(t, &fsm.RemoveUser{Name: "admin", At: 20})
	c.addUser(t, "admin", 30)
	master := WithCaller(t.Context(), &Caller{Role: fsm.RoleMaster, User: "master m1"})
	root := c.masterGuard().AsRoot(master, "m1")
	checkCaller(t, CallerOf(root), "admin (administrator)", "team")
	if !CallerOf(root).Managed {
		t.Error("root is not a managed user")
	}
	if IsReader(root, ReadersOfDriver(&fsm.Driver{Owner: "admin", Submitted: 15})) {
		t.Error("root owns the work of a removed user")
	}
	open, onWorker := New(Deps{State: c.State}), New(Deps{Identify: c.Identify})
	checkCaller(t, CallerOf(open.AsRoot(master, "m1")), "master m1")
	checkCaller(t, CallerOf(onWorker.AsRoot(master, "m1")), "master m1")
}
