package master

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// firewall is a listener whose connections discard what they receive while drops returns true.
type firewall struct {
	net.Listener
	drops func() bool
}

func (f firewall) Accept() (net.Conn, error) {
	conn, err := f.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &firewalledConn{Conn: conn, drops: f.drops}, nil
}

type firewalledConn struct {
	net.Conn
	drops func() bool
}

func (c *firewalledConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.drops() {
			return n, err
		}
	}
}

func TestLeaderThatMastersCannotConnectToHandsOver(t *testing.T) {
	t.Parallel()
	var victim atomic.Value
	ca := newAuthority(t)
	masters := openThree(t, func(cfg *Config) {
		id := cfg.ID
		cfg.Credentials = credentialsOf(t, ca, authority.Master, id)
		cfg.wrapListener = func(ln net.Listener) net.Listener {
			return firewall{Listener: ln, drops: func() bool { return victim.Load() == id }}
		}
	})
	m := leaderOf(t, masters)
	others := slices.DeleteFunc(slices.Clone(masters), func(o *Master) bool { return o == m })
	eventually(t, m, "a follower calls back", func(*fsm.State) bool {
		arrived, _ := m.callBack(t.Context(), others[0].cfg.ID)
		return arrived
	})
	victim.Store(m.cfg.ID)
	began, forwarded := time.Now(), make(chan error, 1)
	go func() {
		_, err := others[0].quorum.Server().ListMasters(t.Context(), &clusterpb.ListMastersRequest{})
		forwarded <- err
	}()
	if err := others[0].quorum.Propose(t.Context(), &fsm.RecordAction{Action: "test"}, nil); err != nil {
		t.Errorf("forwarded write: %v", err)
	}
	t.Logf("committed after %s", time.Since(began))
	if err := <-forwarded; status.Code(err) != codes.Unavailable || strings.Contains(err.Error(), "keepalive") {
		t.Errorf("forwarded request: %v", err)
	}
	t.Logf("forwarded request released after %s", time.Since(began))
	eventually(t, m, "it reports the cause", func(*fsm.State) bool {
		return !m.Leading() && strings.Contains(fmt.Sprint(m.ready(context.Background())), "masters cannot connect")
	})
	victim.Store("")
}
