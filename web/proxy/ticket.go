package proxy

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/security/access"
)

// ticketDay is how long a URL stays the same. A ticket is valid on the day it was made and on the
// next one.
const ticketDay = 24 * time.Hour

// holderOf returns the managed user to whom a ticket is issued; "" for other callers.
func holderOf(ctx context.Context) string {
	if c := access.CallerOf(ctx); c != nil && c.Managed {
		return c.User
	}
	return ""
}

// ticket returns the ticket for the pages of an application or worker: MAC, or MAC.HOLDER. It becomes
// invalid when the ID is reused, and when its holder is removed, updated, rotated or unlinked.
func ticket(key []byte, s *fsm.State, id, holder string, at time.Time) string {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "proxy\n%d\n%q %q", at.Unix()/int64(ticketDay/time.Second), id, holder)
	if a, ok := findApp(s, id); ok {
		fmt.Fprintf(mac, "\napplication %d", a.Seq)
	}
	if u, ok := s.UserRecord(holder); ok {
		fmt.Fprintf(mac, "\nuser %d %d %d %q", u.Generation, u.Removed, u.Role, u.Groups())
		if u.Link != fsm.NotLinked {
			fmt.Fprintf(mac, "\nidentity %q", u.Identity)
		}
	}
	text := base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
	if holder != "" {
		text += "." + base64.RawURLEncoding.EncodeToString([]byte(holder))
	}
	return text
}

// valid reports whether a ticket is for the pages of an application or worker.
func valid(key []byte, s *fsm.State, id, presented string, now time.Time) bool {
	_, encoded, _ := strings.Cut(presented, ".")
	holder, err := base64.RawURLEncoding.DecodeString(encoded)
	if len(key) == 0 || err != nil {
		return false
	}
	for _, at := range []time.Time{now, now.Add(-ticketDay)} {
		if hmac.Equal([]byte(presented), []byte(ticket(key, s, id, string(holder), at))) {
			return true
		}
	}
	return false
}
