package access

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var (
	master1 = authority.Identity{Role: authority.Master, ID: "m1"}
	worker1 = authority.Identity{Role: authority.Worker, ID: "w1"}
)

func fullName(method string) string { return "/" + packageName + method }

func TestCall(t *testing.T) {
	t.Parallel()
	const denied, unauthenticated = codes.PermissionDenied, codes.Unauthenticated
	c := newCluster(t, ACLs{Enabled: true})
	c.Barrier = withoutLeader
	c.apply(t, c.revocation(fsm.RoleOperator))
	admin, viewer := c.tokens[fsm.RoleAdministrator], c.tokens[fsm.RoleViewer]
	unknown, _ := newToken(t, token.Spec{User: "ana"})
	for _, x := range []struct {
		method, token string
		machine       authority.Identity
		peerError     error // by default, ErrNoCertificate unless machine is set
		code          codes.Code
		want          string // the caller, or part of the error
	}{
		{method: "Quorum/Propose", machine: master1, want: "master m1"},
		{method: "Workers/Session", machine: worker1, want: "worker w1"},
		{method: "Access/CreateToken", token: admin, want: "a-administrator (administrator)"},
		{method: "Admin/ListApps", token: viewer, want: "a-viewer (viewer)"},
		{method: "Certificates/Join", want: "not authenticated"},
		{method: "Quorum/Propose", peerError: authority.ErrPlain, want: "everybody"},
		{method: "Quorum/Propose", machine: worker1, code: denied, want: "only masters may"},
		{method: "Quorum/Propose", token: admin, code: denied, want: "only masters may"},
		{method: "Workers/Session", token: admin, code: denied, want: "only masters and workers may"},
		{method: "Admin/Status", machine: worker1, token: admin, code: denied, want: "role viewer; you are worker w1"},
		{method: "Admin/KillApp", token: viewer, code: denied, want: "needs the role submitter"},
		{method: "Quorum/ListMasters", token: viewer, code: denied, want: "spark.ui.view.acls does not include you"},
		{method: "Admin/Status", code: unauthenticated, want: "not logged in"},
		{method: "Admin/Status", machine: authority.Identity{Role: "other", ID: "x"}, code: unauthenticated},
		{method: "Admin/Status", token: c.tokens[fsm.RoleOperator], code: unauthenticated, want: "revoked"},
		{method: "Admin/Status", token: c.session(t, Session{TokenID: c.ids[fsm.RoleAdministrator]}),
			code: unauthenticated, want: "only for the web UI"},
		{method: "Admin/Status", token: admin, peerError: authority.ErrUntrusted, code: unauthenticated},
		{method: "Certificates/Renew", machine: worker1, peerError: authority.ErrUntrusted, code: unauthenticated},
		{method: "Admin/Status", token: unknown, code: codes.Unavailable, want: "without a leader"},
	} {
		if x.machine.ID == "" {
			x.peerError = cmp.Or(x.peerError, authority.ErrNoCertificate)
		}
		c.refusals = nil
		ctx, err := c.masterGuard().Call(t.Context(), fullName(x.method), "client", x.token, x.machine, x.peerError)
		switch {
		case status.Code(err) != x.code, err != nil && !strings.Contains(err.Error(), x.want):
			t.Errorf("%s: error %v, want %s and %q", x.method, err, x.code, x.want)
		case err == nil && CallerOf(ctx).String() != x.want:
			t.Errorf("%s: caller %s, want %s", x.method, CallerOf(ctx), x.want)
		}
		refused := x.code == denied || x.code == unauthenticated
		if slices.Equal(c.refusals, []string{"grpc"}) != refused {
			t.Errorf("%s: counted refusals: %v, after the error %v", x.method, c.refusals, err)
		}
	}
}

func TestGuardWithoutIdentifyAcceptsNoToken(t *testing.T) {
	t.Parallel()
	for _, g := range []*Guard{nil, New(Deps{Barrier: withoutLeader})} {
		_, err := g.Call(t.Context(), fullName("Admin/Status"), "", "token", authority.Identity{},
			authority.ErrNoCertificate)
		if status.Code(err) != codes.Unauthenticated {
			t.Errorf("a token over TLS: %v, want Unauthenticated", err)
		}
		if _, err := g.Call(t.Context(), fullName("Workers/Session"), "", "", worker1, nil); err != nil {
			t.Errorf("a worker is rejected: %v", err)
		}
		if err := g.CatchUp(t.Context()); err != nil {
			t.Errorf("CatchUp = %v, although there is nothing to revoke", err)
		}
	}
}

// A rejected worker exits, so only a master that is up to date may reject it.
func TestWorkerIsRejectedOnlyAfterAReadBarrier(t *testing.T) {
	t.Parallel()
	ended := errors.New("its instance was stopped")
	for name, x := range map[string]struct {
		machine                authority.Identity
		before, barrier, after error
		want                   codes.Code
	}{
		"valid, without a leader": {machine: worker1, barrier: errNoLeader},
		"this master was behind":  {machine: worker1, before: ended},
		"ended":                   {machine: worker1, before: ended, after: ended, want: codes.Unauthenticated},
		"ended, without a leader": {machine: worker1, before: ended, barrier: errNoLeader, want: codes.Unavailable},
		"master":                  {machine: master1, before: ended, after: ended},
	} {
		g, verdicts := newCluster(t, ACLs{}).guard(nil), map[string]error{x.machine.ID: x.before}
		g.deps.CheckWorker = func(id string) error { return verdicts[id] }
		g.deps.Barrier = func(context.Context) error {
			verdicts[x.machine.ID] = x.after
			return x.barrier
		}
		_, err := g.Call(t.Context(), fullName("Workers/Session"), "", "", x.machine, nil)
		if status.Code(err) != x.want {
			t.Errorf("%s: %v, want %s", name, err, x.want)
		}
	}
}

func TestExpiredWorkerMayOnlyRenew(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		issue, g := newIssuer(t), newCluster(t, ACLs{}).guard(nil)
		worker := issue(authority.Worker, "w1")
		time.Sleep(time.Until(worker.Expires()) + time.Hour)
		expired := issue(authority.Master, "m1").Accepts(worker)
		call := func(method string) (context.Context, error) {
			return g.Call(t.Context(), fullName(method), "", "", authority.Identity{}, expired)
		}
		for method := range methods {
			ctx, err := call(method)
			if (err == nil) != (method == "Certificates/Renew") {
				t.Errorf("%s: error %v; want only Renew to be admitted", method, err)
			}
			if err == nil {
				checkCaller(t, CallerOf(ctx), "not authenticated")
			}
		}
		g.deps.CheckWorker = func(string) error { return errors.New("its instance was stopped") }
		if _, err := call("Certificates/Renew"); status.Code(err) != codes.Unauthenticated {
			t.Errorf("renewal by a stopped instance: %v, want Unauthenticated", err)
		}
	})
}

func TestRefusalsOfSecretsAreCounted(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	for _, x := range []struct {
		method string
		code   codes.Code
		want   int
	}{
		{method: "Jobs/WriteChunk", code: codes.Unauthenticated, want: 1},
		{method: "Jobs/WriteChunk", code: codes.PermissionDenied, want: 1},
		{method: "Jobs/WriteChunk", code: codes.NotFound},
		{method: "Jobs/WriteChunk", code: codes.OK},
		{method: "Admin/KillApp", code: codes.PermissionDenied},
	} {
		c.refusals = nil
		c.masterGuard().Returned(WithCaller(t.Context(), &Caller{}), fullName(x.method), "", status.Error(x.code, "no"))
		if len(c.refusals) != x.want {
			t.Errorf("%s with %s: %d refusals, want %d", x.method, x.code, len(c.refusals), x.want)
		}
	}
}

func TestCatchUpFailsBeforeSparkSubmitGivesUp(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c, began := newCluster(t, ACLs{}), time.Now()
		c.Barrier = func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}
		err := c.masterGuard().CatchUp(t.Context())
		if took := time.Since(began); !errors.Is(err, ErrUnchecked) || took < 5*time.Second || took >= 10*time.Second {
			t.Errorf("CatchUp = %v after %s, want ErrUnchecked after 5 to 10 s", err, took)
		}
	})
}

func TestUnknownTokenIsCheckedAfterAReadBarrier(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newCluster(t, ACLs{})
		text, record := newToken(t, token.Spec{User: "ana"})
		session := c.session(t, Session{TokenID: record.ID})
		for range 2 * maxBarriers {
			c.checkIdentify(t, "unknown token", text, token.ErrUnknown)
		}
		c.Barrier = withoutLeader
		c.checkIdentify(t, "token without a leader", text, ErrUnchecked)
		c.checkIdentify(t, "session without a leader", session, ErrUnchecked)
		c.lagBehind(t, &fsm.CreateToken{Token: record})
		checkCaller(t, c.caller(t, text), "ana (submitter)")
		checkCaller(t, c.caller(t, session), "ana (submitter)")
	})
}

func TestFewUnknownTokensWaitForTheLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newCluster(t, ACLs{})
		c.Barrier = func(context.Context) error {
			time.Sleep(time.Minute)
			return nil
		}
		text, _ := newToken(t, token.Spec{User: "ana"})
		var clients sync.WaitGroup
		for range maxBarriers {
			clients.Go(func() { c.checkIdentify(t, "within the limit", text, token.ErrUnknown) })
		}
		synctest.Wait()
		c.checkIdentify(t, "above the limit", text, ErrUnchecked)
		clients.Wait()
	})
}

func TestWrongClockAcceptsNothingThatCanExpire(t *testing.T) {
	t.Parallel()
	c, skew := newCluster(t, ACLs{}), errors.New("the clock is wrong")
	expiring, _ := c.issue(t, token.Spec{User: "ana", TTL: time.Hour})
	expired, _ := c.issue(t, token.Spec{User: "ana", At: time.Now().Add(-time.Hour), TTL: time.Minute})
	session := c.session(t, Session{TokenID: c.ids[fsm.RoleViewer]})
	c.apply(t, c.revocation(fsm.RoleOperator))
	c.CheckClock = func() error { return skew }
	c.checkIdentify(t, "permanent token", c.tokens[fsm.RoleViewer], nil)
	c.checkIdentify(t, "revoked token", c.tokens[fsm.RoleOperator], fsm.ErrTokenRevoked)
	c.checkIdentify(t, "expiring token", expiring, ErrUnchecked)
	c.checkIdentify(t, "token that seems expired", expired, ErrUnchecked)
	c.checkIdentify(t, "session", session, ErrUnchecked)
	if _, err := c.Sign(Session{}); !errors.Is(err, skew) {
		t.Errorf("Sign: %v, want %v", err, skew)
	}
}

func TestTokenFollowsItsUser(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	text := c.addUser(t, "ana", 1)
	checkCaller(t, c.caller(t, text), "ana (submitter)", "team")
	c.apply(t, &fsm.UpdateUser{Name: "ana", Role: fsm.RoleViewer, ClearGroups: true, At: 2})
	checkCaller(t, c.caller(t, text), "ana (viewer)")
	unrevoked := c.caller(t, text).token
	c.apply(t, &fsm.RemoveUser{Name: "ana", At: 3})
	c.addUser(t, "ana", 4)
	c.checkIdentify(t, "after the removal", text, fsm.ErrTokenRevoked)
	if _, err := callerOfToken(c.State(), unrevoked); !errors.Is(err, fsm.ErrTokenRevoked) {
		t.Errorf("a token of the name's previous holder: %v, want ErrTokenRevoked", err)
	}
}
