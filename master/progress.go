package master

import (
	"cmp"
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/quorum/progress"
	"github.com/firesteel/firesteel/master/workers/reachability"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// openProgressCheck opens the check that decides whether this master may lead.
func (m *Master) openProgressCheck() component {
	deps := progress.Deps{
		Log: m.log, Node: m.node, Schedule: &m.scheduleLoop, Dispatch: &m.dispatchLoop, Clock: m.quorum.Clock().Err,
		OutOfDescriptors: progress.OutOfDescriptors, CPUWait: progress.CPUWait, Ask: m.askSuccessor,
		Isolated: m.isolated, SampleWorkers: m.sampleWorkers, Reach: m.countReached,
		LockedOut: m.workersLockedOut, CallBack: m.callBack, Term: &m.termLoop,
		WorkerTimeout: m.cfg.Spark.WorkerTimeout,
	}
	if m.cfg.progressDeps != nil {
		m.cfg.progressDeps(&deps)
	}
	m.progress = progress.New(deps)
	m.quorum.SetProgressCheck(m.progress)
	return component{run: m.progress.Run}
}

// successorPadding exceeds a jumbo frame, so that a master behind an MTU black hole does not respond.
const successorPadding = 16 << 10

// askSuccessor implements progress.Deps.Ask.
func (m *Master) askSuccessor(ctx context.Context, id string) (progress.Report, error) {
	c, err := m.pool.Quorum(id)
	if err != nil {
		return progress.Report{}, err
	}
	r, err := c.Position(ctx, &clusterpb.PositionRequest{
		Id: id, ClusterId: m.node.ClusterID(), Padding: make([]byte, successorPadding),
	})
	return progress.Report{
		Problem: cmp.Or(r.GetNoSpace(), r.GetProblem()), Recovered: progress.Cause(r.GetRecovered()),
	}, err
}

// callBack implements progress.Deps.CallBack. Followers of all versions forward ListMasters to the
// leader, which responds from memory.
func (m *Master) callBack(ctx context.Context, id string) (arrived, conclusive bool) {
	if _, err := m.quorum.Server().ListMasters(ctx, &clusterpb.ListMastersRequest{Here: true}); err != nil {
		return false, false // the term has only just begun
	}
	c, err := m.pool.Quorum(id)
	if err != nil {
		return false, false
	}
	_, err = c.ListMasters(ctx, &clusterpb.ListMastersRequest{})
	if _, notLeader := rpc.NotLeader(err); notLeader {
		return false, false
	}
	code := status.Code(err)
	return err == nil, err == nil || code == codes.Unavailable || code == codes.DeadlineExceeded
}

func (m *Master) isolated() bool {
	d := m.leader.Load()
	return d != nil && d.health.Isolated()
}

func (m *Master) workersLockedOut() (lockedOut, everConnected bool) {
	if d := m.leader.Load(); d != nil {
		return d.health.LockedOut()
	}
	return false, false
}

// sampleWorkers implements progress.Deps.SampleWorkers.
func (m *Master) sampleWorkers(n int) []string {
	var ids []string
	for w := range m.fsm.State().Workers() {
		if w.State != fsm.WorkerDead {
			ids = append(ids, w.ID)
		}
	}
	sample := make([]string, min(n, len(ids)))
	for i := range sample {
		sample[i] = ids[i*len(ids)/len(sample)]
	}
	return sample
}

// countReached implements progress.Deps.Reach. A master that does not respond reaches no worker.
func (m *Master) countReached(ctx context.Context, master string, workers []string, timeout time.Duration) int {
	request := &clusterpb.ReachRequest{WorkerIds: workers, TimeoutMs: uint32(timeout.Milliseconds())}
	var reply *clusterpb.ReachReply
	if master == m.cfg.ID {
		reply, _ = (&reachability.Server{State: m.fsm.State, Probe: m.prober.Probe}).Reach(ctx, request)
	} else if conn, err := m.pool.Conn(master); err == nil {
		reply, _ = clusterpb.NewReachabilityClient(conn).Reach(ctx, request)
	}
	return len(reply.GetAnswering())
}
