package auth

import (
	"errors"

	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func secretsFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "secrets")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const (
	ofAlice = "alice-0123456789-abcdef"
	ofBob   = "bob-0123456789-abcdef"
	newer   = "newer-0123456789-abcdef"
)

// A peer is the user whose secret it knows, in both handshakes.
func TestUsers(t *testing.T) {
	t.Parallel()
	file, err := OpenSecrets(secretsFile(t, "# who, and what\n\nalice "+ofAlice+"\nbob\t"+ofBob+"\n* "+newer+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	server := newPeer(t, Settings{Secrets: []string{"shared"}, Users: file})
	for value, user := range map[string]string{ofAlice: "alice", ofBob: "bob", newer: "", "shared": ""} {
		for _, m := range []Method{Digest, CTR1} {
			c, err := server.dial(t, New(Settings{Secrets: []string{value}, Method: m}))
			if err != nil {
				t.Fatal(err)
			}
			echo(t, c)
			if got := <-server.accepted; got.by != (Credential{Method: m, Secret: Secret{User: user, Value: value}}) {
				t.Errorf("%s: taken for %q, %v", value, got.by.User, got.err)
			}
		}
	}
	for user, want := range map[string]string{"alice": ofAlice, "": newer, "carol": ""} {
		if got := server.auth.settings.Newest(user); got != want {
			t.Errorf("the newest of %q is %q", user, got)
		}
	}
}

// A process of a user who has two secrets gets the one that its driver has, and never that of
// another user, even if the driver knows it.
func TestSecretOf(t *testing.T) {
	t.Parallel()
	file, err := OpenSecrets(secretsFile(t, "alice "+newer+"\nalice "+ofAlice+"\nbob "+ofBob+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		driver, user, want string
		err                error
	}{
		"the old one":      {ofAlice, "alice", ofAlice, nil},
		"the new one":      {newer, "alice", newer, nil},
		"the only one":     {ofAlice, "bob", ofBob, nil},
		"that of another":  {ofBob, "alice", newer, nil}, // no better one is known
		"unknown secret":   {ofBob, "carol", "", ErrNoSecret},
		"without a shared": {ofBob, "", "", ErrNoSecret},
	} {
		driver := newPeer(t, Settings{Secrets: []string{c.driver}})
		ours := New(Settings{Users: file, Method: CTR1})
		got, err := ours.SecretOf(t.Context(), c.user, driver.Addr().String(), driver.open)
		if got != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	// The next driver at the same address may have the other secret.
	driver := newPeer(t, Settings{Secrets: []string{ofAlice}})
	ours := New(Settings{Users: file, Method: CTR1})
	for _, want := range []string{ofAlice, newer} {
		driver.auth.settings.Secrets = []string{want}
		got, err := ours.SecretOf(t.Context(), "alice", driver.Addr().String(), driver.open)
		if got != want || err != nil {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
		<-driver.accepted
	}
	for _, a := range []*Authenticator{nil, New(Settings{TLS: newTLS(t)})} {
		if got, err := a.SecretOf(t.Context(), "alice", "h:1", nil); got != "" || err != nil {
			t.Errorf("without authentication: %q, %v", got, err)
		}
	}
}

// The file is read again when it has changed. One that cannot be used changes nothing.
func TestSecretsFileChanges(t *testing.T) {
	t.Parallel()
	path := secretsFile(t, "alice "+ofAlice)
	file, err := OpenSecrets(path)
	if err != nil {
		t.Fatal(err)
	}
	s := Settings{Users: file}
	change := func(text string, mode os.FileMode) {
		t.Helper()
		if err := os.WriteFile(path+"~", []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(path+"~", path); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(want string) {
		t.Helper()
		file.secrets.Forget()
		if got := s.Newest("alice"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	change("alice "+newer+"\nalice "+ofAlice+"\n", 0o600)
	expect(newer)
	change("alice short", 0o600)
	expect(newer)
	change("alice "+ofAlice, 0o644)
	expect(newer)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	expect(newer)
	change("alice "+ofAlice, 0o600)
	expect(ofAlice)
}

// Within a second the file is not looked at again.
func TestSecretsFileIsNotReadForEachPeer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		path := secretsFile(t, "alice "+ofAlice)
		file, err := OpenSecrets(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte("alice "+newer+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := (Settings{Users: file}).Newest("alice"); got != ofAlice {
			t.Errorf("at once: %s", got)
		}
		time.Sleep(time.Second) // virtual
		if got := (Settings{Users: file}).Newest("alice"); got != newer {
			t.Errorf("later: %s", got)
		}
	})
}

// A file of secrets that cannot be used is refused with the line, and without the secret.
func TestRefusedSecretsFiles(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                                      "no secret",
		"# nothing":                             "no secret",
		ofAlice:                                 "line 1: write a user",
		"alice " + ofAlice + " x":               "line 1: write a user",
		"alice 0123456789":                      "line 1: the secret of alice has fewer than 16",
		"alice " + ofAlice + "\nbob " + ofAlice: "line 2: bob has the same secret as alice",
	} {
		_, err := OpenSecrets(secretsFile(t, text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), ofAlice) {
			t.Errorf("%q: %v", text, err)
		}
	}
	path := secretsFile(t, "alice "+ofAlice)
	if err := os.Chmod(path, 0o640); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenSecrets(path); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Errorf("readable by a group: %v", err)
	}
	if _, err := OpenSecrets(path + "-none"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing: %v", err)
	}
}

func TestUsersFileAsEditorsSaveIt(t *testing.T) {
	t.Parallel()
	const lines = "josé " + ofAlice + "\nbob " + ofBob + "\n* " + newer + "\n"
	var wide []byte
	for _, r := range "\ufeff" + strings.ReplaceAll(lines, "\n", "\r\n") {
		wide = append(wide, byte(r), byte(r>>8))
	}
	for form, text := range map[string]string{
		"byte order mark": "\ufeff" + lines, "marked comment": "\ufeff# users\n" + lines, "UTF-16": string(wide),
		"concatenated files": strings.ReplaceAll(lines, "\n", "\n\ufeff"),
		"CR":                 strings.ReplaceAll(lines, "\n", "\r"),
		"zero-width space":   strings.ReplaceAll(lines, "bob ", "bob\u200b "),
		"Ctrl-Z":             lines + "\x1a",
	} {
		file, err := OpenSecrets(secretsFile(t, text))
		if err != nil {
			t.Fatalf("%s: %v", form, err)
		}
		s := Settings{Users: file}
		if s.Newest("josé") != ofAlice || s.Newest("bob") != ofBob || s.Newest("") != newer {
			t.Errorf("%s: got %+v", form, s.configured())
		}
	}
}

func TestUsersFileInLatin1IsRejected(t *testing.T) {
	t.Parallel()
	path := secretsFile(t, "bob "+ofBob+"\njos\xe9 "+ofAlice)
	want := path + ": line 2: invalid text encoding"
	if _, err := OpenSecrets(path); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error = %v, want %s", err, want)
	}
}

func TestSharedSecretIsWithheldInDoubt(t *testing.T) {
	t.Parallel()
	for listed, shares := range map[string]bool{"josé": false, "José": false, "jose\u0301": false, "josé:": false,
		`"josé"`: false, "josy": true} {
		path := secretsFile(t, listed+" "+ofAlice)
		file, err := OpenSecrets(path)
		if err != nil {
			t.Fatal(err)
		}
		s := Settings{Users: file}
		if got := s.SharesSecret("josé"); got != shares {
			t.Errorf("the file lists %s: got %v", listed, got)
		}
		if err := os.WriteFile(path, []byte("josé short"), 0o600); err != nil {
			t.Fatal(err)
		}
		if file.secrets.Forget(); s.SharesSecret("josé") {
			t.Errorf("the file listed %s and is invalid now, but the secret is shared", listed)
		}
	}
}

func FuzzParseSecrets(f *testing.F) {
	f.Add([]byte("\ufeff# users\r\nalice " + ofAlice + "\r* " + newer))
	f.Fuzz(func(t *testing.T, raw []byte) {
		all, _ := parseSecrets(raw)
		for _, s := range all {
			if len(s.Value) < minSecret || strings.ContainsAny(s.User+s.Value, " \r\n") {
				t.Errorf("%q has the secret %q of %q", raw, s.Value, s.User)
			}
		}
	})
}
