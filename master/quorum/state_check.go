package quorum

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/logoutput"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// stateCheckEvery is how often the leader compares the masters' states at most. If a digest
	// takes long, it is done less often, so that it costs half a percent of a core.
	stateCheckEvery = time.Minute
	stateCheckShare = 200
	// stateCheckFirst is when a leader does it first. A leader whose own state is wrong hands over,
	// and its successor should look soon.
	stateCheckFirst = 10 * time.Second
	digestTimeout   = 30 * time.Second
)

// digests computes the digest of the state that the log has marked, once.
type digests struct {
	mu     sync.Mutex
	index  uint64
	digest string
}

var errNotMarked = errors.New("the state at that index is not retained")

// at returns the digest of the state at an index that fsm.CheckpointState has kept and that has
// been applied.
func (d *digests) at(machine *fsm.Machine, index uint64) (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s := machine.TakeCheckpoint(); s != nil {
		d.index, d.digest = s.Index(), s.Digest()
	}
	if d.index != index {
		return "", fmt.Errorf("%w: %d; the last one is %d", errNotMarked, index, d.index)
	}
	return d.digest, nil
}

// memberDigest is the digest of a member at the compared index, or "" if it did not answer.
type memberDigest struct {
	raftnode.Server
	digest string
}

// majorityDigest returns the digest that a majority of the voters has, or "". differ reports
// whether any two members have different ones.
func majorityDigest(all []memberDigest) (majority string, differ bool) {
	voters, count, first := 0, map[string]int{}, ""
	for _, m := range all {
		if m.Voter {
			voters++
		}
		if m.digest == "" {
			continue
		}
		if first = cmp.Or(first, m.digest); m.digest != first {
			differ = true
		}
		if m.Voter {
			count[m.digest]++
		}
	}
	for digest, n := range count {
		if n > voters/2 {
			return digest, differ
		}
	}
	return "", differ
}

// stateCheck compares the masters' states at one index. They are the same unless a master has a
// fault or its data were exchanged.
type stateCheck struct {
	d *Term

	mu       sync.Mutex
	problems map[string]string // by master id, as the last comparison left them
}

func (c *stateCheck) problem(id string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.problems[id]
}

func (c *stateCheck) run(ctx context.Context) {
	every := cmp.Or(c.d.m.cfg.StateChecks, stateCheckEvery)
	for pause := min(every, stateCheckFirst); delay.For(ctx, pause); {
		took, err := c.once(ctx)
		if err != nil && ctx.Err() == nil {
			c.d.log.Debug("masters' states not compared", "error", err)
		}
		pause = max(every, stateCheckShare*took)
	}
}

// once compares the states, and has a wrong one replaced. It returns how long the digest took.
func (c *stateCheck) once(ctx context.Context) (took time.Duration, err error) {
	m := c.d.m
	_, index, err := m.node.ApplyLocal(ctx, fsm.Encode(&fsm.CheckpointState{}, ""))
	if err != nil {
		return 0, err
	}
	start := time.Now()
	own, err := m.digests.at(m.fsm, index)
	if err != nil {
		return 0, err
	}
	took = time.Since(start)
	all := c.ask(ctx, index, own)
	majority, differ := majorityDigest(all)
	problems := map[string]string{}
	for _, s := range all {
		switch {
		case !differ || s.digest == "" || s.digest == majority:
		case majority == "":
			problems[s.ID] = fmt.Sprintf("at index %d the masters' states differ, and no majority agrees: save a "+
				"snapshot from each master (snapshot save --stale)", index)
		default:
			problems[s.ID] = fmt.Sprintf("at index %d its state differs from that of the majority", index)
		}
	}
	c.mu.Lock()
	c.problems = problems
	c.mu.Unlock()
	for _, s := range all {
		if problems[s.ID] == "" {
			continue
		}
		c.d.log.Error("state of a master differs from the others'", "id", s.ID, "index", index, "digest", s.digest,
			"majority", majority)
	}
	if majority == "" || !differ {
		return took, nil
	}
	return took, c.replaceOne(ctx, index, majority, all)
}

// ask gets the digests of all members.
func (c *stateCheck) ask(ctx context.Context, index uint64, own string) []memberDigest {
	ctx, cancel := context.WithTimeout(ctx, digestTimeout)
	defer cancel()
	var all []memberDigest
	for _, s := range c.d.m.node.Servers() {
		all = append(all, memberDigest{Server: s})
	}
	var asked sync.WaitGroup
	for i := range all {
		s := &all[i]
		if s.ID == c.d.m.cfg.ID {
			s.digest = own
			continue
		}
		asked.Go(func() {
			client, err := c.d.m.pool.Quorum(s.ID)
			if err != nil {
				return
			}
			r, err := client.Digest(ctx, &clusterpb.DigestRequest{Id: s.ID, ClusterId: c.d.m.clusterID(), Index: index})
			if err != nil {
				c.d.log.Debug("master returns no digest", "id", s.ID, "error", err)
			}
			s.digest = r.GetDigest()
		})
	}
	asked.Wait()
	return all
}

// replaceOne has the first master whose state is wrong discard it, if the others are a healthy
// quorum. A leader whose own state is wrong hands over to one that has the majority's.
func (c *stateCheck) replaceOne(ctx context.Context, index uint64, majority string, all []memberDigest) error {
	m := c.d.m
	for _, s := range all {
		if s.digest == "" || s.digest == majority {
			continue
		}
		health, ok := c.d.autopilot.Health()
		if !ok {
			return errNoHealth
		}
		if err := cmp.Or(health.Without(s.ID), c.d.autopilot.Confirm(ctx, s.ID)); err != nil {
			return fmt.Errorf("state of %s not replaced: %w", s.ID, err)
		}
		if s.ID == m.cfg.ID {
			for _, heir := range all {
				if heir.Voter && heir.digest == majority {
					c.d.log.Error("own state is wrong, transferring leadership", "to", heir.ID)
					return m.node.TransferLeadershipTo(ctx, heir.ID)
				}
			}
		}
		client, err := m.pool.Quorum(s.ID)
		if err != nil {
			return err
		}
		_, err = client.Discard(ctx, &clusterpb.DiscardRequest{Id: s.ID, ClusterId: m.clusterID(), Index: index,
			Digest: majority})
		return err
	}
	return nil
}

// Digest implements clusterpb.QuorumServer.
func (q Server) Digest(ctx context.Context, r *clusterpb.DigestRequest) (*clusterpb.DigestReply, error) {
	if err := q.m.checkAsked(r.GetId(), r.GetClusterId()); err != nil {
		return nil, err
	}
	if err := q.m.node.WaitApplied(ctx, r.GetIndex()); err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	digest, err := q.m.digests.at(q.m.fsm, r.GetIndex())
	if err != nil {
		return nil, status.Error(codes.NotFound, err.Error())
	}
	return &clusterpb.DigestReply{Digest: digest}, nil
}

// Discard implements clusterpb.QuorumServer.
func (q Server) Discard(_ context.Context, r *clusterpb.DiscardRequest) (*clusterpb.DiscardReply, error) {
	if err := q.m.checkAsked(r.GetId(), r.GetClusterId()); err != nil {
		return nil, err
	}
	if err := q.m.OldDataProblem(); err != nil { // an older leader is no judge of this master's state
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	own, err := q.m.digests.at(q.m.fsm, r.GetIndex())
	if err != nil || own == r.GetDigest() || q.m.node.IsLeader() {
		return nil, status.Errorf(codes.FailedPrecondition,
			"state of %s not replaced: it is the leader, or its state at index %d is not known to be wrong",
			q.m.cfg.ID, r.GetIndex())
	}
	kept, err := q.m.keepWrongState()
	if err != nil {
		q.m.log.Warn("wrong state not kept for examination", "error", err)
	}
	q.m.log.Error("state differs from that of the majority, restarting with an empty data directory",
		"index", r.GetIndex(), "digest", own, "majority", r.GetDigest(), "kept", kept)
	if err := q.m.node.Discard(); err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	go q.m.restart()
	return &clusterpb.DiscardReply{}, nil
}

// restart closes and opens this master again.
func (m *Member) restart() {
	if m.cfg.Restart != nil {
		m.cfg.Restart()
		return
	}
	logoutput.Exit(exitFatal)
}

// wrongStateFile is a snapshot of the last discarded state, for clusterctl snapshot inspect.
const wrongStateFile = "discarded.snapshot"

func (m *Member) keepWrongState() (path string, err error) {
	path = filepath.Join(m.cfg.DataDir, wrongStateFile)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return "", err
	}
	s := m.fsm.State()
	w := bufio.NewWriter(f)
	meta := snapfile.Meta{ClusterID: s.ClusterID(), Index: s.Index(), Term: s.Term(), SavedMS: time.Now().UnixMilli(),
		SavedBy: m.cfg.ID}
	return path, errors.Join(snapfile.Write(w, meta, s), w.Flush(), f.Close())
}
