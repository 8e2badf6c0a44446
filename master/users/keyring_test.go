package users

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
)

// Adding a user, with the next look-up of Spark secrets, allocates nothing for each of the other users.
func TestAddingAUserDoesNotGrowWithTheirNumber(t *testing.T) {
	ca, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	credentials, err := ca.Credentials(authority.Master, "m1")
	if err != nil {
		t.Fatal(err)
	}
	m, secrets := fsmtest.New(t), access.Secrets{Credentials: credentials}
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	s, keyring := New(Deps{Secrets: secrets}), &Keyring{State: m.State, Secrets: secrets}
	newToken := func() fsm.Token {
		_, token, err := s.newToken("", 0)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	users := 0
	add := func() {
		users++
		m.Do(&fsm.AddUser{Name: fmt.Sprint("user", users), Role: fsm.RoleSubmitter, Secret: s.newSecret(),
			Token: newToken(), At: time.Now().UnixMilli()}, nil)
	}
	allocations := func() float64 { return testing.AllocsPerRun(5, func() { add(); keyring.All() }) }
	const more = 500
	few := allocations()
	for range more {
		add()
	}
	if many := allocations(); many-few > more/2 {
		t.Errorf("%v allocations with few users, %v with %d more", few, many, more)
	}

	m.Do(&fsm.RotateUser{Name: "user1", Secret: s.newSecret(), Token: newToken(), At: 1}, nil)
	m.Do(&fsm.RemoveUser{Name: "user2", At: 1}, nil)
	fresh := (&Keyring{State: m.State, Secrets: secrets}).All()
	if got := keyring.All(); len(got) != users-1 || !slices.Equal(got, fresh) {
		t.Errorf("after a rotation and a removal, the %d secrets of %d users differ from new ones", len(got), users-1)
	}
}
