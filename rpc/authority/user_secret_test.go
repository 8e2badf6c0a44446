package authority

import (
	"testing"
	"time"
)

func newBundle(t *testing.T) Bundle {
	t.Helper()
	a, err := New()
	if err != nil {
		t.Fatal(err)
	}
	b, err := a.Bundle()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestUserSecretsDiffer(t *testing.T) {
	b := newBundle(t)
	id := b.UserKeyID(time.Now())
	seen := map[string]bool{"": true}
	for _, c := range [][2]string{{"ana", "salt"}, {"bob", "salt"}, {"ana", "other"}} {
		secret := b.UserSecret(id, c[0], []byte(c[1]))
		if seen[secret] {
			t.Errorf("%v: the secret %q is empty or another one's", c, secret)
		}
		seen[secret] = true
	}
	for name, other := range map[string]Bundle{"a worker": b.ForWorker(), "another cluster": newBundle(t)} {
		if other.UserSecret(id, "ana", []byte("salt")) != "" {
			t.Errorf("%s derives a secret", name)
		}
	}
}

// Every later release must derive the same secret.
func TestUserSecretNeverChanges(t *testing.T) {
	b := Bundle{DerivationKeys: []DerivationKey{{Key: "key"}}}
	id := b.UserKeyID(time.Now())
	const want = "ab817b97bd89841b e09958abfd3a42b039705b2def80766cee99a72784e762ed"
	if got := id + " " + b.UserSecret(id, "ana", []byte("salt")); got != want {
		t.Errorf("key id and secret are %s", got)
	}
}

func TestUserSecretOutlivesItsCA(t *testing.T) {
	for _, early := range []bool{false, true} {
		b, now := newBundle(t), time.Now()
		if early { // of a release without derivation keys
			b.DerivationKeys = nil
		}
		start, before := now.UnixMilli(), string(b.DerivationKeyAt(now.UnixMilli()))
		secrets := map[string]string{}
		note := func() { id := b.UserKeyID(now); secrets[id] = b.UserSecret(id, "ana", nil) }
		for range 2 {
			note()
			var err error
			if b, err = b.ReplaceAuthority(now, time.Minute); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				note()
				now = now.Add(time.Minute)
				b, _ = b.Advance(now)
			}
		}
		note()
		if len(secrets) != 3 || string(b.DerivationKeyAt(start)) != before {
			t.Errorf("early %t: %d keys, want 3, and the same key for earlier programs", early, len(secrets))
		}
		for id, want := range secrets {
			if got := b.UserSecret(id, "ana", nil); got != want || got == "" {
				t.Errorf("early %t: the secret of key %s has changed", early, id)
			}
		}
	}
}
