package secrets

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// store has the users ana and bob of the group data, and eve. Ana, bob and the group each have a
// secret named db.
type store struct {
	*Server
	*testing.T
	machine *fsmtest.Machine
}

func newStore(t *testing.T) store {
	t.Parallel()
	ca, err := authority.New()
	scope.Must(t, err)
	keys, err := ca.Credentials(authority.Master, "m1")
	scope.Must(t, err)
	m := fsmtest.New(t)
	for name, groups := range map[string][]string{"ana": {"data"}, "bob": {"data"}, "eve": nil} {
		m.Do(&fsm.LoginUser{Name: name, Role: fsm.RoleSubmitter, Secret: fsm.UserSecret{Salt: make([]byte, 16)}}, nil)
		m.Do(&fsm.UpdateUser{Name: name, AddGroups: groups}, nil)
	}
	s := store{T: t, machine: m, Server: &Server{Keys: keys, Replica: &fsmtest.Replica{OnState: m.State,
		OnReadBarrier: func(context.Context) error { return nil },
		OnPropose:     func(_ context.Context, c fsm.Command, result any) error { return m.Try(c, result) }},
		Status: func(err error) error { return err }}}
	scope.Must(t, s.set("ana", "", "of ana"))
	scope.Must(t, s.set("bob", "", "of bob"))
	scope.Must(t, s.set("bob", "data", "of data"))
	return s
}

func (s store) as(user string) context.Context {
	return access.WithCaller(s.Context(), &access.Caller{User: user, Role: fsm.RoleSubmitter, Managed: true})
}

func (s store) set(user, group, value string) error {
	_, err := s.SetSecret(s.as(user), &clusterpb.SetSecretRequest{Group: group, Name: "db", Value: []byte(value)})
	return err
}

// want checks the variables of a launch, or a part of its error.
func (s store) want(owner, submitter string, bindings []string, want string) {
	s.Helper()
	values, err := Values(s.State(), s.Keys, owner, fsm.Admission{Principal: submitter, Secrets: bindings})
	if got := fmt.Sprintf("%s %v", values, err); !strings.Contains(got, want) {
		s.Errorf("%q for %s = %s, want %s", bindings, owner, got, want)
	}
}

func TestLaunchGetsTheCurrentValuesOfItsOwner(t *testing.T) {
	s := newStore(t)
	both, err := Admit(s.State(), "ana", []string{"A=db", "B=data/db"})
	scope.Must(t, err)
	s.want("ana", "ana", both, "map[A:of ana B:of data]")
	s.want("bob", "bob", both, "map[A:of bob B:of data]")
	scope.Must(t, s.set("ana", "data", "rotated"))
	s.want("bob", "bob", both, "map[A:of bob B:rotated]")
	_, err = s.RemoveSecret(s.as("ana"), &clusterpb.RemoveSecretRequest{Name: "db"})
	scope.Must(t, err)
	s.want("ana", "ana", both, "secret not found: db, for the variable A; for the secret of group data, use data/db")
	s.want("bob", "bob", both, "map[A:of bob B:rotated]")
}

func TestRightsAreCheckedAtSubmissionAndAtEachLaunch(t *testing.T) {
	s, own, ofGroup := newStore(t), []string{"A=db"}, []string{"B=data/db"}
	if _, err := Admit(s.State(), "eve", ofGroup); !strings.Contains(fmt.Sprint(err), "not a member") {
		t.Errorf("submission by another user: error = %v, want a denial", err)
	}
	s.want("ana", "bob", own, "secrets require a managed user")
	s.machine.Do(&fsm.UpdateUser{Name: "ana", RemoveGroups: []string{"data"}}, nil)
	s.want("ana", "ana", ofGroup, "not a member")
	s.machine.Do(&fsm.RemoveUser{Name: "bob", At: 1}, nil)
	s.want("bob", "bob", ofGroup, "user bob was removed")
}

func TestUsersManageOnlyTheirOwnAndTheirGroupsSecrets(t *testing.T) {
	s := newStore(t)
	for user, want := range map[string][]string{"ana": {"/db by ana", "data/db by bob"}, "eve": nil} {
		reply, err := s.ListSecrets(s.as(user), nil)
		scope.Must(t, err)
		var got []string
		for _, v := range reply.GetSecrets() {
			got = append(got, v.GetGroup()+"/"+v.GetName()+" by "+v.GetUpdatedBy())
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("secrets of %s = %q, want %q", user, got, want)
		}
	}
	_, errRemove := s.RemoveSecret(s.as("eve"), &clusterpb.RemoveSecretRequest{Group: "data", Name: "db"})
	for _, err := range []error{errRemove, s.set("eve", "data", "of eve")} {
		if status.Code(err) != codes.PermissionDenied {
			t.Errorf("change by another user: error = %v, want a denial", err)
		}
	}
}

func TestCiphertextOpensOnlyUnderItsOwnName(t *testing.T) {
	s := newStore(t)
	for from, to := range map[fsm.SecretID]fsm.SecretID{
		{User: "ana", Name: "db"}: {User: "eve", Name: "db"}, {User: "bob", Name: "db"}: {User: "bob", Name: "api"},
		{Group: "data", Name: "db"}: {Group: "other", Name: "db"},
	} {
		stored, _ := s.State().Secret(from)
		moved := *stored
		moved.ID = to
		if value, err := open(s.Keys, &moved); err == nil {
			t.Errorf("%v opens as %v: %s", from, to, value)
		}
	}
}

func TestValueMustFitAVariable(t *testing.T) {
	s, largest := newStore(t), strings.Repeat("x", fsm.MaxSecretValue)
	for value, want := range map[string]codes.Code{largest: codes.OK, largest + "x": codes.InvalidArgument,
		"": codes.InvalidArgument, "a\x00b": codes.InvalidArgument} {
		if err := s.set("ana", "", value); status.Code(err) != want {
			t.Errorf("value of %d bytes: error = %v, want %v", len(value), err, want)
		}
	}
}
