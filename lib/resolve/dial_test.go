package resolve

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// record is how a simulated DNS server responds.
type record struct {
	after time.Duration
	ips   []string
	err   error
}

// Of the simulated hosts, one accepts after a round trip, one refuses, and one is silent.
const (
	up, refusing, silent = "192.0.2.1", "192.0.2.2", "192.0.2.3"
	roundTrip            = 600 * time.Millisecond
)

func connect(ctx context.Context, address string) (net.Conn, error) {
	switch {
	case address == refusing+":1":
		return nil, syscall.ECONNREFUSED
	case address == up+":1" && delay.For(ctx, roundTrip):
		conn, _ := net.Pipe()
		return conn, nil
	}
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

func serving(current *atomic.Pointer[record]) *resolver {
	return &resolver{lookups: map[string]*lookup{},
		lookUp: func(context.Context, string, string) (addrs []netip.Addr, _ error) {
			r := current.Load()
			time.Sleep(r.after) // in virtual time
			for _, ip := range r.ips {
				addrs = append(addrs, netip.MustParseAddr(ip))
			}
			return addrs, r.err
		}}
}

func TestDialUnderDNSFaults(t *testing.T) {
	failure, unknown := &net.DNSError{IsTemporary: true}, &net.DNSError{IsNotFound: true}
	const late = 5 * time.Second
	for name, c := range map[string]struct {
		resolved, suggested string // before the fault
		dns                 record
		took                time.Duration
		err                 error
	}{
		"slow, first dial": {dns: record{after: late, ips: []string{up}}, took: late + roundTrip},
		"slow, dead host": {dns: record{after: late, ips: []string{silent}}, took: late + time.Second,
			err: os.ErrDeadlineExceeded},
		"silent":              {resolved: up, dns: record{after: late, err: failure}, took: knownDelay + roundTrip},
		"failing":             {resolved: up, dns: record{err: failure}, took: roundTrip},
		"failing, first dial": {dns: record{err: failure}, err: failure},
		"record deleted":      {resolved: up, dns: record{err: unknown}, took: roundTrip},
		"process exited":      {resolved: refusing, dns: record{err: failure}, err: syscall.ECONNREFUSED},
		"moved":               {resolved: refusing, dns: record{ips: []string{up}}, took: roundTrip},
		"moved, slow": {resolved: silent, dns: record{after: 2 * knownDelay, ips: []string{up}},
			took: 2*knownDelay + roundTrip},
		"suggested":           {suggested: up, dns: record{err: failure}, took: roundTrip},
		"suggested, unknown":  {suggested: up, dns: record{err: unknown}, err: unknown},
		"suggested, resolved": {resolved: up, suggested: refusing, dns: record{err: failure}, took: roundTrip},
		"second address":      {dns: record{ips: []string{silent, up}}, took: fallbackDelay + roundTrip},
		"second refuses": {dns: record{ips: []string{silent, refusing}}, took: time.Second,
			err: os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				defer time.Sleep(late) // in virtual time, until the look-up has ended
				var dns atomic.Pointer[record]
				r := serving(&dns)
				if c.resolved != "" {
					dns.Store(&record{ips: []string{c.resolved}})
					<-r.begin("m1").done
				}
				if c.suggested != "" {
					r.remember("m1", knownHost{addrs: []netip.Addr{netip.MustParseAddr(c.suggested)}, suggested: true})
				}
				dns.Store(&c.dns)
				began := time.Now()
				ctx, cancel := WithStepTimeout(t.Context(), time.Second)
				defer cancel()
				_, err := r.dial(ctx, "tcp", "m1:1", connect)
				if took := time.Since(began); !errors.Is(err, c.err) || took != c.took {
					t.Errorf("got %v after %s, want %v after %s", err, took, c.err, c.took)
				}
				if err == nil && !delay.For(ctx, roundTrip) {
					t.Error("no time is left for a handshake")
				}
			})
		})
	}
}

func TestDeadlineDuringALookupIsNotThePeersFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dns atomic.Pointer[record]
		dns.Store(&record{after: 5 * time.Second, ips: []string{up}})
		r := serving(&dns)
		for _, resolved := range []bool{false, true} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := r.dial(ctx, "tcp", "m1:1", connect)
			if (err == nil) != resolved || NotAttempted(err) == resolved {
				t.Errorf("resolved %t: %v", resolved, err)
			}
			cancel()
			time.Sleep(time.Minute) // in virtual time
		}
	})
}
