package master

import (
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/spark/auth"
)

// A master that has yet to apply its log does not tell a user that their secret is unknown.
func TestSparkSecretAtAMasterThatHasJustRestarted(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	masters := openThree(t, withSparkSecret, func(cfg *Config) {
		cfg.Credentials = credentialsOf(t, a, authority.Master, cfg.ID)
	})
	leader, stopped := &guarded{t, leaderOf(t, masters), a}, follower(t, masters)
	leader.must(nil, stopped.Close())
	_, secret := leader.addSubmitter(leader.usersAdmin(), "ana")

	cfg, pause := stopped.cfg, new(sync.Mutex)
	cfg.wrapMachine = func(m raftnode.Machine) raftnode.Machine { return pausable{m, pause} }
	pause.Lock()
	resume := sync.OnceFunc(pause.Unlock)
	defer resume()
	restarted := open(t, cfg)
	conn, err := net.Dial("tcp", restarted.ref().Address().String())
	leader.must(nil, err)
	defer conn.Close()
	if _, err := auth.Login(t.Context(), conn, auth.GCM2, secret, ""); err == nil ||
		!strings.Contains(err.Error(), "this master has just started") {
		t.Errorf("before the log is applied: %v", err)
	}
	resume()
	eventually(t, restarted, "it knows the user", func(s *fsm.State) bool { _, ok := s.User("ana"); return ok })
	if owner := ownerBySecret(t, restarted, secret); owner != "ana" {
		t.Errorf("the secret is that of %q", owner)
	}
}
