package token

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

var (
	now         = time.UnixMilli(1_000_000)
	fingerprint = strings.Repeat("0f", 32)
)

func person(change ...func(*Spec)) Spec {
	s := Spec{Role: fsm.RoleSubmitter, User: "ana", Groups: []string{"data"}, Note: "laptop", At: now, TTL: time.Minute,
		Fingerprint: fingerprint}
	for _, f := range change {
		f(&s)
	}
	return s
}

func mustNew(t *testing.T, s Spec) (string, fsm.Token) {
	t.Helper()
	text, record, err := New(s)
	if err != nil {
		t.Fatal(err)
	}
	return text, record
}

func TestTextsOfTokens(t *testing.T) {
	t.Parallel()
	for _, s := range []Spec{person(), {Role: fsm.RoleWorker, Fingerprint: fingerprint, At: now, Uses: 3},
		{Role: fsm.RoleMaster, Fingerprint: fingerprint, At: now}} {
		text, record := mustNew(t, s)
		got, err := Parse(text + "\n")
		want := Token{ID: record.ID, Fingerprint: s.Fingerprint}
		if s.Role.Machine() {
			want.Role = s.Role
		}
		if err != nil || got != want {
			t.Errorf("%s: %+v, %v; want %+v", s.Role, got, err, want)
		}
		if !Matches(&record, text) || Matches(&record, text+"x") ||
			strings.Contains(string(record.Hash), text) {
			t.Errorf("%s: the record does not fit the text", s.Role)
		}
		for i := range text { // a token that was copied without its end, or its beginning
			if _, err := Parse(text[:i]); !errors.Is(err, ErrMalformed) {
				t.Errorf("%q: %v", text[:i], err)
			}
			if _, err := Parse(text[i+1:]); !errors.Is(err, ErrMalformed) {
				t.Errorf("%q: %v", text[i+1:], err)
			}
		}
		if again, _ := mustNew(t, s); again == text {
			t.Error("two tokens are the same")
		}
	}
	for _, s := range []Spec{{}, {Role: fsm.RoleWorker}, {Role: fsm.RoleWorker, Fingerprint: "0F"}} {
		if text, _, err := New(s); err == nil {
			t.Errorf("%+v: %s", s, text)
		}
	}
	for _, text := range []string{"", "x", strings.Repeat("fs-user-", 1<<20),
		"fs-administrator-" + fingerprint + "-abcdefghij-abcdefghijklmnopqrstuvwxyz"} {
		if _, err := Parse(text); !errors.Is(err, ErrMalformed) {
			t.Errorf("%.80q: %v", text, err)
		}
	}
}

func state(t *testing.T, cmds ...fsm.Command) *fsm.State {
	t.Helper()
	m := fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }})
	log := [][]byte{fsm.Encode(&fsm.RaiseFormat{To: fsm.NewestFormat()}, "")}
	for _, c := range cmds {
		log = append(log, fsm.Encode(c, ""))
	}
	for _, result := range m.Apply(1, 1, log) {
		if err := fsm.DecodeResult(result, nil); err != nil {
			t.Fatal(err)
		}
	}
	return m.State()
}

func TestTokensAreChecked(t *testing.T) {
	t.Parallel()
	text, record := mustNew(t, person())
	lost, revoked := mustNew(t, person())
	joins, machine := mustNew(t, Spec{Role: fsm.RoleWorker, Fingerprint: fingerprint, At: now})
	s := state(t, &fsm.CreateToken{Token: record}, &fsm.CreateToken{Token: revoked}, &fsm.CreateToken{Token: machine},
		&fsm.RevokeToken{ID: revoked.ID, At: 5})
	other := lost[:len(lost)-secretLength] + text[len(text)-secretLength:]
	for _, c := range []struct {
		name, text string
		at         time.Time
		want       error
	}{
		{"valid", text, now, nil},
		{"expired", text, now.Add(time.Minute), fsm.ErrTokenExpired},
		{"revoked", lost, now, fsm.ErrTokenRevoked},
		{"another secret", other, now, ErrUnknown},
		{"for machines", joins, now, ErrUnknown},
		{"malformed", "secret", now, ErrMalformed},
	} {
		got, err := Check(s, c.text, c.at)
		if !errors.Is(err, c.want) || (err == nil) != (got != nil) {
			t.Errorf("%s: %+v, %v; want %v", c.name, got, err, c.want)
		}
		if got != nil && (got.User != "ana" || got.Role != fsm.RoleSubmitter) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

func TestFirstToken(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if got, err := ReadFirst(dir); got != nil || err != nil {
		t.Fatalf("%+v, %v", got, err)
	}
	_, first := mustNew(t, person())
	_, second := mustNew(t, person())
	if err := WriteFirst(dir, first, second); err != nil {
		t.Fatal(err)
	}
	got, err := ReadFirst(dir)
	if want := []fsm.Token{first, second}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
	if info, err := os.Stat(filepath.Join(dir, firstFile)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
	if err := os.WriteFile(filepath.Join(dir, firstFile), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadFirst(dir); err == nil {
		t.Error("a damaged file is taken")
	}
}
