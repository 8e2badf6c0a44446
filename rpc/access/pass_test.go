package access

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestPassReadsOneUIUntilTheLogout(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	session := c.session(t, Session{TokenID: c.ids[fsm.RoleAdministrator]})
	other := c.session(t, Session{ID: "other", TokenID: c.ids[fsm.RoleAdministrator]})
	ctx := WithCaller(t.Context(), c.caller(t, session))
	const scope = "/t/ticket/proxy/app-1/"
	pass, err := c.Pass(ctx, scope)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{scope + "jobs/": true, "/t/ticket/proxy/app-10/": false, "/log/": false} {
		if _, err := c.IdentifyPass(t.Context(), pass, path); (err == nil) != want {
			t.Errorf("%s: IdentifyPass = %v, want success: %t", path, err, want)
		}
	}
	c.checkIdentify(t, "a pass as a session", pass, ErrSession)
	c.checkIdentify(t, "a renamed pass", strings.Replace(pass, passPrefix, sessionPrefix, 1), ErrSession)
	header := func(r *http.Request) { r.Header.Set(SessionHeader, pass) }
	c.checkStatuses(t, MasterPages(), header, map[string]int{
		"GET /": 401, "POST /app/kill/": 401, "GET /t%2Fticket/proxy/app-1/": 401})
	c.checkStatuses(t, WorkerPages(), header, map[string]int{"GET /log/": 401})

	c.apply(t, LogoutOf(ctx, time.Now()))
	c.checkIdentify(t, "after the logout", session, ErrSession)
	c.checkIdentify(t, "another session", other, nil)
	if _, err := c.IdentifyPass(t.Context(), pass, scope); err == nil {
		t.Error("the pass outlives its session")
	}
}

func TestCookieOfThePreviousReleaseIsNoSession(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	text, err := c.Sign(Session{TokenID: c.ids[fsm.RoleViewer], Expires: time.Now().Add(time.Hour).UnixMilli()})
	if err != nil {
		t.Fatal(err)
	}
	c.checkIdentify(t, "a session without an ID", text, ErrSession)
}
