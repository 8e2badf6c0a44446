package account

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

// testDB returns a user database in a temporary directory, whose nameOf reads its files as NSS would.
func testDB(t *testing.T, nsswitch string) *userDB {
	t.Helper()
	db := &userDB{etc: t.TempDir(), dropIns: filepath.Join(t.TempDir(), "userdb")}
	for name, text := range map[string]string{
		"nsswitch.conf": nsswitch, "group": "", "passwd": "taken:x:70009:70009::/:/bin/sh", // no final line break
	} {
		if err := os.WriteFile(filepath.Join(db.etc, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	db.nameOf = func(uid uint32) string {
		for line := range strings.Lines(readFile(t, db.etc, "passwd")) {
			if f := strings.Split(line, ":"); f[2] == fmt.Sprint(uid) {
				return f[0]
			}
		}
		link, _ := os.Readlink(filepath.Join(db.dropIns, fmt.Sprint(uid, ".user")))
		return strings.TrimSuffix(link, ".user")
	}
	return db
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestAccountOfAManagedUser(t *testing.T) {
	t.Parallel()
	needRoot(t)
	mapped := config.RunAs{Accounts: map[string]string{"alice": "70001"}, Others: "70002"}
	for _, c := range []struct {
		name     string
		settings config.RunAs
		user     string
		number   uint32
		uid      uint32 // 0: the worker's own
		err      error
	}{
		{"no settings", config.RunAs{}, "bob", 7, config.DefaultUIDBase + 7, nil},
		{"another base", config.RunAs{UIDBase: 70000}, "bob", 7, 70007, nil},
		{"a mapping wins", mapped, "alice", 7, 70001, nil},
		{"the account for all others does not", mapped, "bob", 7, config.DefaultUIDBase + 7, nil},
		{"not managed", mapped, "bob", 0, 70002, nil},
		{"an account of the same name wins", config.RunAs{Others: config.SameName}, "nobody", 7, 65534, nil},
		{"not a system account", config.RunAs{Others: config.SameName}, "root", 7, config.DefaultUIDBase + 7, nil},
		{"turned off", config.RunAs{NoIsolation: true}, "bob", 7, 0, nil},
		{"a UID in use", config.RunAs{UIDBase: 70000}, "bob", 9, 0, ErrNoAccount},
		{"a number that would wrap to root", config.RunAs{}, "bob", 1<<32 - config.DefaultUIDBase, 0, ErrNoAccount},
	} {
		a, err := New(c.settings)
		if err != nil {
			t.Fatal(err)
		}
		a.names = testDB(t, "")
		got, err := a.ForUser(c.user, c.number)
		if !errors.Is(err, c.err) || (got == nil) != (c.uid == 0) || got != nil && got.UID != c.uid {
			t.Errorf("%s: got %+v, %v, want UID %d, %v", c.name, got, err, c.uid, c.err)
		}
	}
}

func TestIsolationProblems(t *testing.T) {
	t.Parallel()
	needRoot(t)
	closed := t.TempDir()
	if err := os.Chmod(closed, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		settings  config.RunAs
		dir, want string
	}{
		{config.RunAs{}, "/", "<nil>"},
		{config.RunAs{}, closed, "other accounts cannot enter " + closed},
		{config.RunAs{NoIsolation: true, Others: "70001"}, "/", "isolateUsers is false"},
		{config.RunAs{NoIsolation: true, Others: config.SameName}, "/", "<nil>"},
	} {
		a, err := New(c.settings, c.dir)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(a.IsolationProblem()); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s, want %s", c.settings, got, c.want)
		}
	}
	var problem error
	err := (&Account{UID: 70001, GID: 70001}).Do(func() error { // on a thread without capabilities
		problem = (&Accounts{}).checkManaged(nil)
		return nil
	})
	if err != nil || !strings.Contains(fmt.Sprint(problem), "not privileged: run it as root, or give it CAP_CHOWN") {
		t.Errorf("without capabilities: %v, %v", problem, err)
	}
}

func TestNamesAreRegistered(t *testing.T) {
	t.Parallel()
	needRoot(t)
	a := (&Accounts{settings: config.RunAs{UIDBase: 70000}}).generate(1)
	for nsswitch, lines := range map[string]int{"passwd: files systemd\n": 0, "passwd: files # systemd\n": 1} {
		db := testDB(t, nsswitch)
		for range 2 {
			db.registered = nil // as after a restart
			if err := db.register(a); err != nil {
				t.Fatal(err)
			}
		}
		if db.nameOf(70001) != "firesteel-70001" || db.nameOf(70009) != "taken" {
			t.Errorf("%q: the names are %q and %q", nsswitch, db.nameOf(70001), db.nameOf(70009))
		}
		for _, file := range []string{"passwd", "group"} {
			if text := readFile(t, db.etc, file); strings.Count(text, a.Name) != lines {
				t.Errorf("%q: %s has %q", nsswitch, file, text)
			}
		}
	}
}

func TestOnlyTheOperatorLetsUsersShareAnAccount(t *testing.T) {
	t.Parallel()
	needRoot(t)
	closed := t.TempDir()
	if err := os.Chmod(closed, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name      string
		settings  config.RunAs
		dir, want string
	}{
		{"generated accounts", config.RunAs{}, "/", ""},
		{"the worker's own account", config.RunAs{}, closed, fmt.Sprint(os.Geteuid())},
		{"turned off", config.RunAs{NoIsolation: true}, closed, ""},
	} {
		a, err := New(c.settings, c.dir)
		if err != nil {
			t.Fatal(err)
		}
		if got := a.SharedAccount(); got != c.want {
			t.Errorf("%s: shared account = %q, want %q", c.name, got, c.want)
		}
	}

	same := config.RunAs{Accounts: map[string]string{"ana": "70001", "bob": "70001:70002"}}
	if _, err := New(same); !strings.Contains(fmt.Sprint(err), "users ana and bob would share the account") {
		t.Errorf("two users with one UID: error = %v, want a refusal", err)
	}
	same.NoIsolation = true
	if _, err := New(same); err != nil {
		t.Errorf("two users with one UID and isolation turned off: %v", err)
	}
}
