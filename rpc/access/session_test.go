package access

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/token"
)

func TestSessionOfManyGroupsFitsAHeader(t *testing.T) {
	t.Parallel()
	p := NewPeople(People{State: fsm.New(fsm.Config{}).State, SessionKey: func() []byte { return []byte("key") },
		ACLs: ACLs{Enabled: true, View: Users{Groups: []string{"department-499"}}}})
	s := Session{User: "ana", Role: "viewer"}.Begin(time.Now())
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

func TestLargeSessionKeepsTheGroupsOfAllACLs(t *testing.T) {
	t.Parallel()
	in := func(group string) Users { return Users{Groups: []string{group}} }
	c := newCluster(t, ACLs{Admin: in("admin"), Modify: in("modify"), View: in("view")})
	with := func(groups ...string) *Caller {
		return c.caller(t, c.session(t, Session{User: "ana", Role: "viewer", Groups: groups}))
	}
	longest := strings.Repeat("g", maxGroupsText)
	checkCaller(t, with(longest), "ana (viewer)", longest)
	checkCaller(t, with(longest, "admin", "modify", "view"), "ana (viewer)", "admin", "modify", "view")
}

func TestSessionNeedsItsOwnSignature(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	viewer := c.session(t, Session{User: "ana", Role: "viewer"})
	_, ofViewer, _ := strings.Cut(viewer, ".")
	admin, _, _ := strings.Cut(c.session(t, Session{User: "ana", Role: "administrator"}), ".")
	c.checkIdentify(t, "another session's signature", admin+"."+ofViewer, ErrSession)
	c.checkIdentify(t, "no signature", admin, ErrSession)
	c.checkIdentify(t, "invalid encoding", viewer+"!", ErrSession)

	encode := base64.RawURLEncoding.EncodeToString
	signed := func(body string) string {
		text := sessionPrefix + body
		return text + "." + encode(signature([]byte(c.key), text))
	}
	const fields = `"id": "1", "user": "ana", "role": "viewer", "expires": 9000000000000`
	valid := encode([]byte("{" + fields + "}"))
	c.checkIdentify(t, "valid", signed(valid), nil)
	c.checkIdentify(t, "invalid field", signed(encode([]byte("{"+fields+`, "workers_only": 1}`))), ErrSession)
	c.key = ""
	c.checkIdentify(t, "master without a key", signed(valid), ErrSession)
	if text, err := c.Sign(Session{}); err == nil {
		t.Errorf("a master without a key has signed %s", text)
	}
}

func TestSessionExpiresWithItsToken(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newCluster(t, ACLs{})
		_, id := c.issue(t, token.Spec{User: "ana", TTL: time.Minute})
		short, long := c.session(t, Session{TokenID: id}), c.session(t, Session{TokenID: c.ids[fsm.RoleViewer]})
		time.Sleep(time.Minute)
		c.checkIdentify(t, "expired token", short, fsm.ErrTokenExpired)
		c.checkIdentify(t, "permanent token", long, nil)
		time.Sleep(59 * time.Minute)
		c.checkIdentify(t, "expired session", long, ErrSession)
	})
}

func TestSessionForWorkers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newCluster(t, ACLs{Enabled: true})
		text, err := c.ForWorkers("m1")
		if err != nil {
			t.Fatal(err)
		}
		c.checkIdentify(t, "on a master", text, ErrSession)
		caller, err := c.IdentifyForWorker(t.Context(), text)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := rightsOf(WithCaller(t.Context(), caller), c.State()), "view see read read-all"; got != want {
			t.Errorf("rights on a worker = %q, want %q", got, want)
		}
		time.Sleep(time.Minute)
		if _, err := c.IdentifyForWorker(t.Context(), text); !errors.Is(err, ErrSession) {
			t.Errorf("after a minute: %v, want ErrSession", err)
		}
	})
}

// ssoSession returns ana's single sign-on session, and the command that records its login.
func ssoSession(generation int) (Session, *fsm.LoginIdentity) {
	s := Session{User: "ana", Role: "submitter", Groups: []string{"old"}, Issuer: "provider", Subject: "1",
		Generation: generation}
	return s, &fsm.LoginIdentity{Secret: anySecret, Groups: []string{"team"}, Login: fsm.Login{
		Name: "ana", Role: fsm.RoleSubmitter, Identity: fsm.Identity{Issuer: "provider", Subject: "1"}, At: 1}}
}

func TestSSOSessionFollowsItsUser(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	s, login := ssoSession(0)
	text := c.session(t, s)
	checkCaller(t, c.caller(t, text), "ana (submitter)", "old")
	if ReadsAll(WithCaller(t.Context(), c.caller(t, text))) {
		t.Error("a user without a record reads the work of all users")
	}
	c.apply(t, login)
	checkCaller(t, c.caller(t, text), "ana (submitter)", "team")
	c.apply(t, &fsm.UpdateUser{Name: "ana", Role: fsm.RoleViewer, At: 2})
	checkCaller(t, c.caller(t, text), "ana (viewer)", "team")
	s.User = "ben"
	c.checkIdentify(t, "the account belongs to another user", c.session(t, s), ErrSession)
}

func TestSSOSessionIsRevoked(t *testing.T) {
	t.Parallel()
	_, record := newToken(t, token.Spec{})
	other := fsm.Identity{Issuer: "provider", Subject: "2"}
	for name, change := range map[string]fsm.Command{
		"rotated":                    &fsm.RotateUser{Name: "ana", Secret: anySecret, Token: record, At: 2},
		"removed":                    &fsm.RemoveUser{Name: "ana", At: 2},
		"unlinked":                   &fsm.UnlinkUser{Name: "ana", At: 2},
		"linked to another account":  &fsm.LinkUser{Name: "ana", Identity: other, At: 2},
		"linked to the next account": &fsm.LinkUser{Name: "ana", At: 2},
	} {
		for generation := range 2 {
			c := newCluster(t, ACLs{})
			s, login := ssoSession(generation)
			text := c.session(t, s)
			c.apply(t, login)
			c.checkIdentify(t, "not yet "+name, text, nil)
			c.apply(t, change)
			c.checkIdentify(t, name, text, ErrSession)
			c.Barrier = withoutLeader
			c.checkIdentify(t, name+", without a leader", text, ErrSession)
		}
	}
}

func TestSSOSessionOnAMasterThatIsBehind(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	s, login := ssoSession(1)
	accepted := func() {
		t.Helper()
		c.checkIdentify(t, "after the read barrier", c.session(t, s), nil)
	}
	c.Barrier = withoutLeader
	c.checkIdentify(t, "unknown user", c.session(t, s), ErrUnchecked)
	c.lagBehind(t, &fsm.LoginUser{Name: "ana", Role: fsm.RoleSubmitter, Secret: anySecret, At: 1})
	accepted()

	_, record := newToken(t, token.Spec{})
	c.lagBehind(t, &fsm.RotateUser{Name: "ana", Secret: anySecret, Token: record, At: 2})
	s.Generation = 2
	accepted()

	c.apply(t, &fsm.UnlinkUser{Name: "ana", At: 3})
	c.lagBehind(t, &fsm.LinkUser{Name: "ana", Identity: login.Login.Identity, At: 4})
	accepted()
}
