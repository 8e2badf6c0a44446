package auth

import "testing"

// BenchmarkExchange measures what a master computes for one connection.
func BenchmarkExchange(b *testing.B) {
	a := New(Settings{Secrets: []string{"secret"}})
	request := sealKey("secret", []byte(user), newKey(), nil).encode()
	b.ReportAllocs()
	for b.Loop() {
		s, _, _, err := a.respond(nil, request)
		if err != nil {
			b.Fatal(err)
		}
		s.ctr(1)
	}
}
