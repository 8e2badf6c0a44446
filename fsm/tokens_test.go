package fsm

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

func testToken(id string, change ...func(*Token)) Token {
	k := Token{ID: id, Hash: bytes.Repeat([]byte{id[len(id)-1]}, tokenHash), Role: RoleOperator, User: "ana",
		Groups: []string{"data"}, Note: "laptop", Created: 10, Expires: 1000}
	for _, f := range change {
		f(&k)
	}
	return k
}

func (h *harness) token(id string, change ...func(*Token)) Token {
	h.t.Helper()
	k := testToken(id, change...)
	h.do(&CreateToken{Token: k}, nil)
	return k
}

func joins(uses int) func(*Token) {
	return func(k *Token) { k.Role, k.User, k.Groups, k.Uses = RoleWorker, "", nil, uses }
}

// A token for machines is used as often as it may be, until it expires or is revoked.
func TestTokensAreUsed(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	twice, always := h.token("twice", joins(2)), h.token("always", joins(0))
	use := func(k Token, at int64, want error) {
		t.Helper()
		var out TokenUsed
		err := h.request("", &UseToken{k.ID, k.Hash, at}, &out)
		switch {
		case want == nil && (err != nil || out.Role != RoleWorker):
			t.Errorf("%s at %d: %+v, %v", k.ID, at, out, err)
		case want != nil && (RefusalCode(err) != CodeNotAllowed || !strings.Contains(err.Error(), want.Error())):
			t.Errorf("%s at %d: %v, want %v", k.ID, at, err, want)
		}
	}
	use(twice, 20, nil)
	h = h.restored()
	use(twice, 21, nil)
	if k, _ := h.m.State().Token("twice"); k.Used != 2 {
		t.Errorf("used %d times, want 2", k.Used)
	}
	use(twice, 22, ErrTokenUsed)
	for range 5 {
		use(always, 999, nil)
	}
	use(always, 1000, ErrTokenExpired)
	h.do(&RevokeToken{"always", 30}, nil)
	use(always, 40, ErrTokenRevoked)
	h.refused(CodeNotAllowed, &UseToken{"always", twice.Hash, 40})
	h.refused(CodeNotAllowed, &UseToken{"unknown", twice.Hash, 40})
	h.refused(CodeInvalid, &RevokeToken{"unknown", 30})
}

func TestTokensThatAreRefused(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.token("t1")
	for name, k := range map[string]Token{
		"taken id":            testToken("t1"),
		"no id":               testToken("t2", func(k *Token) { k.ID = "" }),
		"short hash":          testToken("t2", func(k *Token) { k.Hash = k.Hash[1:] }),
		"no role":             testToken("t2", func(k *Token) { k.Role = RoleNone }),
		"unknown role":        testToken("t2", func(k *Token) { k.Role = 99 }),
		"person without user": testToken("t2", func(k *Token) { k.User = "" }),
		"machine with user":   testToken("t2", func(k *Token) { k.Role = RoleMaster }),
		"long note":           testToken("t2", func(k *Token) { k.Note = strings.Repeat("x", maxTokenText) }),
		"negative uses":       testToken("t2", func(k *Token) { k.Uses = -1 }),
	} {
		if err := h.try(&CreateToken{Token: k}); RefusalCode(err) != CodeInvalid {
			t.Errorf("%s: %v", name, err)
		}
	}
	h.refused(CodeInvalid, &CreateToken{Token: testToken("t2"), First: true})
}

// A reset revokes the other tokens of the user with that role.
func TestTokenReplacesOthers(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.token("lost")
	h.token("other-user", func(k *Token) { k.User = "ben" })
	h.token("other-role", func(k *Token) { k.Role = RoleViewer })
	h.do(&CreateToken{Token: testToken("new"), Replace: true}, nil)
	for id, valid := range map[string]bool{"lost": false, "other-user": true, "other-role": true, "new": true} {
		if k, ok := h.m.State().Token(id); !ok || (k.Check(20) == nil) != valid {
			t.Errorf("%s: %+v", id, k)
		}
	}
}

// With as many tokens as may be, one that is no longer valid makes room for the next.
func TestTokensAreBounded(t *testing.T) {
	t.Parallel()
	m := New(Config{})
	entry := [][]byte{Encode(&RaiseFormat{NewestFormat()}, "")}
	for i := range maxTokens {
		entry = append(entry, Encode(&CreateToken{Token: testToken(fmt.Sprint("t", i))}, ""))
	}
	m.Apply(1, 1, entry)
	one := func(c Command) error {
		return DecodeResult(m.Apply(m.State().Index()+1, 1, [][]byte{Encode(c, "")})[0], nil)
	}
	if err := one(&CreateToken{Token: testToken("more")}); RefusalCode(err) != CodeInvalid {
		t.Errorf("one more: %v", err)
	}
	if err := one(&RevokeToken{"t7", 20}); err != nil {
		t.Fatal(err)
	}
	if err := one(&CreateToken{Token: testToken("more")}); err != nil {
		t.Error(err)
	}
	if _, kept := m.State().Token("t7"); kept || m.State().tokens.Len() != maxTokens {
		t.Errorf("%d tokens, the revoked one is kept: %v", m.State().tokens.Len(), kept)
	}
}

// A restore brings tokens back, but none that was revoked since the snapshot, and no certificate.
func TestRestoredTokens(t *testing.T) {
	t.Parallel()
	old := onCluster(newHarness(t), "c")
	old.token("revoked")
	old.token("forgotten")
	old.do(&RevokeCertificate{RevokedCertificate{Serial: "1f", At: 1, Expires: 10_000}}, nil)
	saved := old.snapshot()

	h := onCluster(newHarness(t), "c")
	h.token("revoked")
	h.token("new")
	h.do(&RevokeToken{"revoked", 20}, nil)
	h.restore(saved)
	for id, valid := range map[string]bool{"revoked": false, "forgotten": true, "new": true} {
		if k, ok := h.m.State().Token(id); !ok || (k.Check(30) == nil) != valid {
			t.Errorf("%s: %+v", id, k)
		}
	}
	if !h.m.State().isRevoked("1f") {
		t.Error("a revoked certificate is accepted again")
	}
}

// Revoked certificates are remembered until they would have expired.
func TestRevokedCertificates(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	revoke := func(serial string, at, expires int64) {
		h.do(&RevokeCertificate{RevokedCertificate{Serial: serial, At: at, Expires: expires}}, nil)
	}
	revoke("a", 1, 100)
	revoke("b", 2, 200)
	revoke("c", 150, 300)
	s := h.restored().m.State()
	if s.isRevoked("a") || !s.isRevoked("b") || !s.isRevoked("c") {
		t.Error("want b and c")
	}
	h.refused(CodeInvalid, &RevokeCertificate{})
}

// What a release with the first format does not know, it does not write: neither owners nor whether
// a user was checked.
func TestOwnersBelongToTheSecondFormat(t *testing.T) {
	t.Parallel()
	asked := Request{Origin: &history.Origin{User: "ana", Checked: true}}
	for _, h := range []*harness{firstFormat(t), newHarness(t)} {
		later := h.m.State().Format() > 1
		a := h.app(1, func(a *App) { a.Owner = "team" })
		c := &SubmitDriver{Driver: Driver{Cores: 1, MemoryMB: 1, Owner: "team"}, ID: driverIDs}
		if err := h.apply(asked.Encode(c), c, nil); err != nil {
			t.Fatal(err)
		}
		d := h.getDriver("driver-0000")
		if (a.Owner == "team") != later || (d.Owner == "team") != later || d.SubmittedBy.Checked != later {
			t.Errorf("format %d: application of %q, driver of %q, checked: %v", h.m.State().Format(), a.Owner, d.Owner,
				d.SubmittedBy.Checked)
		}
	}
}

// A driver cannot end the application of another user by naming the address of its driver.
func TestAddressOfAnotherUsersDriver(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	a := h.app(1, func(a *App) { a.Owner = "ana" })
	for _, owner := range []string{"ben", ""} {
		other := testApp(1, func(a *App) { a.Owner, a.Description = owner, []byte("other") })
		h.refused(CodeInvalid, &RegisterApplication{App: other, ID: appIDs})
	}
	again := h.app(1, func(a *App) { a.Owner = "ana" })
	if again.ID != a.ID {
		t.Errorf("the owner's registration is application %s, want %s", again.ID, a.ID)
	}
}

func TestRoles(t *testing.T) {
	t.Parallel()
	for r, name := range roleNames {
		got, err := ParseRole(name)
		if r == RoleNone {
			if err == nil {
				t.Error("none is taken as a role")
			}
			continue
		}
		if err != nil || got != r || r.Machine() == r.Person() {
			t.Errorf("%s: %v, %v; machine %v, person %v", name, got, err, r.Machine(), r.Person())
		}
	}
}

func TestRevocationOfAMasterDoesNotExpire(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.do(&RevokeCertificate{RevokedCertificate{Serial: "a", Subject: "master m3", At: 1, Expires: 100}}, nil)
	h.do(&RevokeCertificate{RevokedCertificate{Serial: "b", Subject: "worker w1", At: 1, Expires: 100}}, nil)
	h.do(&RevokeCertificate{RevokedCertificate{Serial: "c", Subject: "worker w2", At: 200, Expires: 300}}, nil)
	if s := h.m.State(); !s.isRevoked("a") || s.isRevoked("b") {
		t.Errorf("revoked: the master %t, the worker %t", s.isRevoked("a"), s.isRevoked("b"))
	}
}

func TestNumberOfRevokedCertificatesIsLimited(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	tx := h.state().begin()
	for i := range maxRevokedCertificates - 1 {
		if err := tx.restoreRevoked(&RevokedCertificate{Serial: fmt.Sprint(i), Expires: 1000}); err != nil {
			t.Fatal(err)
		}
	}
	revoke := func(serial string) bool {
		_, refusal := (&RevokeCertificate{RevokedCertificate{Serial: serial, Expires: 1000}}).apply(tx)
		return refusal == nil
	}
	equal(t, "the last, one more and the last again are accepted", []bool{revoke("a"), revoke("b"), revoke("a")},
		[]bool{true, false, true})
}

func (s *State) isRevoked(serial string) bool {
	_, ok := s.revoked.Get([]byte(serial))
	return ok
}
