package authority

import (
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// valueOf returns a value that cannot fail to be made.
func valueOf[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// replaced returns a bundle after all steps of a replacement of its authority.
func replaced(b Bundle) Bundle {
	b = valueOf(b.ReplaceAuthority(time.Now(), time.Hour))
	b, _ = b.Advance(time.Now().Add(time.Hour))
	b, _ = b.Advance(time.Now().Add(3 * time.Hour))
	return b
}

// A token has the fingerprint of the authority of its time. It leads to later ones, not to earlier ones.
func TestFingerprintOutlivesItsAuthority(t *testing.T) {
	t.Parallel()
	first := valueOf(New())
	former := valueOf(first.Credentials(Master, "m1"))
	b := former.Bundle()
	for range maxRetired {
		b = replaced(b)
		now := valueOf(b.Authority())
		master := valueOf(now.CredentialsWith(b, Master, "m1"))
		if err := WithoutCertificate(first.Fingerprint()).Accepts(master); err != nil {
			t.Fatal(err)
		}
		forged := valueOf(first.CredentialsWith(b, Master, "m2"))
		if master.Accepts(forged) == nil || WithoutCertificate(now.Fingerprint()).Accepts(forged) == nil {
			t.Error("a certificate of a retired authority is accepted")
		}
	}
	other := valueOf(newAuthority(first.Cluster(), nil))
	shown := valueOf(other.Bundle())
	shown.Retired = b.Retired
	if WithoutCertificate(first.Fingerprint()).Accepts(valueOf(other.CredentialsWith(shown, Master, "m1"))) == nil {
		t.Error("an authority is accepted that only shows the certificates of ours")
	}
}

// Masters that were off for a while do not take two steps at once, which would shut all machines out.
func TestLateStepLeavesTime(t *testing.T) {
	t.Parallel()
	late := time.Now().Add(24 * time.Hour)
	b, _ := valueOf(valueOf(valueOf(New()).Bundle()).ReplaceAuthority(time.Now(), QuickStep)).Advance(late)
	if _, dropped := b.Advance(late.Add(QuickStep / 2)); dropped {
		t.Error("the old authority is dropped at once")
	}
}

func TestChangesOfTwoLeadersAreOrdered(t *testing.T) {
	t.Parallel()
	b := valueOf(valueOf(New()).Bundle())
	first := valueOf(b.ReplaceGossipKey(time.Now(), "a", QuickStep))
	if second := valueOf(b.ReplaceGossipKey(time.Now().Add(time.Second), "b", QuickStep)); second.Revision <=
		first.Revision {
		t.Error("machines with the first change would not adopt the second")
	}
}

// A master that has not learned of a revocation yet may renew the certificate.
func TestRenewalDoesNotEndARevocation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := valueOf(New())
		master, worker := valueOf(a.Credentials(Master, "m1")), valueOf(a.Credentials(Worker, "w1"))
		master.Revoke(map[string]time.Time{"worker w1": time.Now()})
		time.Sleep(time.Minute) // virtual
		key, request, err := NewRequest()
		renewed := valueOf(a.Reissue(request, worker.Identity()))
		if err = errors.Join(err, worker.Renew(key, renewed, Bundle{})); err != nil {
			t.Fatal(err)
		}
		if master.Accepts(worker) == nil {
			t.Error("the renewed certificate is accepted")
		}
	})
}

// Connections end with the trust in their other end, also those that this machine has opened.
func TestConnectionsEndWithTrust(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(client, server *Credentials) error{
		"the master that was dialled is revoked": func(client, _ *Credentials) error {
			client.Revoke(map[string]time.Time{"master m2": time.Now()})
			return nil
		},
		"the authority is dropped": func(_, server *Credentials) error {
			return server.Adopt(replaced(server.Bundle()))
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := valueOf(New())
			client, server := valueOf(a.Credentials(Master, "m1")), valueOf(a.Credentials(Master, "m2"))
			near, far := net.Pipe()
			defer near.Close()
			accepted := server.server(far)
			accepted.accepted = true
			go func() { _, _ = io.Copy(io.Discard, accepted) }()
			conn := valueOf(client.Client(t.Context(), near))
			valueOf(conn.Write([]byte("x")))
			synctest.Wait()
			if err := end(client, server); err != nil {
				t.Fatal(err)
			}
			if _, err := conn.Write([]byte("x")); err == nil {
				t.Errorf("%s, and the connection stays open", name)
			}
		})
	}
}

// An emergency rotation ends the trust in every earlier key within two steps, and locks nobody out.
func TestEmergencyRotationSupersedesARoutineOne(t *testing.T) {
	t.Parallel()
	for name, elapsed := range map[string]time.Duration{"first day": time.Hour, "later": 48 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				first := valueOf(New())
				routine := valueOf(valueOf(first.Bundle()).ReplaceAuthority(time.Now(), 0))
				time.Sleep(elapsed) // virtual
				routine, _ = routine.Advance(time.Now())
				_, err := routine.ReplaceAuthority(time.Now(), 0)
				if !errors.Is(err, ErrReplacing) || !strings.Contains(err.Error(), "--quick") {
					t.Errorf("a second routine rotation: %v", err)
				}
				keyID, sealed, err := routine.Seal([]byte("secret"), nil, time.Now())
				if err != nil {
					t.Fatal(err)
				}
				issuer := valueOf(routine.Authority())
				b := valueOf(routine.SupersedeAuthority(time.Now(), QuickStep))
				for step := range 3 {
					master := valueOf(valueOf(b.Authority()).CredentialsWith(b, Master, "m1"))
					for _, a := range []*Authority{first, issuer} {
						worker := valueOf(a.CredentialsWith(b, Worker, "w1"))
						if err := master.Accepts(worker); (err == nil) != (step < 2) {
							t.Errorf("step %d: an earlier certificate gets %v", step, err)
						}
						if err := WithoutCertificate(a.Fingerprint()).Accepts(master); err != nil {
							t.Errorf("step %d: an earlier token gets %v", step, err)
						}
					}
					if old := valueOf(b.AuthorityForClients()).Fingerprint() == first.Fingerprint(); old != (step < 2) {
						t.Errorf("step %d: clients get the first authority: %t", step, old)
					}
					time.Sleep(QuickStep) // virtual
					b, _ = b.Advance(time.Now())
				}
				if len(b.Keys) != 1 || slices.Contains(routine.Keys, b.Keys[0]) {
					t.Errorf("%d keys remain, or an earlier one", len(b.Keys))
				}
				for _, later := range []time.Duration{0, 48 * time.Hour} {
					if _, known := routine.derivationKey(b.UserKeyID(time.Now().Add(later))); known {
						t.Errorf("after %s, secrets are derived from an earlier key", later)
					}
				}
				if _, err := b.Open(keyID, sealed, nil); err != nil {
					t.Errorf("a stored secret is lost: %v", err)
				}
			})
		})
	}
}

func TestGossipRotationSupersedesAnother(t *testing.T) {
	t.Parallel()
	now := time.Now()
	b := valueOf(Bundle{GossipKeys: []string{"a"}}.ReplaceGossipKey(now, "unused", time.Hour))
	for _, key := range []string{"b", "c", "d"} {
		b, _ = valueOf(b.ReplaceGossipKey(now, key, QuickStep)).Advance(now.Add(QuickStep))
	}
	if got := strings.Join(b.GossipKeys, " "); got != "d c b a" {
		t.Errorf("the keys are %s", got)
	}
	if _, err := b.ReplaceGossipKey(now, "e", QuickStep); !errors.Is(err, ErrReplacing) {
		t.Errorf("a fifth key: %v", err)
	}
	if b, _ = b.Advance(now.Add(2 * QuickStep)); !slices.Equal(b.GossipKeys, []string{"d"}) {
		t.Errorf("%v remain", b.GossipKeys)
	}
}
