package proxy

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// ticketDay is how long a URL stays the same. A ticket is valid on the day it was made and on the
// next one.
const ticketDay = 24 * time.Hour

// ticket returns the ticket for the assets of an application or worker. It becomes invalid when the ID is reused.
func ticket(key []byte, s *fsm.State, id string, at time.Time) string {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "assets\n%d\n%q", at.Unix()/int64(ticketDay/time.Second), id)
	if a, ok := findApp(s, id); ok {
		fmt.Fprintf(mac, "\napplication %d", a.Seq)
	}
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}

// valid reports whether a ticket is for the assets of an application or worker.
func valid(key []byte, s *fsm.State, id, presented string, now time.Time) bool {
	if len(key) == 0 {
		return false
	}
	for _, at := range []time.Time{now, now.Add(-ticketDay)} {
		if hmac.Equal([]byte(presented), []byte(ticket(key, s, id, at))) {
			return true
		}
	}
	return false
}
