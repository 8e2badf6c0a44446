package master

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
)

func (g *guarded) must(_ any, err error) {
	g.Helper()
	if err != nil {
		g.Fatal(err)
	}
}

// A machine that was revoked gets no newer keys, and does not come back by its old token. All of it is
// in the audit trail.
func TestRevokedMachineStaysOut(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	invite := func(at time.Time) join.Invitation {
		text, record, err := token.New(token.Spec{Role: fsm.RoleWorker, Fingerprint: g.authority.Fingerprint(), At: at})
		g.must(nil, err)
		g.must(propose[none](ctx, g.Master, &fsm.CreateToken{Token: record}))
		i, err := join.ParseInvitation(text+"@"+g.RPCAddr(), authority.Worker)
		g.must(nil, err)
		return i
	}
	old := invite(time.Now().Add(-time.Minute))
	machine, err := old.Join(ctx, "w1", func(error) {})
	g.must(nil, err)
	conn, err := patientConn(machine.Dial, g.RPCAddr())
	g.must(nil, err)
	defer conn.Close()
	worker := clusterpb.NewCertificatesClient(conn)
	g.must(worker.Renew(ctx, &clusterpb.RenewRequest{}))

	admin := clusterpb.NewCertificatesClient(g.conn(g.token("root", fsm.RoleAdministrator)))
	g.must(admin.RevokeCertificates(ctx, &clusterpb.RevokeCertificatesRequest{Identity: "worker w1"}))
	if _, err := worker.Renew(ctx, &clusterpb.RenewRequest{}); err == nil {
		t.Error("it gets the cluster's keys")
	}
	if _, err := old.Join(ctx, "w1", func(error) {}); err == nil || !strings.Contains(err.Error(), "older than") {
		t.Errorf("it joins by its old token: %v", err)
	}
	g.must(invite(time.Now()).Join(ctx, "w1", func(error) {}))
	g.must(admin.ReplaceKey(ctx, &clusterpb.ReplaceKeyRequest{Key: clusterpb.ReplaceKeyRequest_KEY_AUTHORITY}))

	trail := g.fsm.State().History().Audit(history.AuditFilter{})
	for action, by := range map[string]string{"join": "token ", "certs revoke": "root", "certs rotate": "root"} {
		found := false
		for _, e := range trail {
			found = found || e.Action == action && strings.HasPrefix(e.Origin.User, by) && e.Origin.Address != ""
		}
		if !found {
			t.Errorf("no %s by %s in %+v", action, by, trail)
		}
	}
}

// A new key does not end with the leader that has made it.
func TestReplacedKeyIsOnAMajority(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	masters := openThree(t, func(cfg *Config) { cfg.Credentials = credentialsOf(t, a, authority.Master, cfg.ID) })
	g := &guarded{t, leaderOf(t, masters), a}
	admin := clusterpb.NewCertificatesClient(g.conn(g.token("root", fsm.RoleAdministrator)))
	g.must(admin.ReplaceKey(t.Context(), &clusterpb.ReplaceKeyRequest{Key: clusterpb.ReplaceKeyRequest_KEY_AUTHORITY}))
	if !slices.ContainsFunc(masters, func(m *Master) bool {
		return m != g.Master && len(m.cfg.Credentials.Authorities()) == 2
	}) {
		t.Error("only the leader has the new authority")
	}
}
