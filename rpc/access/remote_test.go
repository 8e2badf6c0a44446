package access

import (
	"context"
	"errors"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A worker that reaches no leader must not call a token wrong.
func TestWorkerCannotCheckAToken(t *testing.T) {
	t.Parallel()
	for code, unchecked := range map[codes.Code]bool{
		codes.Unavailable: true, codes.DeadlineExceeded: true, codes.Unauthenticated: false,
	} {
		r := Remote{Ask: func(context.Context, *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
			return nil, status.Error(code, "no")
		}}
		if _, err := r.Identify(t.Context(), "token"); err == nil || errors.Is(err, ErrUnchecked) != unchecked {
			t.Errorf("%s: %v", code, err)
		}
	}
}

func TestWorkerGrantsWhatTheMasterGrants(t *testing.T) {
	t.Parallel()
	for _, onMaster := range []*Caller{
		managed("ana", fsm.RoleSubmitter, "team"),
		managed("ana", fsm.RoleOperator),
		{Role: fsm.RoleViewer, User: "unmanaged"},
		{Role: fsm.RoleViewer, User: "excluded", hidden: true},
		{Role: fsm.RoleViewer, User: "in-admin-acls", Managed: true, readsAll: true},
	} {
		r := Remote{Ask: func(context.Context, *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
			return onMaster.Person("cluster"), nil
		}}
		onWorker, err := r.Identify(t.Context(), "token")
		if err != nil {
			t.Fatal(err)
		}
		checkCaller(t, onWorker, onMaster.String(), onMaster.Groups...)
		s := fsmtest.New(t).State()
		master, worker := WithCaller(t.Context(), onMaster), WithCaller(t.Context(), onWorker)
		if got, want := rightsOf(worker, s), rightsOf(master, s); got != want {
			t.Errorf("%s: rights on a worker = %q, want %q", onMaster, got, want)
		}
		if err := r.CheckRead(worker, "app-of-another-user", ""); (err == nil) != ReadsAll(master) {
			t.Errorf("%s: CheckRead = %v, although ReadsAll = %t", onMaster, err, ReadsAll(master))
		}
	}
}

func TestWorkerKnowsOfARevocationAtOnce(t *testing.T) {
	t.Parallel()
	type access struct{ user, app, run string }
	granted, failure := map[access]bool{}, error(nil)
	r := Remote{Ask: func(_ context.Context, q *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
		p := managed(q.GetCredential(), fsm.RoleSubmitter).Person("cluster")
		p.MayRead = granted[access{q.GetCredential(), q.GetAppId(), q.GetRunId()}]
		return p, failure
	}}
	check := func(a access, want error) {
		t.Helper()
		c, err := r.Identify(t.Context(), a.user)
		if err == nil {
			err = r.CheckRead(WithCaller(t.Context(), c), a.app, a.run)
		}
		if !errors.Is(err, want) {
			t.Errorf("%+v: %v, want %v", a, err, want)
		}
	}
	app, run := access{user: "ana", app: "1"}, access{user: "ana", run: "1"}
	for _, a := range []access{app, run} {
		check(a, ErrPrivate)
		granted[a] = true
		check(a, nil)
	}
	check(access{user: "ben", app: "1"}, ErrPrivate)
	failure = fsm.ErrTokenRevoked
	if err := r.CheckRead(WithCaller(t.Context(), unrestricted()), "1", ""); err != nil {
		t.Errorf("without authentication, the worker has asked a master: %v", err)
	}
	check(app, failure)
}

func TestOnlyTheLastViewerReadsMetricsWithoutAMaster(t *testing.T) {
	t.Parallel()
	var failure error
	r := Remote{Ask: func(_ context.Context, q *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
		return &clusterpb.Person{Role: q.GetCredential(), Restricted: true}, failure
	}}
	accepts := func(token string) bool {
		caller, err := r.Identify(t.Context(), token)
		return err == nil && caller.Role.String() == token
	}
	if !accepts("viewer") || !accepts("operator") {
		t.Fatal("a valid token was rejected")
	}
	failure = status.Error(codes.Unavailable, "no master")
	if !accepts("viewer") || accepts("operator") {
		t.Error("without a master, want only the viewer accepted")
	}
	for _, code := range []codes.Code{codes.Unauthenticated, codes.Unavailable} {
		failure = status.Error(code, "")
		if accepts("viewer") {
			t.Errorf("a revoked token was accepted with %s", code)
		}
	}
}
