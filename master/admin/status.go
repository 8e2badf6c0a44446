package admin

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Status implements clusterpb.AdminServer. It also answers without a leader.
func (a *Server) Status(ctx context.Context, r *clusterpb.ClusterStatusRequest) (*clusterpb.ClusterStatusReply, error) {
	stale, staleReason := r.GetStale(), ""
	if !stale {
		held, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		if err := a.deps.ReadBarrier(held); err != nil {
			stale, staleReason = true, err.Error()
		}
	}
	s := a.deps.State()
	if stale {
		if known, err := a.deps.NewestState(ctx); err == nil {
			s = known
		}
	}
	out := a.cluster.ViewsOf(ctx, s).Status()
	out.Stale, out.StaleReason, out.AnsweredBy = stale, staleReason, a.deps.MasterID
	a.addMasters(out)
	out.Problem = withUnsupportedSpark(withRevert(out.Problem, s, time.Now()), s, time.Now())
	out.RefusedWorkers, out.DnsName = a.deps.RefusedWorkers(), a.deps.DNSName
	if a.deps.StoredFiles != nil {
		out.StoredFiles = a.deps.StoredFiles()
	}
	if c := access.CallerOf(ctx); c != nil && c.Role == fsm.RoleAdministrator {
		out.LoginWarning = access.ExpiringLogins(s, time.Now())
	}
	return out, nil
}

// addMasters adds what GET /v1/cluster shows. What only the leader knows is empty if it does not
// answer.
func (a *Server) addMasters(out *clusterpb.ClusterStatusReply) {
	c := a.deps.Cluster()
	out.LeaderId, out.Term, out.Healthy, out.Problem = c.Leader, c.Term, c.Healthy, c.Problem
	out.FailureTolerance, out.Voters, out.Insecure = int32(c.FailureTolerance), int32(c.Voters), c.Insecure
	out.SettingsProblem = c.SettingsProblem
	for _, m := range c.Masters {
		out.Masters = append(out.Masters, &clusterpb.MasterView{
			Id: m.ID, Spark: m.Spark, Web: m.Web, Rest: m.REST, Rpc: m.RPC, Leader: m.Leader, Alive: m.Alive,
			Member: m.Member, Voter: m.Voter,
			Healthy: m.Healthy, Lag: m.Lag, Problem: m.Problem, Version: m.Version, NewestFormat: int32(m.NewestFormat),
		})
	}
	for _, o := range a.deps.Outsiders() { // those of other clusters, or with a member's id, are not in GET /v1/cluster
		if !slices.ContainsFunc(c.Masters, func(m view.MasterInfo) bool { return m.ID == o.GetId() && !m.Member }) {
			out.Masters = append(out.Masters, &clusterpb.MasterView{Id: o.GetId(), Rpc: o.GetRaftAddress(),
				Alive: true, Problem: o.GetProblem()})
		}
	}
}

// ExamineMachine implements clusterpb.AdminServer.
func (a *Server) ExamineMachine(ctx context.Context, r *clusterpb.ExamineMachineRequest) (*clusterpb.MachineReport,
	error) {
	return a.deps.Machines.ExamineMachine(ctx, r)
}
