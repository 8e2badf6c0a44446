// Package upgrade decides what an upgrade does to the records of a cluster, and what prevents it.
//
// Package quorum checks the masters and commits the commands, and package pinning plans the values that existing work
// gets. The dry run and the upgrade itself call the same functions, so they cannot disagree. A release that needs a
// step from the operator adds it to [Upgrader.Refusals] if work would be lost without it, and else to
// [Upgrader.Effects].
package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/master/settings/pinning"
	"github.com/firesteel/firesteel/master/users"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Upgrader implements quorum.Upgrader.
type Upgrader struct {
	Log      *slog.Logger
	MasterID string
	DataDir  string
	Settings *config.Master
	State    func() *fsm.State
	// Protocol returns that of a worker's session with this master.
	Protocol func(workerID string) (protocol int, connected bool)
	// LacksReadOnlyMounts reports whether a worker's session with this master has that flag of clusterpb.Hello.
	LacksReadOnlyMounts func(workerID string) bool
	// ForeignDirs returns the directories that users cannot use, because they belong to another account.
	ForeignDirs func(ctx context.Context, users []string) []*clusterpb.UpgradeItem
}

func now() int64 { return time.Now().UnixMilli() }

// Refusals returns the workers that still run the previous version, and the choices that an operator has yet to make.
func (u *Upgrader) Refusals(s *fsm.State) (refusals []*clusterpb.UpgradeItem) {
	for w := range s.Workers() {
		if w.Kind == fsm.WorkerFiresteel && w.State != fsm.WorkerDead && u.isOlder(w) {
			refusals = append(refusals, olderWorkerRefusal(w))
		}
	}
	choices := pinning.DirectoryChoices(s)
	if u.cannotProtectTables(s) {
		choices = append(choices, pinning.UnprotectedSchedules(s, u.Settings)...)
	}
	directories := itemsOf(choices, clusterpb.UpgradeItem_REFUSAL)
	return slices.Concat(refusals, users.UpgradeRefusals(s, u.Settings.Auth, now()), directories)
}

// cannotProtectTables reports whether no worker can protect a notebook directory, although some can run jobs.
func (u *Upgrader) cannotProtectTables(s *fsm.State) bool {
	hasWorkers := false
	for w := range s.Workers() {
		if w.Kind != fsm.WorkerFiresteel || w.State == fsm.WorkerDead {
			continue
		}
		if !u.LacksReadOnlyMounts(w.ID) {
			return false
		}
		hasWorkers = true
	}
	return hasWorkers
}

// isOlder reports whether a worker may have an earlier protocol. Without a session, as just after a failover, only its
// version is known.
func (u *Upgrader) isOlder(w *fsm.Worker) bool {
	if protocol, connected := u.Protocol(w.ID); connected {
		return protocol < rpc.Protocol
	}
	return w.Version != version.String()
}

func olderWorkerRefusal(w *fsm.Worker) *clusterpb.UpgradeItem {
	item := &clusterpb.UpgradeItem{Kind: clusterpb.UpgradeItem_REFUSAL, Subject: "worker " + w.ID}
	item.Text = fmt.Sprintf("Worker %s on %s still needs the new version, and runs %s. ", w.ID, w.Host,
		cmp.Or(w.Version, "an unknown one"))
	if w.Pool != "" {
		item.Text += "Give the hosts or the image of pool " + w.Pool + " the new version too. "
	}
	if w.Agent.Generation > 0 {
		item.Text += "Install clusterd there, and reload the worker."
		item.Remedy = "clusterctl worker reload " + shell.Quote(w.ID)
	} else {
		item.Text += "It cannot be reloaded, so drain it, install clusterd there, and restart it."
		item.Remedy = "clusterctl worker drain --wait " + shell.Quote(w.ID)
	}
	return item
}

// Finish returns the command that raises a state to a format.
func (u *Upgrader) Finish(s *fsm.State, to int) *fsm.FinishUpgrade {
	return pinning.Finish(s, u.Settings, to, now())
}

// Effects returns the changes that the upgrade has made or will make, and the directories of the wrong owner.
func (u *Upgrader) Effects(ctx context.Context, s *fsm.State) []*clusterpb.UpgradeItem {
	written := s.LastUpgrade()
	var pending []fsm.UpgradeChange
	if s.Format() < fsm.NewestFormat() {
		written, _ = s.Conversion()
		pending = u.Finish(s, fsm.NewestFormat()).Changes
	}
	var submitters []string
	for user := range s.Users() {
		if user.CanSubmit() {
			submitters = append(submitters, user.Name)
		}
	}
	return slices.Concat(itemsOf(pending, clusterpb.UpgradeItem_PENDING),
		itemsOf(written, clusterpb.UpgradeItem_WRITTEN), u.ForeignDirs(ctx, submitters))
}

// itemsOf converts changes. kind is for those that concern a stored value.
func itemsOf(changes []fsm.UpgradeChange, kind clusterpb.UpgradeItem_Kind) (items []*clusterpb.UpgradeItem) {
	for _, change := range changes {
		item := &clusterpb.UpgradeItem{Kind: kind, Subject: change.Subject, Text: change.Text, Remedy: change.Remedy}
		if change.OfDefault {
			item.Kind = clusterpb.UpgradeItem_DEFAULT
		}
		items = append(items, item)
	}
	return items
}
