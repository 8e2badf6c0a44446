package resolve

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

var (
	errServer   = &net.DNSError{IsTemporary: true}
	errNotFound = &net.DNSError{IsNotFound: true}
	noResponse  = record{after: 10 * time.Second, err: errServer}
)

// started returns the resolver of a new process whose cache is in dir.
func started(dir string, response record) *resolver {
	var dns atomic.Pointer[record]
	dns.Store(&response)
	r := serving(&dns)
	r.load(dir)
	r.storeIn(dir)
	return r
}

// settle waits for look-ups and writes.
func settle() {
	time.Sleep(time.Minute) // in virtual time
}

// resolveIn runs a process that resolves m1, and returns dir.
func resolveIn(dir string, ips ...string) string {
	started(dir, record{ips: ips}).begin("m1")
	settle()
	return dir
}

func TestNewProcessDialsStoredAddresses(t *testing.T) {
	for name, c := range map[string]struct {
		stored string
		dns    record
		took   time.Duration
		err    error
	}{
		"silent":         {stored: up, dns: noResponse, took: knownDelay + roundTrip},
		"failing":        {stored: up, dns: record{err: errServer}, took: roundTrip},
		"record deleted": {stored: up, dns: record{err: errNotFound}, err: errNotFound},
		"process exited": {stored: refusing, dns: noResponse, took: timely, err: syscall.ECONNREFUSED},
		"moved": {stored: refusing, dns: record{after: 2 * knownDelay, ips: []string{up}},
			took: 2*knownDelay + roundTrip},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				defer settle()
				r, began := started(resolveIn(t.TempDir(), c.stored), c.dns), time.Now()
				_, err := r.dial(t.Context(), "tcp", "m1:1", connect)
				if took := time.Since(began); !errors.Is(err, c.err) || took != c.took {
					t.Errorf("got %v after %s, want %v after %s", err, took, c.err, c.took)
				}
				if got := r.unconfirmed("m1:1"); got != (c.dns.after > c.took) {
					t.Errorf("unconfirmed: %t", got)
				}
			})
		})
	}
}

func TestNewProcessResolvesItsOwnName(t *testing.T) {
	const local, foreign = "127.0.0.1", "203.0.113.77"
	for name, c := range map[string]struct {
		stored, own, advertised string
		dns                     record
		took                    time.Duration
	}{
		"silent":         {stored: local, dns: noResponse, own: local, advertised: local, took: timely},
		"failing":        {stored: local, dns: record{err: errServer}, own: local, advertised: local},
		"record deleted": {stored: local, dns: record{err: errNotFound}},
		"behind NAT":     {stored: foreign, dns: noResponse, advertised: foreign, took: Patient},
		"other interface": {stored: local, dns: record{after: timely / 2, ips: []string{up}},
			own: up, advertised: up, took: timely / 2},
		"moved": {stored: foreign, dns: record{after: 5 * time.Second, ips: []string{up}},
			own: up, advertised: up, took: 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				defer settle()
				first := func(addrs []netip.Addr, err error) string {
					if err != nil {
						return ""
					}
					return addrs[0].String()
				}
				r, began := started(resolveIn(t.TempDir(), c.stored), c.dns), time.Now()
				if got := first(r.advertised(t.Context(), "m1")); got != c.advertised || time.Since(began) != c.took {
					t.Errorf("advertises %q after %s", got, time.Since(began))
				}
				if got := first(r.own(t.Context(), "m1", Patient)); got != c.own {
					t.Errorf("binds %q", got)
				}
				if r.isLoopback(t.Context(), "m1") {
					t.Error("a stored address counts as proof of loopback")
				}
			})
		})
	}
}

func TestCacheIsWrittenOnlyOnChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := resolveIn(t.TempDir(), up, silent)
		before, _ := os.Stat(filepath.Join(dir, File))
		if after, _ := os.Stat(filepath.Join(resolveIn(dir, silent, up), File)); !os.SameFile(before, after) {
			t.Error("round-robin DNS rewrote the file")
		}
		if got := started(resolveIn(dir, up), noResponse).lastKnown("m1").addrs; len(got) != 1 {
			t.Errorf("after a change: %v", got)
		}
		if got := started(resolveIn(dir), noResponse).lastKnown("m1").addrs; got != nil {
			t.Errorf("after the record was deleted: %v", got)
		}
	})
}

func TestUnusableCacheIsHarmless(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := filepath.Join(dir, File)
		for _, text := range []string{"", "null", "{\x00", `{"addresses":{"m1":[""]}}`, `{"addresses":{"m1":["x"]}}`} {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			if len(started(dir, noResponse).known) != 0 || len(started(resolveIn(dir, up), noResponse).known) != 1 {
				t.Errorf("%q was used, or not replaced", text)
			}
		}
		if err := errors.Join(os.Remove(path), os.Mkdir(path, 0o700)); err != nil {
			t.Fatal(err)
		}
		r := started(dir, record{ips: []string{up}})
		for stored := range 2 { // the first write fails
			_, err := r.dial(t.Context(), "tcp", "m1:1", connect)
			got := len(started(dir, noResponse).known)
			if err := errors.Join(err, os.Remove(path)); err != nil || got != stored {
				t.Errorf("%d names stored, want %d: %v", got, stored, err)
			}
		}
	})
}

func TestChildProcessInheritsAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer settle()
		parent, child := started(resolveIn(t.TempDir(), up), noResponse), started("", noResponse)
		child.inherit(parent.export([]string{"m1:1", "m2:1"}))
		if _, err := child.dial(t.Context(), "tcp", "m1:1", connect); err != nil {
			t.Error(err)
		}
	})
}

func TestFullNameOutlastsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer settle()
		dir := t.TempDir()
		started(dir, noResponse).fullName("m1", func(context.Context, string) (string, error) {
			return "m1.test.", nil
		})
		settle()
		began := time.Now()
		got := started(dir, noResponse).fullName("m1", func(ctx context.Context, _ string) (string, error) {
			<-ctx.Done()
			return "", errServer
		})
		if got != "m1.test" || time.Since(began) != timely {
			t.Errorf("got %q after %s", got, time.Since(began))
		}
	})
}
