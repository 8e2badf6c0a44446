package master

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

func newAuthority(t *testing.T) *authority.Authority {
	t.Helper()
	a, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func credentialsOf(t *testing.T, a *authority.Authority, role authority.Role, id string) *authority.Credentials {
	t.Helper()
	c, err := a.Credentials(role, id)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Three masters with certificates form a cluster, survive the loss of their leader, and talk to no
// one else.
func TestMastersWithCredentials(t *testing.T) {
	t.Parallel()
	own, other := newAuthority(t), newAuthority(t)
	masters := openThree(t, func(cfg *Config) { cfg.Credentials = credentialsOf(t, own, authority.Master, cfg.ID) })
	first := leaderOf(t, masters)
	for _, c := range []struct {
		who  string
		dial rpc.Dial
		code codes.Code
		text string
	}{
		{"a worker", credentialsOf(t, own, authority.Worker, "w1").Dial, codes.OK, ""},
		{"a program without encryption", nil, codes.Unavailable, "not logged in"},
		{"a machine of another cluster", credentialsOf(t, other, authority.Master, "m2").Dial, codes.Unavailable,
			"it belongs to master m"},
		{"a program without a certificate", authority.WithoutCertificate(own.Fingerprint()).Dial, codes.Unauthenticated,
			"no certificate and no token"},
		{"one that expects another cluster", authority.WithoutCertificate(other.Fingerprint()).Dial, codes.Unavailable,
			"does not match the fingerprint"},
	} {
		conn, err := patientConn(c.dial, first.RPCAddr())
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, first, "the leader has checked the masters", func(*fsm.State) bool {
			_, err = clusterpb.NewQuorumClient(conn).ListMasters(t.Context(), &clusterpb.ListMastersRequest{})
			return err == nil || !strings.Contains(err.Error(), "was just elected")
		})
		if status.Code(err) != c.code || err != nil && !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: %v (%s)", c.who, err, status.Code(err))
		}
		conn.Close()
	}
	for _, c := range []struct {
		who  string
		dial rpc.Dial
		want string
	}{
		{"a worker", credentialsOf(t, own, authority.Worker, "w1").Dial, "it belongs to worker w1"},
		{"no credential", authority.WithoutCertificate(own.Fingerprint()).Dial, "no certificate was presented"},
	} {
		for _, kind := range "RWM" {
			got := raftStream(t, c.dial, first, byte(kind))
			if !strings.HasPrefix(got, "N") || !strings.Contains(got, c.want) {
				t.Errorf("%s on a stream %c: %q", c.who, kind, got)
			}
		}
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	var rest []*Master
	for _, m := range masters {
		if m != first {
			rest = append(rest, m)
		}
	}
	leaderOf(t, rest)
}

// raftStream returns the answer of a master to the handshake of a Raft stream.
func raftStream(t *testing.T, dial rpc.Dial, m *Master, kind byte) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	conn, err := dial(ctx, m.RPCAddr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	id := m.cfg.ID
	if _, err := conn.Write(append([]byte{kind, 0, byte(len(id))}, id+"\x00"...)); err != nil {
		t.Fatal(err)
	}
	answer, _ := io.ReadAll(io.LimitReader(conn, 300))
	return string(answer)
}

// A token for one machine admits one, whatever is repeated, and false tokens leave nothing in the log.
func TestJoinTokenAdmitsOneMachine(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	admin := clusterpb.NewAccessClient(g.conn(g.token("root", fsm.RoleAdministrator)))
	made, err := admin.CreateToken(t.Context(), &clusterpb.CreateTokenRequest{Role: "worker", Uses: 1})
	if err != nil {
		t.Fatal(err)
	}
	_, request, err := authority.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	joiner := clusterpb.NewCertificatesClient(g.conn(""))
	join := func(token, id string) error {
		_, err := joiner.Join(t.Context(), &clusterpb.JoinRequest{Token: token, Id: id, CertificateRequest: request})
		return err
	}
	if err := errors.Join(join(made.GetText(), "w1"), join(made.GetText(), "w1")); err != nil {
		t.Errorf("a machine joins, and repeats its request: %v", err)
	}
	if err := join(made.GetText(), "w2"); status.Code(err) != codes.PermissionDenied {
		t.Errorf("a second machine with the same token: %v", err)
	}
	written := g.fsm.State().RequestCount()
	if err := join(made.GetText(), "w4"); err == nil || g.fsm.State().RequestCount() != written {
		t.Errorf("a token that is used up fills the log: %v", err)
	}
	_, err = joiner.Join(t.Context(), &clusterpb.JoinRequest{Token: made.GetText(), Id: strings.Repeat("x", 1<<20)})
	if status.Code(err) != codes.InvalidArgument {
		t.Errorf("a name that is not checked, and would be logged: %v", err)
	}
	revoke := &clusterpb.RevokeTokenRequest{Id: made.GetToken().GetId()}
	if _, err := admin.RevokeToken(t.Context(), revoke); err != nil {
		t.Fatal(err)
	}
	before := g.fsm.State().RequestCount()
	if err := join(made.GetText(), "w1"); status.Code(err) != codes.PermissionDenied {
		t.Errorf("a repetition after the token was revoked: %v", err)
	}
	last := map[bool]string{true: "b", false: "a"}[strings.HasSuffix(made.GetText(), "a")]
	if err := join(made.GetText()[:len(made.GetText())-1]+last, "w3"); status.Code(err) != codes.PermissionDenied {
		t.Errorf("a false token: %v", err)
	}
	if after := g.fsm.State().RequestCount(); after != before {
		t.Errorf("refused tokens have made %d commands", after-before)
	}
}

// A machine cannot take the session of another one's worker, even if it gives that worker's address.
func TestMachineCannotTakeAWorkersPlace(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	hello := helloOf(workerSide(t), "w1")
	join := func(name string) rpc.Dial { return credentialsOf(t, g.authority, authority.Worker, name).Dial }
	holder := join("a.example")
	open := func(machine rpc.Dial, incarnation string) (grpc.BidiStreamingClient[clusterpb.WorkerMessage,
		clusterpb.MasterMessage], error) {
		conn, err := patientConn(machine, g.RPCAddr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		stream, err := clusterpb.NewWorkersClient(conn).Session(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		own := proto.CloneOf(hello)
		own.Incarnation = incarnation
		first := &clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Hello{Hello: own}}
		if err := stream.Send(first); err != nil {
			t.Fatal(err)
		}
		_, err = stream.Recv()
		return stream, err
	}
	if _, err := open(holder, "inc-1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, g.Master, "the first machine has a session", attached(g.Master, "w1"))
	for _, name := range []string{"b.example", "a.example"} {
		if _, err := open(join(name), "inc-2"); status.Code(err) != codes.AlreadyExists {
			t.Errorf("another machine that has joined as %s takes the place: %v", name, err)
		}
	}
	if _, err := open(holder, "inc-2"); err != nil {
		t.Errorf("the machine itself, whose worker has restarted: %v", err)
	}
}
