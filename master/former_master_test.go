package master

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// masters remove revokes the certificate of a master that the autopilot has already dropped.
func TestRemoveAFormerMaster(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	masters := openThree(t, func(cfg *Config) {
		cfg.Credentials = credentialsOf(t, a, authority.Master, cfg.ID)
	})
	g, former := &guarded{t, leaderOf(t, masters), a}, follower(t, masters)
	quorum := clusterpb.NewQuorumClient(g.conn(g.token("root", fsm.RoleAdministrator)))
	joined := history.WithOrigin(t.Context(), &history.Origin{User: "token"})
	g.must(propose[none](joined, g.Master, &fsm.RecordAction{Action: "join", Subject: "master " + former.cfg.ID}))
	g.must(nil, former.Close()) // it leaves gossip, so the leader does not add it again
	g.must(nil, g.node.RemoveServer(t.Context(), former.cfg.ID))
	g.must(quorum.RemoveMaster(t.Context(), &clusterpb.RemoveMasterRequest{Id: former.cfg.ID, Force: true}))
	if err := g.cfg.Credentials.Accepts(former.cfg.Credentials); err == nil {
		t.Error("its certificate is still accepted")
	}
	_, err := quorum.RemoveMaster(t.Context(), &clusterpb.RemoveMasterRequest{Id: "nobody"})
	if status.Code(err) != codes.NotFound {
		t.Errorf("a master that never was a member: %v", err)
	}

	// When it is started again, no master tells it more than that.
	cfg, exited := former.cfg, make(chan int, 1)
	cfg.Exit = func(code int) { exited <- code }
	open(t, cfg)
	select {
	case code := <-exited:
		if code != 78 {
			t.Errorf("exit code %d", code)
		}
	case <-time.After(patience):
		t.Error("the removed master keeps running")
	}
}
