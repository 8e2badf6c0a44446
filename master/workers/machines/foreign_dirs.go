package machines

import (
	"context"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/status"
)

// maxCheckedAtOnce limits the workers that check their directories concurrently.
const maxCheckedAtOnce = 64

// ForeignDirs returns an item for each directory in the storage that one of some managed users cannot use, because it
// belongs to another account, and for each host that could not be checked.
func (x *Examiner) ForeignDirs(ctx context.Context, users []string) []*clusterpb.UpgradeItem {
	workers := oneWorkerOfEachHost(x.State())
	if len(users) == 0 || len(workers) == 0 {
		return nil
	}
	request := &clusterpb.ExamineMachine{DialOnly: true}
	for _, user := range users {
		request.Owners = append(request.Owners, &clusterpb.StorageUser{Name: user})
	}
	first := x.askForeignDirs(ctx, workers[0], request)
	if first.GetShared() && first.GetProblem() == "" {
		return foreignDirItems(workers[0], first)
	}

	reports := make([]*clusterpb.ForeignDirs, len(workers))
	reports[0] = first
	var asking errgroup.Group
	asking.SetLimit(maxCheckedAtOnce)
	for i := 1; i < len(workers); i++ {
		asking.Go(func() error {
			reports[i] = x.askForeignDirs(ctx, workers[i], request)
			return nil
		})
	}
	_ = asking.Wait() // each report has its problem
	coversAll := func(r *clusterpb.ForeignDirs) bool { return r.GetShared() && r.GetProblem() == "" }
	if i := slices.IndexFunc(reports, coversAll); i >= 0 {
		return foreignDirItems(workers[i], reports[i])
	}
	var items []*clusterpb.UpgradeItem
	for i, report := range reports {
		items = append(items, foreignDirItems(workers[i], report)...)
	}
	return items
}

// oneWorkerOfEachHost returns live workers that switch accounts. Others give no user an account of their own.
func oneWorkerOfEachHost(s *fsm.State) (workers []*fsm.Worker) {
	seen := map[string]bool{}
	for w := range s.Workers() {
		if w.State != fsm.WorkerDead && w.IsolatesUsers && !seen[w.Host] {
			seen[w.Host] = true
			workers = append(workers, w)
		}
	}
	return workers
}

func (x *Examiner) askForeignDirs(ctx context.Context, w *fsm.Worker,
	request *clusterpb.ExamineMachine) *clusterpb.ForeignDirs {
	report, err := x.ExamineMachine(ctx, &clusterpb.ExamineMachineRequest{WorkerId: w.ID, Examine: request})
	if err != nil {
		return &clusterpb.ForeignDirs{Problem: status.Convert(err).Message()}
	}
	if report.GetForeignDirs() == nil {
		return &clusterpb.ForeignDirs{Problem: "the worker or the leader runs the previous version"}
	}
	return report.GetForeignDirs()
}

func foreignDirItems(w *fsm.Worker, report *clusterpb.ForeignDirs) (items []*clusterpb.UpgradeItem) {
	if problem := report.GetProblem(); problem != "" {
		return []*clusterpb.UpgradeItem{{
			Kind:    clusterpb.UpgradeItem_UNCHECKED,
			Subject: "worker " + w.ID,
			Text: fmt.Sprintf("The owners of saved files were not checked on worker %s: %s. Check them later.",
				w.ID, problem),
			Remedy: "clusterctl masters finish-upgrade --dry-run",
		}}
	}
	where := "on " + w.Host
	if report.GetShared() {
		where += " or on the file server"
	}
	for _, dir := range report.GetDirs() {
		items = append(items, &clusterpb.UpgradeItem{
			Kind:    clusterpb.UpgradeItem_DIRECTORY,
			Subject: "user " + dir.GetUser(),
			Text: fmt.Sprintf("Directory %s belongs to another account than that of user %s, whose jobs and notebooks "+
				"therefore fail. If its files are that user's, change their owner as root %s, after the user's "+
				"earlier work has completed.", dir.GetPath(), dir.GetUser(), where),
			Remedy: dir.GetChown(),
		})
	}
	return items
}
