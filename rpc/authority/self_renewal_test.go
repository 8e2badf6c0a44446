package authority

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRenewLocally(t *testing.T) {
	const day = 24 * time.Hour
	// on runs f on a day of virtual time, which may be earlier than that of the last call.
	on := func(n time.Duration, f func(t *testing.T)) {
		synctest.Test(t, func(t *testing.T) { time.Sleep(n * day); f(t) })
	}
	renews := func(t *testing.T, c *Credentials, want bool) {
		t.Helper()
		if got, err := c.RenewLocally(); got != want || err != nil {
			t.Errorf("%s: renewed %t, %v", c.Identity(), got, err)
		}
	}
	var m1, m2, revoked, worker *Credentials
	on(10, func(t *testing.T) {
		a, err := New()
		if err != nil {
			t.Fatal(err)
		}
		issue := func(role Role, id string) *Credentials {
			c, err := a.Credentials(role, id)
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		m1, m2, revoked, worker = issue(Master, "m1"), issue(Master, "m2"), issue(Master, "m3"), issue(Worker, "w")
		m1.Revoke(map[string]time.Time{"master m3": time.Now()})
		renews(t, m1, false)
	})
	on(1, func(t *testing.T) { renews(t, m1, false) }) // before the CA existed
	for _, n := range []time.Duration{400, 379} {      // expired, then not valid yet
		on(n, func(t *testing.T) {
			if m1.Accepts(m2) == nil || !m2.Outdated() {
				t.Errorf("day %d: the old certificate is usable", n)
			}
			renews(t, m2, true)
			renews(t, revoked, true)
			renews(t, worker, false)
			if err := m1.Accepts(m2); err != nil {
				t.Errorf("day %d: %v", n, err)
			}
			if err := m1.Accepts(revoked); err == nil || !strings.Contains(err.Error(), "was revoked") {
				t.Errorf("day %d: a revoked master: %v", n, err)
			}
		})
	}
}
