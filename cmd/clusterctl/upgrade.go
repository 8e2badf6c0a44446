package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

type upgradeJSON struct {
	Format int32 `json:"format"`
	Before int32 `json:"before"`
	// Notes are all changes of the upgrade, whichever call has finished it.
	Notes []string `json:"notes,omitempty"`
}

func (u *upgradeJSON) Table(t *output.Table) {
	if u.Format == u.Before {
		alreadyFinished(t, u.Format)
	} else {
		t.Line("Upgrade finished: the cluster now uses state format %d instead of %d. Older versions can no longer "+
			"join as masters.", u.Format, u.Before)
	}
	for _, note := range u.Notes {
		t.Line("%s", note)
	}
}

func alreadyFinished(t *output.Table, format int32) {
	t.Line("The upgrade is already finished: the cluster uses state format %d, the newest that its masters support.",
		format)
}

// planSections are the headings of a dry run, in their order.
var planSections = []struct {
	kind    clusterpb.UpgradeItem_Kind
	heading string
}{
	{clusterpb.UpgradeItem_REFUSAL, "Required before you finish"},
	{clusterpb.UpgradeItem_DIRECTORY, "Owners of saved files"},
	{clusterpb.UpgradeItem_UNCHECKED, "Not checked"},
	{clusterpb.UpgradeItem_DEFAULT, "Changed defaults"},
	{clusterpb.UpgradeItem_PENDING, "Values that will be written"},
	{clusterpb.UpgradeItem_WRITTEN, "Values that have been written"},
}

func upgradePlanTable(t *output.Table, plan *view.UpgradePlan) {
	switch {
	case plan.Format >= plan.NewestFormat:
		alreadyFinished(t, plan.Format)
	case len(plan.OfKind(clusterpb.UpgradeItem_REFUSAL)) > 0:
		t.Line("The upgrade from state format %d to %d cannot be finished yet. Nothing was changed.", plan.Format,
			plan.NewestFormat)
	default:
		t.Line("The upgrade from state format %d to %d can be finished. Nothing was changed.", plan.Format,
			plan.NewestFormat)
	}
	for _, section := range planSections {
		items := plan.OfKind(section.kind)
		if len(items) == 0 {
			continue
		}
		t.Line("")
		t.Line("%s (%d):", section.heading, len(items))
		for _, item := range items {
			t.Line("- %s", view.UpgradeNote(item.Text, item.Remedy))
		}
	}
}

func runFinishUpgrade(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		if c.Bool("dry-run") {
			return planUpgrade(ctx, c, cl)
		}
		reply, err := cl.Quorum().FinishUpgrade(ctx, &clusterpb.FinishUpgradeRequest{})
		if err != nil {
			return err
		}
		if err := checkMastersUpgraded(ctx, cl, reply.GetFormat()); err != nil {
			return err
		}
		return show(c, &upgradeJSON{Format: reply.GetFormat(), Before: reply.GetBefore(), Notes: reply.GetNotes()})
	})
}

// checkMastersUpgraded returns an error if the leader has reported success only because it runs an older version than
// this program or another master.
func checkMastersUpgraded(ctx context.Context, cl *client.Client, format int32) error {
	s, err := overview.Fetch(ctx, cl, false)
	if err != nil {
		return err
	}
	return overview.UnfinishedUpgrade(s.Masters, format, int32(fsm.NewestFormat()))
}

// planUpgrade has a request of its own, because an older master would ignore a field for a dry run, and finish.
func planUpgrade(ctx context.Context, c *cli.Context, cl *client.Client) error {
	reply, err := cl.Quorum().PlanUpgrade(ctx, &clusterpb.PlanUpgradeRequest{})
	if err != nil {
		return err
	}
	plan := view.UpgradePlanOf(reply)
	if err := show(c, output.With(plan, upgradePlanTable)); err != nil {
		return err
	}
	if len(plan.OfKind(clusterpb.UpgradeItem_REFUSAL)) > 0 {
		return exit.Errorf(exit.Failed, "upgrade cannot be finished yet: take the required steps first")
	}
	return nil
}
