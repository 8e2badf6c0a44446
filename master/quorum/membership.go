package quorum

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/logoutput"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Exit codes of a master that must not go on (EX_SOFTWARE and EX_CONFIG of sysexits.h). A
// supervisor should restart it after exitFatal, but not after exitRemoved.
const (
	exitFatal   = 70 // fatal error in a master's disk, Raft log or state; see its log. A restart may help
	exitRemoved = 78 // this master was removed, or this worker's certificate was revoked; do not restart it
)

const (
	membershipInterval = time.Second
	joinInterval       = 200 * time.Millisecond
	membershipTimeout  = 500 * time.Millisecond // of one question
	// leaderlessFor is how long a master knows no leader before it asks whether it is still a
	// member. It is longer than an election.
	leaderlessFor = 2 * time.Second
)

var errRemoved = errors.New("an operator removed this master from the cluster; to rejoin as a new master, empty its " +
	"--data-dir")

var errRevoked = errors.New("certificate revoked: an operator has removed this master or revoked its certificate; " +
	"to use it again, empty its --data-dir and give it a new token")

// followMembership watches whether this master is a member. It ends the process when an operator
// has removed the master, and lets a master that began with an empty disk vote when it has caught
// up.
func (m *Member) followMembership() {
	var lonely time.Time // since when there is no leader; zero if there is one
	for {
		for _, s := range m.node.Servers() {
			m.seen.Store(s.ID, true)
		}
		every := membershipInterval
		switch {
		case m.node.Joining():
			every = joinInterval
			if err := m.join(m.ctx); err != nil {
				m.log.Debug("not admitted yet", "error", err)
			}
		case m.fsm.State().MasterRemoved(m.cfg.ID):
			m.leave(errRemoved)
			return
		case m.node.LeaderID() != "":
			lonely = time.Time{}
		case lonely.IsZero():
			lonely = time.Now()
		case time.Since(lonely) >= leaderlessFor:
			s, err := m.askMembership(m.ctx)
			if m.isRevoked(err) {
				m.leave(fmt.Errorf("%w: %w", errRevoked, err))
				return
			}
			if err != nil {
				break
			}
			m.learnCluster(s.GetClusterId())
			m.tellGossip(m.node.ClusterID()) // else the leader does not add this master
			if s.GetRemoved() && s.GetClusterId() == m.node.ClusterID() {
				m.leave(errRemoved)
				return
			}
		}
		if !delay.For(m.ctx, every) {
			return
		}
	}
}

// isRevoked reports whether another master has rejected this one's certificate as revoked. That happens in
// the handshake of the stream that carries gRPC between masters, so only the text arrives. The same text
// with another ID means that the other master is the revoked one.
func (m *Member) isRevoked(err error) bool {
	return err != nil && strings.Contains(err.Error(), "that of master "+m.cfg.ID+" was revoked")
}

// wasMember reports whether a master is known to have been a member. The state does not record whom the
// autopilot has dropped.
func (m *Member) wasMember(id string) bool {
	_, seen := m.seen.Load(id)
	return seen || m.fsm.State().WasMaster(id)
}

// learnCluster records the cluster of a master that was stopped before the log had told it.
// Otherwise it would not be added again. The answer comes from a member of its own Raft
// configuration, and nothing has been applied here.
func (m *Member) learnCluster(id string) {
	if id == "" || m.node.ClusterID() != "" || !m.node.HasState() || m.fsm.State().Index() > 0 {
		return
	}
	m.log.Info("cluster id learned from the leader", "cluster", id)
	if err := m.node.SetClusterID(id); err != nil {
		m.log.Warn("cluster id not recorded", "error", err)
	}
}

// leave ends the process of a master that was removed.
func (m *Member) leave(reason error) {
	m.log.Error("master must stop", "error", reason, "exit", exitRemoved)
	if m.cfg.Exit != nil {
		m.cfg.Exit(exitRemoved)
		return
	}
	logoutput.Exit(exitRemoved)
}

// join asks the leader what has been committed, and waits until this master has it.
func (m *Member) join(ctx context.Context) error {
	s, err := m.askMembership(ctx)
	if err != nil {
		return err
	}
	if !s.GetMember() {
		return errors.New("the leader has not added this master yet")
	}
	return m.node.FinishJoining(ctx, s.GetIndex())
}

// askMembership asks the members of its Raft configuration until one leads or, if there is no
// configuration yet, the masters that gossip shows. If all members were replaced, it finds the new
// ones by the cluster's ID.
func (m *Member) askMembership(ctx context.Context) (*clusterpb.MembershipReply, error) {
	asked := map[string]bool{m.cfg.ID: true}
	todo := m.OtherMasters()
	for _, g := range m.gossip.Masters() {
		if own := m.node.ClusterID(); own != "" && g.ClusterID == own || len(m.node.Servers()) == 0 {
			todo = append(todo, g.ID)
		}
	}
	err := errors.New("no other master is known")
	for len(todo) > 0 {
		id := todo[0]
		todo = todo[1:]
		if asked[id] {
			continue
		}
		asked[id] = true
		s, hint, askErr := m.askMembershipOf(ctx, id)
		if askErr == nil || m.isRevoked(askErr) {
			return s, askErr
		}
		if err = askErr; hint != "" {
			todo = append([]string{hint}, todo...)
		}
	}
	return nil, err
}

func (m *Member) askMembershipOf(ctx context.Context, id string) (reply *clusterpb.MembershipReply, leader string,
	err error) {
	ctx, cancel := context.WithTimeout(ctx, membershipTimeout)
	defer cancel()
	c, err := m.pool.Quorum(id)
	if err != nil {
		return nil, "", err
	}
	if reply, err = c.Membership(ctx, &clusterpb.MembershipRequest{Id: m.cfg.ID}); err == nil {
		return reply, "", nil
	}
	if n, ok := rpc.NotLeader(err); ok {
		leader = n.LeaderID
		// Without a cluster ID, this master ignores gossip about a leader that is not in its configuration.
		if leader != "" && m.isMember(id) {
			m.book.noteLeader(leader, n.LeaderRPC)
		}
	}
	return nil, leader, fmt.Errorf("ask %s whether %s is a member: %w", id, m.cfg.ID, err)
}

// masterLists caches the leader's view of the masters, since pages may be read often.
type masterLists struct {
	mu   sync.Mutex
	at   time.Time
	list *clusterpb.ListMastersReply
}

const (
	listFor     = time.Second
	listTimeout = 250 * time.Millisecond
)

// RefusedWorkers returns the workers that are present but refused by the leader.
func (m *Member) RefusedWorkers() []*clusterpb.RefusedWorkers {
	if d := m.term.Load(); d != nil { // which may not know yet how the masters are
		return d.deps.RefusedWorkers()
	}
	return m.lists.get(m).GetRefusedWorkers()
}

// get returns the leader's view, or nil.
func (l *masterLists) get(m *Member) *clusterpb.ListMastersReply {
	l.mu.Lock()
	defer l.mu.Unlock()
	if leads := m.term.Load() != nil; !leads && time.Since(l.at) < listFor {
		return l.list
	}
	ctx, cancel := context.WithTimeout(m.ctx, listTimeout)
	defer cancel()
	// If there is no leader or it does not answer, nothing is shown.
	l.list, _ = Server{m: m}.ListMasters(ctx, &clusterpb.ListMastersRequest{})
	l.at = time.Now()
	return l.list
}
