package access

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/token"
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

	m.Do(&fsm.CreateToken{Token: fsm.Token{ID: "t3", Hash: bytes.Repeat([]byte("3"), 32), User: "ana",
		Role: fsm.RoleSubmitter}}, nil)
	ends := func(token string, d fsm.Driver) bool {
		k, _ := m.State().Token(token)
		c, err := callerOfToken(m.State(), k)
		if err != nil {
			t.Fatal(err)
		}
		return CheckEndDriver(WithCaller(t.Context(), c), &d) == nil
	}
	by := &history.Origin{User: "ana", Checked: true}
	for _, c := range []struct {
		name   string
		driver fsm.Driver
		want   bool
	}{
		{"earlier", fsm.Driver{Owner: "ana", Submitted: 25}, false},
		{"earlier, by token", fsm.Driver{SubmittedBy: by, Submitted: 25}, false},
		{"earlier, by a fast clock", fsm.Driver{Owner: "ana", SecretGeneration: 1, Submitted: 45}, false},
		{"own", fsm.Driver{Owner: "ana", SecretGeneration: 2, Submitted: 45}, true},
		{"own, by a slow clock", fsm.Driver{Owner: "ana", SecretGeneration: 2, Submitted: 35}, true},
	} {
		if ends("t2", c.driver) != c.want || ends("t3", c.driver) != c.want {
			t.Errorf("%s: the new holder may end the driver: %v", c.name, !c.want)
		}
	}

	second := UniqueName(m.State(), "ana")
	m.Do(&fsm.RemoveUser{Name: "ana", At: 50}, nil)
	m.Do(&fsm.CreateToken{Token: fsm.Token{ID: "t4", Hash: bytes.Repeat([]byte("4"), 32), User: "ana",
		Role: fsm.RoleSubmitter}}, nil)
	if ends("t4", fsm.Driver{Owner: "ana", Submitted: 45}) || !ends("t4", fsm.Driver{SubmittedBy: by, Submitted: 55}) {
		t.Error("a token that was issued after a removal must own exactly the later work")
	}
	if third := UniqueName(m.State(), "ana"); second == "ana" || third == "ana" || third == second {
		t.Errorf("the holders of a name share a key: %q, %q", second, third)
	}
}

func TestApplicationInheritsFromItsDriver(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	d := launch(m, submit(m, fsm.Driver{Owner: "ana",
		Admission: fsm.Admission{ViewUsers: []string{"ben"}, ViewGroups: []string{"sales"}}}), "w1")
	a := &fsm.App{Owner: "team", DriverID: d.ID, Admission: fsm.Admission{ViewGroups: []string{"audit"}}}
	if got, want := OwnersOfApp(m.State(), a), []string{"team", "ana"}; !slices.Equal(got, want) {
		t.Errorf("owners = %q, want %q", got, want)
	}
	check := func(want string) {
		t.Helper()
		if r := ReadersOfApp(m.State(), a); fmt.Sprint(r.Names, r.Groups) != want {
			t.Errorf("readers = %v %v, want %s", r.Names, r.Groups, want)
		}
	}
	check("[team ana ben] [audit sales]")
	finish(m, d)
	check("[team ana ben] [audit sales]")
	a.DriverID = "no longer retained"
	check("[team] [audit]")
}

func TestListsMeanTheHolderOfANameAtTheSubmission(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	for _, name := range []string{"ana", "ben"} {
		c.addUser(t, name, 10)
		c.apply(t, &fsm.RemoveUser{Name: name, At: 20})
	}
	ana := c.addUser(t, "ana", 30)
	ben, _ := c.issue(t, token.Spec{User: "ben"})
	shared := func(at int64) Users {
		return ReadersOfDriver(&fsm.Driver{Owner: "eve", SecretGeneration: 9, Submitted: at,
			Admission: fsm.Admission{ViewUsers: []string{"ana", "ben"}}})
	}
	schedule := &fsm.Schedule{Key: fsm.ScheduleKey{Owner: "ana"}, Spec: &fsm.ScheduleSpec{}, Generation: 1, Created: 40}
	for name, x := range map[string]struct {
		token   string
		readers Users
		want    bool
	}{
		"list in the settings":     {token: ana, readers: Users{Names: []string{"ana"}}, want: true},
		"shared before users add":  {token: ana, readers: shared(29)},
		"shared after users add":   {token: ana, readers: shared(30), want: true},
		"shared at the removal":    {token: ben, readers: shared(20)},
		"shared after the removal": {token: ben, readers: shared(21), want: true},
		"driver with the previous secret": {token: ana,
			readers: ReadersOfDriver(&fsm.Driver{Owner: "ana", SecretGeneration: 1, Submitted: 40})},
		"application with the previous secret": {token: ana,
			readers: ReadersOfApp(c.State(), &fsm.App{Owner: "ana", SecretGeneration: 1, Submitted: 40})},
		"schedule with the previous secret": {token: ana,
			readers: ReadersOfSchedule(schedule)},
	} {
		if got := IsReader(WithCaller(t.Context(), c.caller(t, x.token)), x.readers); got != x.want {
			t.Errorf("%s: IsReader = %t, want %t", name, got, x.want)
		}
	}
}
