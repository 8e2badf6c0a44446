package quorum

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Upgrader has the parts of an upgrade that concern the records of the state. Package upgrade implements it.
type Upgrader interface {
	// SaveOldData saves a backup of a state that is older than fsm.LiveFormat, and returns its path.
	SaveOldData(s *fsm.State) (path string, err error)
	// Convert raises that state to fsm.LiveFormat. The attempt of a command may be nil.
	Convert(ctx context.Context, backupPath string,
		commit func(ctx context.Context, c fsm.Command, attempt *fsm.Attempt) error) error
	// Refusals returns what prevents FinishUpgrade, apart from the masters.
	Refusals(s *fsm.State) []*clusterpb.UpgradeItem
	// Finish returns the command that raises a state to a format.
	Finish(s *fsm.State, to int) *fsm.FinishUpgrade
	// Effects returns the other items of the plan.
	Effects(ctx context.Context, s *fsm.State) []*clusterpb.UpgradeItem
}

// maxUpgradePlans is how often FinishUpgrade plans its command while users keep changing what it depends on.
const maxUpgradePlans = 20

var errPlanOutdated = errors.New("the records have changed since the upgrade was planned")

// PlanUpgrade implements clusterpb.QuorumServer. Only the leader knows the protocols of the workers, but a follower can
// do the rest, so the plan is available as soon as one master has the new version.
func (q Server) PlanUpgrade(ctx context.Context, r *clusterpb.PlanUpgradeRequest) (*clusterpb.UpgradePlan, error) {
	m := q.m
	if m.term.Load() == nil {
		plan, err := atLeader(ctx, m, r.GetHere(),
			func(ctx context.Context, c clusterpb.QuorumClient) (*clusterpb.UpgradePlan, error) {
				return c.PlanUpgrade(ctx, &clusterpb.PlanUpgradeRequest{Here: true, RefusalsOnly: r.GetRefusalsOnly()})
			})
		if leaderIsOlder := status.Code(err) == codes.Unimplemented; !leaderIsOlder {
			return plan, err
		}
	}
	if err := m.ReadBarrier(ctx); err != nil {
		return nil, m.Status(err)
	}
	s := m.fsm.State()
	plan := &clusterpb.UpgradePlan{Format: int32(s.Format()), NewestFormat: int32(fsm.NewestFormat())}
	if s.Format() < fsm.NewestFormat() {
		plan.Items = m.upgradeRefusals(ctx, s)
	}
	if !r.GetRefusalsOnly() {
		plan.Items = append(plan.Items, m.cfg.Upgrader.Effects(ctx, s)...)
	}
	return plan, nil
}

// upgradeRefusals returns all that prevents the raise of a state to the newest format.
func (m *Member) upgradeRefusals(ctx context.Context, s *fsm.State) (refusals []*clusterpb.UpgradeItem) {
	for _, a := range m.askFormats(ctx) {
		id := a.server.ID
		item := &clusterpb.UpgradeItem{Kind: clusterpb.UpgradeItem_REFUSAL, Subject: "master " + id}
		switch {
		case a.err != nil:
			item.Text = fmt.Sprintf("Cannot confirm that every member of the quorum runs the new version: %v. Start "+
				"that master on its host, or remove it with clusterctl masters remove %s.", a.err, shell.Quote(id))
			item.Remedy = "sudo systemctl start firesteel-master"
		case a.format < fsm.NewestFormat():
			item.Text = fmt.Sprintf("Master %s still needs the new version, and runs %s. Install clusterd on its "+
				"host at %s, and restart it there.", id, a.version, a.server.Addr)
			item.Remedy = "sudo systemctl restart firesteel-master"
		default:
			continue
		}
		refusals = append(refusals, item)
	}
	return append(refusals, m.cfg.Upgrader.Refusals(s)...)
}

// FinishUpgrade implements clusterpb.QuorumServer.
func (q Server) FinishUpgrade(ctx context.Context, r *clusterpb.FinishUpgradeRequest) (*clusterpb.FinishUpgradeReply,
	error) {
	if q.m.term.Load() != nil {
		return q.m.FinishUpgrade(ctx)
	}
	return atLeader(ctx, q.m, r.GetHere(),
		func(ctx context.Context, c clusterpb.QuorumClient) (*clusterpb.FinishUpgradeReply, error) {
			return c.FinishUpgrade(ctx, &clusterpb.FinishUpgradeRequest{Here: true})
		})
}

// FinishUpgrade raises the state to the newest format, unless it has that, and returns all changes of the last upgrade.
// Only the leader may call it. Calls may overlap, because one command does all the work. The error is a gRPC status.
func (m *Member) FinishUpgrade(ctx context.Context) (*clusterpb.FinishUpgradeReply, error) {
	for range maxUpgradePlans {
		before, err := m.finishUpgradeOnce(ctx)
		if errors.Is(err, errPlanOutdated) {
			continue
		}
		if err != nil {
			return nil, err
		}
		s := m.fsm.State()
		return &clusterpb.FinishUpgradeReply{Format: int32(s.Format()), Before: int32(before),
			Notes: view.UpgradeNotes(s.LastUpgrade())}, nil
	}
	return nil, status.Error(codes.Aborted, "upgrade not finished: schedules, users, catalogs or settings keep "+
		"changing; nothing was changed, so repeat the command")
}

// finishUpgradeOnce returns the format that it has found. The error is errPlanOutdated or a gRPC status.
func (m *Member) finishUpgradeOnce(ctx context.Context) (before int, err error) {
	if err := m.ReadBarrier(ctx); err != nil {
		return 0, m.Status(err)
	}
	s := m.fsm.State()
	if s.Format() >= fsm.NewestFormat() {
		return s.Format(), nil
	}
	if refusals := m.upgradeRefusals(ctx, s); len(refusals) > 0 {
		return 0, status.Error(codes.FailedPrecondition, describeRefusals(refusals))
	}
	var done fsm.UpgradeFinished
	err = m.ProposeLocal(replay.Without(ctx), m.cfg.Upgrader.Finish(m.fsm.State(), fsm.NewestFormat()), &done)
	if refusal, isRefused := errors.AsType[*fsm.Refusal](err); isRefused {
		if refusal.Message == fsm.RefusalUpgradeOutdated {
			return 0, errPlanOutdated
		}
		return 0, status.Errorf(codes.FailedPrecondition, "upgrade not finished: a value of the dry run was rejected "+
			"with %q, and nothing was changed; remove or shorten that schedule or catalog", refusal.Message)
	}
	if err != nil {
		return 0, m.Status(err)
	}
	if done.Before < fsm.NewestFormat() {
		m.log.Info("upgrade finished, older releases refused", "format", fsm.NewestFormat(), "before", done.Before)
	}
	return done.Before, nil
}

// describeRefusals returns the error of FinishUpgrade. A gRPC status must be short, so it has only the first refusals.
func describeRefusals(refusals []*clusterpb.UpgradeItem) string {
	const maxDescribed = 5
	lines := []string{"upgrade not finished, and nothing was changed:"}
	for _, r := range refusals[:min(len(refusals), maxDescribed)] {
		lines = append(lines, view.UpgradeNote(r.GetText(), r.GetRemedy()))
	}
	if rest := len(refusals) - maxDescribed; rest > 0 {
		lines = append(lines, fmt.Sprintf("clusterctl masters finish-upgrade --dry-run lists %d more.", rest))
	}
	return strings.Join(lines, "\n")
}
