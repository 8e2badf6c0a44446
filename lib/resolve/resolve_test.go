package resolve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// delayed returns a resolver that responds to the name "fast" at once, and to others after a delay.
func delayed(d time.Duration, lookups *atomic.Int32) *resolver {
	return &resolver{lookups: map[string]*lookup{},
		lookUp: func(_ context.Context, _, host string) ([]netip.Addr, error) {
			if lookups.Add(1); host != "fast" {
				time.Sleep(d) // in virtual time
			}
			return []netip.Addr{netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("::ffff:192.0.2.1")}, nil
		}}
}

func TestSlowLookupDelaysCallersOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lookups atomic.Int32
		r, began := delayed(5*time.Second, &lookups), time.Now()
		for range 3 {
			_, err := r.host(t.Context(), "m1", Brief)
			if dns, ok := errors.AsType[*net.DNSError](err); !ok || !dns.IsTimeout || time.Since(began) != Brief {
				t.Fatalf("got %v after %s, want a timeout after %s", err, time.Since(began), Brief)
			}
		}
		for _, limit := range []time.Duration{Patient, Patient, Brief} {
			if addrs, err := r.host(t.Context(), "m1", limit); fmt.Sprint(addrs) != "[192.0.2.1 2001:db8::1]" {
				t.Errorf("got %v, %v", addrs, err)
			}
		}
		if took := time.Since(began); took != 5*time.Second || lookups.Load() != 1 {
			t.Errorf("%d look-ups took %s", lookups.Load(), took)
		}
		time.Sleep(slowResultTTL + time.Second) // in virtual time
		if _, err := r.host(t.Context(), "m1", Patient); err != nil || lookups.Load() != 2 {
			t.Errorf("an expired result was reused: %v", err)
		}
	})
}

func TestAllLooksUpInParallel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lookups atomic.Int32
		r, began := delayed(Patient, &lookups), time.Now()
		found := r.all(t.Context(), []string{"m1", "m2", "fast", "127.0.1.1"})
		got := fmt.Sprint(found)
		if got != "[[] [] [192.0.2.1 2001:db8::1] [127.0.1.1]]" || time.Since(began) != Brief {
			t.Errorf("got %s after %s", got, time.Since(began))
		}
		if OnlyLoopback(found[0]) || OnlyLoopback(found[2]) || !OnlyLoopback(found[3]) {
			t.Error("only the last host is on loopback")
		}
		if _, err := r.host(t.Context(), "fast", Brief); err != nil || lookups.Load() != 4 {
			t.Errorf("a fast result was reused: %d look-ups, %v", lookups.Load(), err)
		}
		time.Sleep(Patient) // in virtual time, until the look-ups have ended
	})
}
