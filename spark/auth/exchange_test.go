package auth

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/sha256"
	"testing"
)

func TestHKDFEqualsTheStandardLibrary(t *testing.T) {
	t.Parallel()
	sizes := []int{0, 1, 32, 63, 64, 65, 191, 192, 193, maxAsk}
	for _, i := range sizes {
		for _, j := range sizes {
			for _, n := range []int{16, 32} {
				secret, salt, info := random(i), random(j), random(i)
				want, err := hkdf.Key(sha256.New, secret, salt, string(info), n)
				if got := extract(secret, salt).expand(info, n); err != nil || !bytes.Equal(got, want) {
					t.Errorf("secret and info of %d bytes, salt of %d: %x, want %x, %v", i, j, got, want, err)
				}
			}
		}
	}
}

func TestPublicKeyEqualsTheStandardLibrary(t *testing.T) {
	t.Parallel()
	for range 100 {
		private := newKey()
		want, err := ecdh.X25519().NewPrivateKey(private[:])
		if got := publicKey(private); err != nil || !bytes.Equal(got[:], want.PublicKey().Bytes()) {
			t.Fatalf("private key %x: %x, %v", private[:], got, err)
		}
	}
}

// BenchmarkExchange measures what a master computes for one connection.
func BenchmarkExchange(b *testing.B) {
	a := New(Settings{Secrets: []string{"secret"}})
	request := sealKey("secret", []byte(user), newKey(), nil).encode()
	b.ReportAllocs()
	for b.Loop() {
		s, _, _, err := a.respond(request)
		if err != nil {
			b.Fatal(err)
		}
		s.ctr(1)
	}
}
