package master

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// pausable is a state machine that applies nothing while its lock is held.
type pausable struct {
	raftnode.Machine
	pause *sync.Mutex
}

func (p pausable) Apply(index, term uint64, cmds [][]byte) [][]byte {
	p.pause.Lock()
	defer p.pause.Unlock()
	return p.Machine.Apply(index, term, cmds)
}

// clearByREST asks for a change by REST, and returns the status of the answer; 0 if there is none.
func (g *guarded) clearByREST(ctx context.Context, credential string) int {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost,
		fmt.Sprintf("http://127.0.0.1:%d/v1/submissions/clear", g.restPort), nil)
	g.must(nil, err)
	r.Header.Set("Authorization", "Bearer "+credential)
	r.Close = true
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0
	}
	defer answer.Body.Close()
	return answer.StatusCode
}

// A master whose state is behind, as after a restart, does nothing for revoked credentials.
func TestRevocationsThatAMasterHasMissed(t *testing.T) {
	t.Parallel()
	a, pauses := newAuthority(t), map[string]*sync.Mutex{}
	masters := openThree(t, func(cfg *Config) {
		pause := new(sync.Mutex)
		pauses[cfg.ID], cfg.Credentials = pause, credentialsOf(t, a, authority.Master, cfg.ID)
		cfg.wrapMachine = func(m raftnode.Machine) raftnode.Machine { return pausable{m, pause} }
	})
	leader, behind := &guarded{t, leaderOf(t, masters), a}, &guarded{t, follower(t, masters), a}
	text := leader.token("eve", fsm.RoleAdministrator)
	eve := clusterpb.NewAccessClient(behind.conn(text))
	leader.must(eve.WhoAmI(t.Context(), &clusterpb.WhoAmIRequest{}))
	machine, err := patientConn(credentialsOf(t, a, authority.Master, "old").Dial, behind.RPCAddr())
	leader.must(nil, err)
	defer machine.Close()
	keys := clusterpb.NewCertificatesClient(machine)
	leader.must(keys.Renew(t.Context(), &clusterpb.RenewRequest{}))

	pauses[behind.cfg.ID].Lock()
	resume := sync.OnceFunc(pauses[behind.cfg.ID].Unlock)
	defer resume()
	leader.must(clusterpb.NewCertificatesClient(leader.conn(text)).RevokeCertificates(t.Context(),
		&clusterpb.RevokeCertificatesRequest{Identity: "master old"}))
	parsed, err := token.Parse(text)
	leader.must(nil, err)
	leader.must(propose[none](t.Context(), leader.Master, &fsm.RevokeToken{ID: parsed.ID, At: now()}))
	before := len(leader.fsm.State().History().Audit(history.AuditFilter{}))

	ctx, cancel := context.WithTimeout(t.Context(), time.Second) // no answer is expected
	defer cancel()
	bundle := behind.cfg.Credentials.Bundle()
	bundle.Revision, bundle.SparkSecret = now(), "forged"
	forged, err := json.Marshal(bundle)
	leader.must(nil, err)
	another := &clusterpb.CreateTokenRequest{Role: "administrator", User: "eve"}
	var wg sync.WaitGroup
	wg.Go(func() { _, _ = eve.CreateToken(ctx, another) })
	wg.Go(func() { behind.clearByREST(ctx, text) })
	wg.Go(func() { _, _ = keys.Renew(ctx, &clusterpb.RenewRequest{Bundle: forged}) })
	if _, err := keys.Renew(ctx, &clusterpb.RenewRequest{}); err == nil {
		t.Error("a revoked machine gets the cluster's keys")
	}
	wg.Wait()
	resume()
	_, err = keys.Renew(t.Context(), &clusterpb.RenewRequest{Bundle: forged})
	if err == nil || behind.cfg.Credentials.Bundle().SparkSecret == "forged" {
		t.Errorf("a revoked master changes the cluster's keys: %v", err)
	}
	if _, err := eve.CreateToken(t.Context(), another); status.Code(err) != codes.Unauthenticated {
		t.Errorf("when the master has caught up: %v", err)
	}
	if trail := leader.fsm.State().History().Audit(history.AuditFilter{}); len(trail) != before {
		t.Errorf("a revoked token has made %d changes", len(trail)-before)
	}
}

// A session is in a browser, so it has fewer rights than its token.
func TestSessionIsForPagesOnly(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	session, err := g.people.Sign(access.Session{User: "ana", Role: "administrator"}.Begin(time.Now()))
	g.must(nil, err)
	_, err = clusterpb.NewAccessClient(g.conn(session)).WhoAmI(t.Context(), &clusterpb.WhoAmIRequest{})
	if status.Code(err) != codes.Unauthenticated {
		t.Errorf("gRPC: %v", err)
	}
	if got := g.clearByREST(t.Context(), session); got != http.StatusUnauthorized {
		t.Errorf("REST: status %d", got)
	}
}

func TestTokensAfterARestartWithoutAQuorum(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	masters := openThree(t, func(cfg *Config) { cfg.Credentials = credentialsOf(t, a, authority.Master, cfg.ID) })
	g := &guarded{t, leaderOf(t, masters), a}
	valid, revoked := g.token("ana", fsm.RoleAdministrator), g.token("eve", fsm.RoleAdministrator)
	parsed, err := token.Parse(revoked)
	g.must(nil, err)
	g.must(propose[none](t.Context(), g.Master, &fsm.RevokeToken{ID: parsed.ID, At: now()}))
	for _, m := range masters {
		g.must(nil, m.Stop())
	}
	g.Master = open(t, g.cfg)
	for text, want := range map[string]codes.Code{valid: codes.OK, revoked: codes.Unauthenticated} {
		_, err := clusterpb.NewAdminClient(g.conn(text)).ListDrivers(t.Context(),
			&clusterpb.ListDriversRequest{Stale: true})
		if status.Code(err) != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if got := g.clearByREST(t.Context(), valid); got != http.StatusInternalServerError {
		t.Errorf("status %d, after which spark-submit does not try the next master", got)
	}
}
