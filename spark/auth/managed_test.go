package auth

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
)

func manyUsers(n int) (secrets []Secret) {
	for i := range n {
		secrets = append(secrets, Secret{User: fmt.Sprint("u", i), Value: fmt.Sprintf("%048d", i), Generation: 1})
	}
	return secrets
}

// trials returns how many secrets a server tries for a peer until it finds one; 0 if it does not.
func trials(a *Authenticator, from net.Addr, want Secret) int {
	return slices.Index(slices.Collect(a.likeliest(from)), want) + 1
}

func TestManagedUserIsFoundAtOnceAfterFirstConnection(t *testing.T) {
	users := manyUsers(1000)
	last := users[len(users)-1]
	for _, m := range []Method{Digest, CTR1} {
		p := newPeer(t, Settings{Secrets: []string{secret}, Managed: func() []Secret { return users }})
		if n := trials(p.auth, p.Addr(), last); n != 1001 {
			t.Fatalf("%d trials for an unknown host, want 1001", n)
		}
		conn, _, err := New(Settings{Secrets: []string{last.Value}, Method: m}).Dial(t.Context(), "peer",
			func(context.Context) (net.Conn, error) { return net.Dial("tcp", p.Addr().String()) })
		if err != nil {
			t.Fatal(err)
		}
		if got := <-p.accepted; got.err != nil || got.by.Secret != last {
			t.Fatalf("%s: accepted as %q: %v", m, got.by.User, got.err)
		}
		conn.Close()
		if n := trials(p.auth, p.Addr(), last); n != 1 {
			t.Errorf("%s: %d trials for the same host, want 1", m, n)
		}
	}
}

func TestRevokedSecretIsNotTriedAgain(t *testing.T) {
	users := manyUsers(20)
	a, revoked := New(Settings{Secrets: []string{secret}, Managed: func() []Secret { return users }}), users[0]
	a.noteSecret(nil, revoked)
	users = users[1:]
	if n := trials(a, nil, revoked); n != 0 {
		t.Errorf("a revoked secret is tried in place %d", n)
	}
}

// A master that has just started learns its users from its log.
func TestUnknownSecretWaitsForTheManagedUsers(t *testing.T) {
	t.Parallel()
	for _, method := range []Method{GCM2, Digest} {
		var users atomic.Pointer[[]Secret]
		var hasLeader atomic.Bool
		var waits atomic.Int32
		ana := []Secret{{User: "ana", Value: "the-secret-of-ana"}}
		users.Store(new([]Secret))
		server := newPeer(t, Settings{Secrets: []string{secret}, Managed: func() []Secret { return *users.Load() },
			AwaitManaged: func(context.Context) error {
				if waits.Add(1); !hasLeader.Load() {
					return errors.New("no leader")
				}
				users.Store(&ana)
				return nil
			}})
		check := func(value string, want error, wantWaits int32) {
			t.Helper()
			conn, err := server.open(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			_, err = (&Authenticator{settings: Settings{SkipProbe: true}}).dial(t.Context(), conn,
				Credential{Method: method, Secret: Secret{Value: value}})
			if !errors.Is(err, want) || waits.Load() != wantWaits {
				t.Errorf("%v, %s: %v after %d waits, want %v after %d", method, value, err, waits.Load(), want,
					wantWaits)
			}
		}
		check(secret, nil, 0)
		check(ana[0].Value, errStarting, 1)
		hasLeader.Store(true)
		check(ana[0].Value, nil, 2)
		check("wrong", errSecret, 2)
	}
}

func TestDialWithoutSecret(t *testing.T) {
	p := newPeer(t, Settings{Secrets: []string{secret}})
	a, ctx := New(Settings{Secrets: []string{secret}}), ForUser(t.Context(), "ana")
	_, _, err := a.Dial(ctx, "driver:1", func(context.Context) (net.Conn, error) {
		return net.Dial("tcp", p.Addr().String())
	})
	if !errors.Is(err, ErrNoSecret) || !strings.Contains(err.Error(), `"ana"`) {
		t.Errorf("a driver that listens: %v, want ErrNoSecret for ana", err)
	}
	_, _, err = a.Dial(ctx, "driver:1", func(context.Context) (net.Conn, error) { return nil, syscall.ECONNREFUSED })
	if !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a driver that is gone: %v, want ECONNREFUSED", err)
	}
}

// BenchmarkThousandUsers measures the server's part of a key exchange for the last of 1,000 users.
func BenchmarkThousandUsers(b *testing.B) {
	users := manyUsers(1000)
	last := users[len(users)-1]
	request := sealKey(last.Value, []byte(user), newKey(), nil).encode()
	for _, host := range []string{"new host", "known host"} {
		a := New(Settings{Secrets: []string{secret}, Managed: func() []Secret { return users }})
		if host == "known host" {
			a.noteSecret(nil, last)
		}
		b.Run(host, func(b *testing.B) {
			for b.Loop() {
				if _, by, _, err := a.respond(nil, request); err != nil || by != last {
					b.Fatal(by.User, err)
				}
			}
		})
	}
}
