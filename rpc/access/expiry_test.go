package access

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/token"
)

func TestExpiringLogins(t *testing.T) {
	const day = 24 * time.Hour
	m, now := fsmtest.New(t), time.Now()
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	people := NewPeople(People{State: m.State})
	logIn := func(user string, left time.Duration) (*Caller, error) {
		text, record, err := token.New(token.Spec{Role: fsm.RoleSubmitter, User: user, At: now.Add(left - 90*day),
			TTL: 90 * day, Fingerprint: strings.Repeat("a", 64)})
		if err != nil {
			t.Fatal(err)
		}
		m.Do(&fsm.CreateToken{Token: record}, nil)
		return people.Identify(t.Context(), text)
	}
	for _, c := range []struct {
		user  string
		left  time.Duration
		warns bool
	}{
		{user: "expiring", left: 14 * day, warns: true},
		{user: "recent", left: 14*day + time.Minute},
		{user: "replaced", left: day, warns: true},
		{user: "replaced", left: 90 * day},
	} {
		caller, err := logIn(c.user, c.left)
		if err != nil {
			t.Fatal(err)
		}
		if warning := caller.ExpiryWarning(now); (warning != "") != c.warns {
			t.Errorf("with %v left, the warning is %q; want one: %t", c.left, warning, c.warns)
		}
	}
	const remedy = "clusterctl tokens create --role submitter --user late"
	if _, err := logIn("late", -day); !errors.Is(err, fsm.ErrTokenExpired) || !strings.Contains(err.Error(), remedy) {
		t.Errorf("an expired token fails with %v, want the remedy %q", err, remedy)
	}
	want := "logins expire soon: expiring (" + now.Add(14*day).UTC().Format("2006-01-02 15:04") + " UTC);"
	if got := ExpiringLogins(m.State(), now); !strings.HasPrefix(got, want) {
		t.Errorf("ExpiringLogins = %q, want the prefix %q", got, want)
	}
}

func TestExpiryWarningExplainsTheRenewal(t *testing.T) {
	t.Parallel()
	for want, k := range map[string]*fsm.Token{
		"/login/cli/":                   {Expires: 1, UserNumber: 1, CreatedBy: &history.Origin{Via: history.ViaWeb}},
		"clusterctl users rotate 'a b'": {Expires: 1, UserNumber: 1, User: "a b"},
		"--role viewer --user 'a b'":    {Expires: 1, Role: fsm.RoleViewer, User: "a b"},
	} {
		if got := (&Caller{token: k}).ExpiryWarning(time.UnixMilli(0)); !strings.Contains(got, want) {
			t.Errorf("warning = %q, want one with %q", got, want)
		}
	}
	for _, c := range []*Caller{{}, {token: &fsm.Token{}}} {
		if got := c.ExpiryWarning(time.Now()); got != "" {
			t.Errorf("warning = %q, although nothing expires", got)
		}
	}
}

func TestExpiringLoginsNamesTenUsers(t *testing.T) {
	t.Parallel()
	c, now := newCluster(t, ACLs{}), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	c.issue(t, token.Spec{Role: fsm.RoleWorker, At: now, TTL: time.Hour})
	if got := ExpiringLogins(c.State(), now); got != "" {
		t.Errorf("warning = %q, although only a join token expires", got)
	}
	var users []string
	for i := range 10 {
		name := fmt.Sprint("user", i)
		c.issue(t, token.Spec{User: name, At: now, TTL: time.Hour})
		c.issue(t, token.Spec{User: name, At: now, TTL: 14 * 24 * time.Hour})
		users = append(users, name+" (2030-01-15 00:00 UTC)")
	}
	check := func(end string) {
		t.Helper()
		want := "logins expire soon: " + strings.Join(users, ", ") + end
		if got := ExpiringLogins(c.State(), now); !strings.HasPrefix(got, want) {
			t.Errorf("warning = %q, want the prefix %q", got, want)
		}
	}
	check(";")
	c.issue(t, token.Spec{User: "zoe", At: now, TTL: time.Hour})
	check(", and 1 more in clusterctl tokens list;")
}
