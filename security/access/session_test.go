package access

import (
	"fmt"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestSessionOfManyGroupsFitsACookie(t *testing.T) {
	t.Parallel()
	p := NewPeople(People{State: fsm.New(fsm.Config{}).State, SessionKey: func() []byte { return []byte("key") },
		ACLs: ACLs{Enabled: true, View: Users{Groups: []string{"department-499"}}}})
	s := Session{User: "ana", Role: "viewer", Expires: time.Now().Add(time.Hour).UnixMilli()}
	for i := range 500 {
		s.Groups = append(s.Groups, fmt.Sprint("department-", i))
	}
	text, err := p.Sign(s)
	if err != nil || len(text) > 4000 {
		t.Fatalf("%d bytes, %v", len(text), err)
	}
	if c, err := p.Identify(t.Context(), text); err != nil || c.hidden {
		t.Errorf("%+v, %v", c, err)
	}
}
