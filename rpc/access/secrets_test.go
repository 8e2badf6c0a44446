package access

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A snapshot is not enough to compute secrets, nor are the keys of a worker or of a former master.
func TestSecretsNeedThePresentKeysOfMasters(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	c.apply(t, &fsm.SetTicketKey{Key: bytes.Repeat([]byte{7}, 32)})
	issuer, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	former, err1 := issuer.Bundle()
	present, err2 := former.ReplaceAuthority(now, time.Minute)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	secrets := func(b authority.Bundle, at time.Time) [][]byte {
		credentials, err := issuer.CredentialsWith(b, authority.Master, "m1")
		if err != nil {
			t.Fatal(err)
		}
		k, s := Secrets{Credentials: credentials}, c.State()
		return [][]byte{k.ForTickets(s.TicketKey(), at), k.OfDriver(s, &fsm.Driver{Submitted: at.UnixMilli()}),
			k.OfExecutors(s, &fsm.App{Submitted: at.UnixMilli()})}
	}
	later := now.Add(time.Minute)
	for i, kind := range []string{"tickets", "a driver", "executors"} {
		if !bytes.Equal(secrets(former, now)[i], secrets(present, now)[i]) {
			t.Errorf("%s: a new authority changes a secret in use", kind)
		}
		if bytes.Equal(secrets(former, later)[i], secrets(present, later)[i]) {
			t.Errorf("%s: a former master computes a new secret", kind)
		}
		if bytes.Equal(secrets(present.ForWorker(), now)[i], secrets(present, now)[i]) {
			t.Errorf("%s: a worker with a snapshot computes a secret", kind)
		}
	}
}

func TestSecretsDifferByPurposeAndRun(t *testing.T) {
	t.Parallel()
	s, k := newMachine(t).State(), Secrets{Credentials: newIssuer(t)(authority.Master, "m1")}
	seen := map[string]string{}
	add := func(name string, secret []byte) {
		if other, taken := seen[string(secret)]; taken || len(secret) != 32 {
			t.Errorf("%s: the secret has %d bytes, want 32; it is shared with %q", name, len(secret), other)
		}
		seen[string(secret)] = name
	}
	add("tickets", k.ForTickets(s.TicketKey(), time.UnixMilli(0)))
	add("tickets of another state", k.ForTickets([]byte("another key"), time.UnixMilli(0)))
	for _, d := range []*fsm.Driver{{Seq: 1, RunID: "a"}, {Seq: 1, RunID: "b"}, {Seq: 2, RunID: "a"}} {
		d.Server, d.Client = &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer}}, &fsm.ConnectClient{}
		run := fmt.Sprint(d.Seq, d.RunID)
		add("driver "+run, k.OfDriver(s, d))
		add("web UI "+run, k.OfDriverUI(s, d))
		add("server "+run, k.OfServer(s, d))
		add("executors "+run, k.OfExecutors(s, &fsm.App{Seq: d.Seq, ID: d.RunID}))
		var ofClient []byte
		if _, err := fmt.Sscanf(k.OfConnectClient(s, d), token.RunPrefix+"%x", &ofClient); err != nil {
			t.Fatal(err)
		}
		add("client "+run, ofClient)
	}
	if got := k.ForTickets(nil, time.Now()); got != nil {
		t.Errorf("secret = %x without a ticket key, want nil", got)
	}
}

func TestSecretsOfServers(t *testing.T) {
	t.Parallel()
	s, open := newMachine(t).State(), Secrets{}
	k := Secrets{Credentials: newIssuer(t)(authority.Master, "m1")}
	server := &fsm.Driver{Server: &fsm.Server{Key: fsm.ServerKey{Kind: fsm.HistoryServer}}}
	if !bytes.Equal(k.OfServer(s, server), k.OfDriverUI(s, server)) {
		t.Error("a History Server does not have the secret of its web UI")
	}
	if own, ui := open.OfServer(s, server), open.OfDriverUI(s, server); own == nil || ui != nil {
		t.Errorf("without authentication, the server has %x and its web UI %x; want only the first", own, ui)
	}
	if got := k.OfServer(s, &fsm.Driver{}); got != nil {
		t.Errorf("an ordinary driver has the server secret %x", got)
	}
}

func TestSparkSecretOfAUser(t *testing.T) {
	t.Parallel()
	c, k := newCluster(t, ACLs{}), Secrets{Credentials: newIssuer(t)(authority.Master, "m1")}
	keys := k.Credentials.Bundle()
	input := fsm.UserSecret{KeyID: keys.UserKeyID(time.Now()), Salt: bytes.Repeat([]byte{1}, 16)}
	_, record := newToken(t, token.Spec{})
	c.apply(t, &fsm.AddUser{Name: "ana", Role: fsm.RoleSubmitter, Secret: input, Token: record, At: 1})
	want := keys.UserSecret(input.KeyID, "ana", input.Salt)
	if got := k.OfUser(c.State(), "ana", 1); got == "" || got != want {
		t.Errorf("secret = %q, want %q", got, want)
	}
	for name, got := range map[string]string{
		"unknown user":       k.OfUser(c.State(), "ben", 1),
		"unknown generation": k.OfUser(c.State(), "ana", 2),
		"no authentication":  Secrets{}.OfUser(c.State(), "ana", 1),
	} {
		if got != "" {
			t.Errorf("%s: secret = %q, want none", name, got)
		}
	}
}

// PermissionDenied makes a driver exit, so it is reserved for a secret that is certainly wrong.
func TestDriverOfRun(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	first := launch(m, submit(m, fsm.Driver{Job: &fsm.DetachedJob{Folder: "f"}}), "w1")
	m.Do(&fsm.WorkerLost{ID: "w1", At: submissionTime, Retained: 10}, nil)
	second, spark := launch(m, first, "w2"), launch(m, submit(m, fsm.Driver{}), "w2")
	of := func(d *fsm.Driver) []byte { return Secrets{}.OfDriver(m.State(), d) }
	for name, x := range map[string]struct {
		run      string
		secret   []byte
		follower bool
		want     codes.Code
	}{
		"present run":         {run: second.RunID, secret: of(second), follower: true},
		"wrong secret":        {run: second.RunID, secret: of(first), want: codes.PermissionDenied},
		"truncated secret":    {run: second.RunID, secret: of(second)[:16], want: codes.PermissionDenied},
		"wrong on a follower": {run: second.RunID, secret: of(first), follower: true, want: codes.Unauthenticated},
		"no secret":           {run: second.RunID, want: codes.Unauthenticated},
		"earlier run":         {run: first.RunID, secret: of(first), want: codes.Unauthenticated},
		"unknown run":         {run: "unknown", secret: of(second), want: codes.Unauthenticated},
		"Spark driver":        {run: spark.RunID, secret: of(spark), want: codes.Unauthenticated},
	} {
		d, err := Secrets{Leading: func() bool { return !x.follower }}.DriverOfRun(m.State(), x.run, x.secret)
		if status.Code(err) != x.want || (d == second) != (err == nil) {
			t.Errorf("%s: error %v, want %s; the driver is returned: %t", name, err, x.want, d == second)
		}
	}
}
