package access

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/token"
)

func clientOf(user string) fsm.Driver {
	return fsm.Driver{Client: &fsm.ConnectClient{User: user, Server: "default", Verified: true},
		Admission: fsm.Admission{Principal: user, Groups: []string{"team"}}}
}

func TestRunTokenIsValidOnlyDuringItsRun(t *testing.T) {
	t.Parallel()
	m, k := newMachine(t), Secrets{}
	accepted := func(d *fsm.Driver) string {
		t.Helper()
		text := k.OfConnectClient(m.State(), d)
		if got, err := k.ConnectClient(m.State(), text); got != d || err != nil {
			t.Fatalf("the token of the running driver %s is rejected: %v", d.RunID, err)
		}
		return text
	}
	rejected := func(what, text string) {
		t.Helper()
		if c, err := k.CallerOfConnectClient(m.State(), text); c != nil || !errors.Is(err, ErrRunEnded) {
			t.Errorf("%s: caller %v, error %v; want ErrRunEnded", what, c, err)
		}
	}
	d := submit(m, clientOf("ana"))
	rejected("before the launch", k.OfConnectClient(m.State(), d))
	d = launch(m, d, "w1")
	first, other := accepted(d), launch(m, submit(m, clientOf("ben")), "w2")
	rejected("wrong secret", token.RunPrefix+strings.Repeat("0", 64)+"-"+d.RunID)
	rejected("no secret", token.RunPrefix+"-"+d.RunID)
	rejected("no prefix", strings.TrimPrefix(first, token.RunPrefix))
	rejected("another driver's ID", strings.Replace(first, d.RunID, other.RunID, 1))
	rejected("empty", "")

	m.Do(&fsm.WorkerLost{ID: "w1", At: submissionTime, Retained: 10}, nil)
	rejected("between two runs", first)
	d = launch(m, d, "w2")
	second := accepted(d)
	rejected("in the next run", first)
	rejected("with the next run's ID", strings.Replace(first, d.ID, d.RunID, 1))
	finish(m, d)
	rejected("after the exit", second)
}

func TestRunTokenNeedsAClientAndAKey(t *testing.T) {
	t.Parallel()
	if got := (Secrets{}).OfConnectClient(newMachine(t).State(), &fsm.Driver{}); got != "" {
		t.Errorf("an ordinary driver has the token %q", got)
	}
	if got := (Secrets{}).OfConnectClient(fsmtest.New(t).State(), new(clientOf("ana"))); got != "" {
		t.Errorf("a state without a key yields the token %q", got)
	}
}

func TestRunActsAsASubmitter(t *testing.T) {
	t.Parallel()
	for name, x := range map[string]struct {
		added, unverified bool
		removed           int64
		wantError         string
	}{
		"user without a record":         {},
		"managed operator":              {added: true},
		"removed before the submission": {added: true, removed: submissionTime - 1},
		"removed at the submission":     {added: true, removed: submissionTime, wantError: "has been removed"},
		"removed later":                 {added: true, removed: submissionTime + 1, wantError: "has been removed"},
		"unverified name":               {unverified: true, wantError: "submitted without a token"},
	} {
		t.Run(name, func(t *testing.T) {
			m, k, client := newMachine(t), Secrets{}, clientOf("ana")
			if x.added {
				_, record := newToken(t, token.Spec{})
				m.Do(&fsm.AddUser{Name: "ana", Role: fsm.RoleOperator, Secret: anySecret, Token: record, At: 1}, nil)
			}
			if x.removed > 0 {
				m.Do(&fsm.RemoveUser{Name: "ana", At: x.removed}, nil)
			}
			client.Client.Verified = !x.unverified
			d := launch(m, submit(m, client), "w1")
			c, err := k.CallerOfConnectClient(m.State(), k.OfConnectClient(m.State(), d))
			if x.wantError != "" {
				if c != nil || !strings.Contains(fmt.Sprint(err), x.wantError) {
					t.Errorf("caller %v, error %v; want the error %q", c, err, x.wantError)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			checkCaller(t, c, "ana (submitter)", "team")
			earlier := ReadersOfDriver(&fsm.Driver{Owner: "ana", Submitted: 2})
			if err := CheckRead(WithCaller(t.Context(), c), earlier); (err != nil) != (x.removed > 0) {
				t.Errorf("reading earlier work under the name: %v; want an error only after a removal", err)
			}
		})
	}
}
