package access

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
)

// cluster has a token for each role of people.
type cluster struct {
	*People
	m      *fsm.Machine
	tokens map[fsm.Role]string
	ids    map[fsm.Role]string
	key    string
	// refusals has the port of each request that masterGuard has refused.
	refusals []string
}

func newCluster(t *testing.T, acls ACLs) *cluster {
	t.Helper()
	c := &cluster{m: fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }}), key: "key",
		tokens: map[fsm.Role]string{}, ids: map[fsm.Role]string{}}
	c.apply(t, &fsm.RaiseFormat{To: fsm.NewestFormat()})
	for _, role := range people {
		text, record, err := token.New(token.Spec{Role: role, User: "a-" + role.String(), Groups: []string{"staff"},
			Fingerprint: strings.Repeat("ab", 32), At: time.Now()})
		if err != nil {
			t.Fatal(err)
		}
		c.apply(t, &fsm.CreateToken{Token: record})
		c.tokens[role], c.ids[role] = text, record.ID
	}
	c.People = NewPeople(People{State: c.m.State, Barrier: func(context.Context) error { return nil },
		SessionKey: func() []byte { return []byte(c.key) }, ACLs: acls})
	return c
}

func (c *cluster) apply(t *testing.T, cmd fsm.Command) {
	t.Helper()
	result := c.m.Apply(c.m.State().Index()+1, 1, [][]byte{fsm.Encode(cmd, "")})[0]
	if err := fsm.DecodeResult(result, nil); err != nil {
		t.Fatal(err)
	}
}

func (c *cluster) guard(refused func(string)) *Guard {
	return New(Deps{Identify: c.Identify, Log: slog.New(slog.DiscardHandler), Refused: refused})
}

var errNoLeader = errors.New("no leader")

// withoutLeader is the read barrier of a partitioned master.
func withoutLeader(context.Context) error { return errNoLeader }

// masterGuard returns a guard that has the cluster's present read barrier.
func (c *cluster) masterGuard() *Guard {
	return New(Deps{Identify: c.Identify, Barrier: c.Barrier, State: c.State, Log: slog.New(slog.DiscardHandler),
		Refused: func(port string) { c.refusals = append(c.refusals, port) }})
}

// lagBehind makes this master apply a command only at its next read barrier.
func (c *cluster) lagBehind(t *testing.T, cmd fsm.Command) {
	catchUp := sync.OnceFunc(func() { c.apply(t, cmd) })
	c.Barrier = func(context.Context) error {
		catchUp()
		return nil
	}
}

func (c *cluster) revocation(role fsm.Role) fsm.Command {
	return &fsm.RevokeToken{ID: c.ids[role], At: 1}
}

// newToken returns a token that no cluster knows yet. By default, it is for a submitter and was
// created now.
func newToken(t *testing.T, spec token.Spec) (string, fsm.Token) {
	t.Helper()
	spec.Role, spec.At = cmp.Or(spec.Role, fsm.RoleSubmitter), cmp.Or(spec.At, time.Now())
	spec.Fingerprint = strings.Repeat("ab", 32)
	text, record, err := token.New(spec)
	if err != nil {
		t.Fatal(err)
	}
	return text, record
}

// issue adds a new token to the state.
func (c *cluster) issue(t *testing.T, spec token.Spec) (text, id string) {
	t.Helper()
	text, record := newToken(t, spec)
	c.apply(t, &fsm.CreateToken{Token: record})
	return text, record.ID
}

var anySecret = fsm.UserSecret{Salt: make([]byte, 16), KeyID: "key"}

// addUser adds a managed submitter in the group "team" at a time in ms, and returns the user's
// token.
func (c *cluster) addUser(t *testing.T, name string, at int64) string {
	t.Helper()
	text, record := newToken(t, token.Spec{User: name})
	c.apply(t, &fsm.AddUser{Name: name, Role: fsm.RoleSubmitter, Groups: []string{"team"}, Secret: anySecret,
		Token: record, At: at})
	return text
}

// session signs a session, which by default lasts for an hour.
func (c *cluster) session(t *testing.T, s Session) string {
	t.Helper()
	s.ID = cmp.Or(s.ID, "id")
	s.Expires = cmp.Or(s.Expires, time.Now().Add(time.Hour).UnixMilli())
	text, err := c.Sign(s)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// caller returns the holder of a valid credential.
func (c *cluster) caller(t *testing.T, credential string) *Caller {
	t.Helper()
	caller, err := c.Identify(t.Context(), credential)
	if err != nil {
		t.Fatal(err)
	}
	return caller
}

func (c *cluster) checkIdentify(t *testing.T, what, credential string, want error) {
	t.Helper()
	caller, err := c.Identify(t.Context(), credential)
	if !errors.Is(err, want) || (caller == nil) != (want != nil) {
		t.Errorf("%s: Identify = %v, %v; want the error %v", what, caller, err, want)
	}
}

// checkCaller compares a caller's description, such as "ana (viewer)", and groups.
func checkCaller(t *testing.T, got *Caller, want string, groups ...string) {
	t.Helper()
	if got.String() != want || !slices.Equal(got.Groups, groups) {
		t.Errorf("the caller is %s in %v, want %s in %v", got, got.Groups, want, groups)
	}
}

// managed returns a managed user who has logged in.
func managed(name string, role fsm.Role, groups ...string) *Caller {
	return &Caller{User: name, Role: role, Groups: groups, Managed: true}
}

// newMachine returns a state machine in the newest format that has a ticket key and the workers w1
// and w2.
func newMachine(t *testing.T) *fsmtest.Machine {
	m := fsmtest.New(t)
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	m.Do(&fsm.SetTicketKey{Key: bytes.Repeat([]byte{7}, 32)}, nil)
	m.Worker("w1")
	m.Worker("w2")
	return m
}

// submissionTime is when submit submits drivers, in ms since the epoch.
const submissionTime = 100

// submit submits a supervised driver, and returns its record.
func submit(m *fsmtest.Machine, d fsm.Driver) *fsm.Driver {
	d.Cores, d.MemoryMB, d.Release, d.Submitted, d.Supervise = 1, 128, fsmtest.Release, submissionTime, true
	var done fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"}, Driver: d}, &done)
	submitted, _ := m.State().Driver(done.DriverID)
	return submitted
}

// launch starts the next run of a driver, and returns its new record.
func launch(m *fsmtest.Machine, d *fsm.Driver, worker string) *fsm.Driver {
	m.Do(&fsm.ApplyPlan{At: submissionTime, Drivers: []fsm.DriverPlacement{{DriverID: d.ID, WorkerID: worker}}}, nil)
	running, _ := m.State().Driver(d.ID)
	return running
}

func finish(m *fsmtest.Machine, d *fsm.Driver) {
	m.Do(&fsm.DriverStateChanged{ID: d.RunID, State: fsm.DriverFinished, At: submissionTime, Retained: 10}, nil)
}

// newIssuer returns a function that issues credentials from one new CA.
func newIssuer(t *testing.T) func(authority.Role, string) *authority.Credentials {
	issuer, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	return func(role authority.Role, id string) *authority.Credentials {
		credentials, err := issuer.Credentials(role, id)
		if err != nil {
			t.Fatal(err)
		}
		return credentials
	}
}

// inVirtualTime runs a test with the fake clock of package synctest.
func inVirtualTime(t *testing.T, test func(t *testing.T)) {
	t.Parallel()
	synctest.Test(t, test)
}
