package join

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// testCluster is a master whose time passes, and a worker that keeps its credentials.
type testCluster struct {
	t              *testing.T
	master, worker *authority.Credentials
	down           bool
}

func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	a, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	b, err := a.Bundle()
	if err != nil {
		t.Fatal(err)
	}
	b.GossipKeys = []string{membership.GenerateKey()}
	c := &testCluster{t: t}
	if c.master, err = a.CredentialsWith(b, authority.Master, "m1"); err != nil {
		t.Fatal(err)
	}
	if c.worker, err = a.CredentialsWith(b.ForWorker(), authority.Worker, "w1"); err != nil {
		t.Fatal(err)
	}
	return c
}

var errDown = errors.New("no master answers")

func (c *testCluster) renew(own *authority.Credentials) func(context.Context, *clusterpb.RenewRequest) (
	*clusterpb.CertificateReply, error) {
	s := &Server{Log: slog.New(slog.DiscardHandler), Credentials: c.master, Gossip: func() []string { return nil }}
	return func(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
		if c.down {
			return nil, errDown
		}
		s.awaitKeys(ctx, r.GetAfterRevision())
		return s.issue(r.GetCertificateRequest(), own.Identity())
	}
}

// run keeps both machines for a time, in which the leader advances replacements.
func (c *testCluster) run(d time.Duration) {
	ctx, cancel := context.WithTimeout(c.t.Context(), d)
	defer cancel()
	server := &Server{Credentials: c.master, Distribute: func(context.Context) error { return nil }}
	for _, own := range []*authority.Credentials{c.master, c.worker} {
		k := &Renewer{Log: slog.New(slog.DiscardHandler), Credentials: own, Renew: c.renew(own)}
		go k.Run(ctx)
	}
	for ctx.Err() == nil {
		time.Sleep(authority.PollInterval / 5) // virtual
		if err := server.Advance(ctx); err != nil {
			c.t.Error(err)
		}
	}
	synctest.Wait()
}

// valid reports whether both machines accept each other now.
func (c *testCluster) valid() {
	c.t.Helper()
	for _, pair := range [][2]*authority.Credentials{{c.master, c.worker}, {c.worker, c.master}} {
		if err := pair[0].Accepts(pair[1]); err != nil {
			c.t.Errorf("%s does not accept %s after %s: %v", pair[0].Identity(), pair[1].Identity(),
				time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)), err)
		}
	}
}

// Certificates are renewed long before they end, also if no master can be reached for a week.
func TestRenewal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		first := c.worker.Expires()
		for day := range 24 {
			c.down = day > 4 && day < 12
			c.run(24 * time.Hour)
			c.valid()
		}
		if !c.worker.Expires().After(first) {
			t.Error("it still has its first certificate")
		}
	})
}

// All keys can be replaced under running machines, which accept each other at every moment.
func TestReplacedKeys(t *testing.T) {
	t.Parallel()
	for _, between := range []time.Duration{authority.QuickStep, 0} {
		synctest.Test(t, func(t *testing.T) {
			c := newTestCluster(t)
			old, oldGossip := c.master.Authorities()[0].Fingerprint, c.master.Bundle().GossipKeys[0]
			err := c.master.Change(func(b authority.Bundle) (authority.Bundle, error) {
				b, err := b.ReplaceAuthority(time.Now(), between)
				if err != nil {
					return b, err
				}
				return b.ReplaceGossipKey(time.Now(), membership.GenerateKey(), authority.QuickStep)
			})
			if err != nil {
				t.Fatal(err)
			}
			step := 24 * time.Hour
			if between > 0 {
				step = time.Minute
			}
			for range 36 {
				c.run(step)
				c.valid()
				if err := authority.WithoutCertificate(old).Accepts(c.master); err != nil {
					t.Errorf("a token from before cannot be used: %v", err)
				}
				ours, theirs := c.master.Bundle().GossipKeys, c.worker.Bundle().GossipKeys
				if ours[0] != theirs[0] && (len(theirs) < 2 || len(ours) < 2) {
					t.Error("the worker cannot read the master's gossip")
				}
			}
			if now := c.worker.Authorities(); len(now) != 1 || now[0].Fingerprint == old {
				t.Errorf("authorities at the end: %+v", now)
			}
			if now := c.worker.Bundle(); len(now.GossipKeys) != 1 || now.GossipKeys[0] == oldGossip ||
				len(now.Keys) != 0 {
				t.Errorf("keys at the end: %d of gossip, %d of authorities", len(now.GossipKeys), len(now.Keys))
			}
		})
	}
}
