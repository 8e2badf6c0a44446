package auth

import (
	"iter"
	"net"
	"slices"
)

// Spark's handshakes do not name the user, so a server tries one secret after the other. It begins with
// those that the peer's host has used last, which keeps the usual handshake cheap with many users.

const (
	// manySecrets is the number of secrets from which the order of trials matters.
	manySecrets = 8
	// maxHints is how many secrets are remembered for a host, such as a gateway that users share.
	maxHints = 64
)

func hostOf(peer net.Addr) string {
	if tcp, ok := peer.(*net.TCPAddr); ok {
		return string(tcp.IP)
	}
	return ""
}

// likeliest returns the secrets to try for a peer, in the order of trial. Some may occur twice.
func (a *Authenticator) likeliest(peer net.Addr) iter.Seq[Secret] {
	all := a.settings.secrets()
	var hints []Secret
	if len(all) >= manySecrets {
		a.mu.Lock()
		hints = a.hints[hostOf(peer)]
		a.mu.Unlock()
	}
	return func(yield func(Secret) bool) {
		for _, s := range hints {
			if slices.Contains(all, s) && !yield(s) { // it may have been revoked
				return
			}
		}
		slices.Values(all)(yield)
	}
}

// noteSecret records the secret with which a peer has authenticated.
func (a *Authenticator) noteSecret(peer net.Addr, used Secret) {
	host := hostOf(peer)
	a.mu.Lock()
	defer a.mu.Unlock()
	old := a.hints[host]
	if used.Value == "" || len(old) > 0 && old[0] == used {
		return
	}
	if a.hints == nil || len(a.hints) >= maxKnown {
		a.hints = map[string][]Secret{}
	}
	hints := []Secret{used} // a new slice, since likeliest reads the old one without the lock
	for _, s := range old {
		if s != used && len(hints) < maxHints {
			hints = append(hints, s)
		}
	}
	a.hints[host] = hints
}
