package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestConnectAdmitsSubmitters(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	valid := c.tokens[fsm.RoleSubmitter]
	unknown, _ := newToken(t, token.Spec{User: "ana"})
	for name, x := range map[string]struct {
		token     string
		plaintext bool
		identify  func() (*Caller, error)
		code      codes.Code
		want      string // in the description of the caller, or in the error
	}{
		"submitter": {token: valid, want: "a-submitter"},
		"viewer":    {token: c.tokens[fsm.RoleViewer], code: codes.PermissionDenied, want: "role submitter"},
		"no token":  {code: codes.Unauthenticated, want: "requires a token"},
		"no TLS":    {token: valid, plaintext: true, code: codes.Unauthenticated, want: "without TLS"},
		"unknown":   {token: unknown, code: codes.Unauthenticated, want: token.ErrUnknown.Error()},
		"session": {token: c.session(t, Session{TokenID: c.ids[fsm.RoleSubmitter]}),
			code: codes.Unauthenticated, want: "only for the web UI"},
		"running driver": {token: "run", want: "ana",
			identify: func() (*Caller, error) { return managed("ana", fsm.RoleSubmitter), nil }},
		"completed driver": {token: "run", code: codes.Unauthenticated, want: ErrRunEnded.Error(),
			identify: func() (*Caller, error) { return nil, ErrRunEnded }},
	} {
		t.Run(name, func(t *testing.T) {
			c.refusals = nil
			caller, err := c.masterGuard().Connect(t.Context(),
				ConnectCall{Token: x.token, Private: !x.plaintext, Identify: x.identify})
			if status.Code(err) != x.code || !strings.Contains(fmt.Sprint(caller, err), x.want) {
				t.Errorf("Connect = %v, %v; want %s and %q", caller, err, x.code, x.want)
			}
			if counted := slices.Equal(c.refusals, []string{"connect"}); counted != (err != nil) {
				t.Errorf("counted refusals: %v, after the error %v", c.refusals, err)
			}
		})
	}
	if caller, err := New(Deps{}).Connect(t.Context(), ConnectCall{}); err != nil || !caller.Unrestricted {
		t.Errorf("without authentication, Connect = %v, %v; want everybody", caller, err)
	}
}

func TestOnlyNewConnectWorkNeedsALeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newCluster(t, ACLs{})
		connect := func(text string, continues bool) error {
			call := ConnectCall{Token: text, Private: true, Continues: continues}
			_, err := c.masterGuard().Connect(t.Context(), call)
			return err
		}
		valid := c.tokens[fsm.RoleSubmitter]
		unknown, _ := newToken(t, token.Spec{User: "ana"})
		c.Barrier = withoutLeader
		if err := connect(valid, true); err != nil {
			t.Errorf("earlier work cannot continue: %v", err)
		}
		for _, text := range []string{valid, unknown} {
			if err := connect(text, false); !errors.Is(err, ErrUnchecked) || len(c.refusals) > 0 {
				t.Errorf("new work: %v, refusals %v; want ErrUnchecked and none", err, c.refusals)
			}
		}
		c.lagBehind(t, c.revocation(fsm.RoleSubmitter))
		if err := connect(valid, false); status.Code(err) != codes.Unauthenticated {
			t.Errorf("after a revocation that this master had missed: %v, want Unauthenticated", err)
		}
	})
}

func TestConnectCallEndsWithItsAccess(t *testing.T) {
	for want, change := range map[codes.Code]fsm.Command{
		codes.Unauthenticated:  &fsm.RemoveUser{Name: "ana", At: 2},
		codes.PermissionDenied: &fsm.UpdateUser{Name: "ana", Role: fsm.RoleViewer, At: 2},
	} {
		t.Run(want.String(), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c, ended := newCluster(t, ACLs{}), make(chan error, 100)
				text := c.addUser(t, "ana", 1)
				var unchecked atomic.Bool
				identify := func() (*Caller, error) {
					if unchecked.Load() {
						return nil, ErrUnchecked
					}
					return c.Identify(t.Context(), text)
				}
				call := ConnectCall{Token: text, Private: true, Identify: identify,
					End: func(err error) { ended <- err }}
				if _, err := c.guard(nil).Connect(t.Context(), call); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Second)
				unchecked.Store(true)
				time.Sleep(5 * time.Second)
				unchecked.Store(false)
				if len(ended) > 0 {
					t.Fatalf("a call with a valid token has ended: %v", <-ended)
				}
				c.apply(t, change)
				time.Sleep(2500 * time.Millisecond)
				if len(ended) != 1 {
					t.Fatalf("the call was ended %d times, want once", len(ended))
				}
				if err := <-ended; status.Code(err) != want {
					t.Errorf("the call has ended with %v, want %s", err, want)
				}
			})
		})
	}
}
