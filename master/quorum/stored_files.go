package quorum

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// censusInterval is the time between two censuses of the stored files. It is that of the
	// autopilot, so both parts of the failure tolerance are equally recent.
	censusInterval = time.Second
	// maxCopyWait bounds how long the removal of a master waits for copies, which it counts every
	// copyCheckInterval.
	maxCopyWait       = 5 * time.Minute
	copyCheckInterval = 250 * time.Millisecond
	// listedShortages bounds the work that a status names.
	listedShortages = 100
)

// takeCensus returns which masters have the files that work needs now.
func (m *Member) takeCensus(ctx context.Context, verify []string) storedfiles.Census {
	if m.cfg.Census == nil {
		return storedfiles.Census{}
	}
	return m.cfg.Census(ctx, verify)
}

// followFiles repeats the census of the stored files, which also makes the masters copy what they
// lack.
func (d *Term) followFiles(ctx context.Context) {
	if d.m.cfg.WatchFiles == nil {
		d.files.Store(summarize(&storedfiles.Census{}))
		return
	}
	nextCensus := d.m.cfg.WatchFiles()
	logged := false
	for {
		census := nextCensus(ctx)
		if ctx.Err() != nil {
			return
		}
		if latest := d.files.Load(); latest == nil || latest.census != census {
			d.files.Store(summarize(census))
		}
		problem := d.files.Load().problem
		if problem != "" && !logged {
			d.log.Warn("stored files have too few copies", "problem", problem)
		} else if problem == "" && logged {
			d.log.Info("stored files have enough copies again")
		}
		logged = problem != ""
		if !delay.For(ctx, censusInterval) {
			return
		}
	}
}

// mayDrop reports whether the autopilot may remove a dead non-voter. A master that may have the
// last copy of a file stays a member, so that the status keeps naming it.
func (d *Term) mayDrop(id string) bool {
	files := d.files.Load()
	return files != nil && len(files.census.Late) == 0 && files.census.CheckWithout(id) == nil
}

// fileSummary has the conclusions of a census, so that a request for the status does not examine the files.
type fileSummary struct {
	census            *storedfiles.Census
	needed, tolerance int32
	problem           string
	masters           []*clusterpb.MasterFiles
	shortages         []*clusterpb.FileShortage
}

func summarize(census *storedfiles.Census) *fileSummary {
	files := &fileSummary{census: census, needed: int32(len(census.Retained())),
		tolerance: int32(census.FailureTolerance()), problem: census.Problem()}
	for _, member := range census.Members {
		_, checked := census.Inventories[member.ID]
		master := &clusterpb.MasterFiles{Id: member.ID, Checked: checked,
			Missing: int32(len(census.Missing(member.ID)))}
		if master.Missing > 0 {
			master.Problem = census.CopyProblem(member.ID)
		}
		files.masters = append(files.masters, master)
	}
	shortages := census.Shortages()
	for _, s := range shortages[:min(len(shortages), listedShortages)] {
		files.shortages = append(files.shortages, &clusterpb.FileShortage{Work: s.Work.String(),
			Files: int32(s.Files), Masters: s.Holders, Unchecked: s.Unchecked})
	}
	return files
}

// addTo adds the stored files to the list of masters, and lowers its failure tolerance.
func (f *fileSummary) addTo(ctx context.Context, list *clusterpb.ListMastersReply) {
	list.StoredFiles = &clusterpb.StoredFilesStatus{Needed: f.needed, Problem: f.problem, Masters: f.masters,
		WantedCopies: int32(f.census.WantedCopies()), QuorumTolerance: list.GetFailureTolerance()}
	list.FailureTolerance = min(list.GetFailureTolerance(), f.tolerance)
	for _, member := range list.GetMasters() {
		for _, files := range f.masters {
			if files.GetId() == member.GetId() && member.GetProblem() == "" {
				member.Problem = files.GetProblem()
			}
		}
	}
	if access.MayView(ctx) { // not a worker
		list.StoredFiles.Shortages = f.shortages
	}
}

// StoredFiles returns the leader's view of the stored files, or nil.
func (m *Member) StoredFiles() *clusterpb.StoredFilesStatus { return m.lists.get(m).GetStoredFiles() }

// copiesError means that stored files depend on a master that is to be removed.
type copiesError struct{ error }

// checkFilesWithout returns a copiesError if stored files depend on a master.
func (m *Member) checkFilesWithout(ctx context.Context, id string) error {
	if m.fsm.State().MasterRemoved(id) { // a failover has interrupted its removal
		return nil
	}
	remaining := slices.DeleteFunc(append(m.OtherMasters(), m.cfg.ID), func(other string) bool { return other == id })
	if err := m.takeCensus(ctx, remaining).CheckWithout(id); err != nil {
		return copiesError{err}
	}
	return nil
}

// awaitCopies repeats an attempt to remove a master while it returns a copiesError. It uses half of
// the request's time, so that the caller gets the reason instead of a timeout.
func awaitCopies(ctx context.Context, attempt func() error) error {
	patience := maxCopyWait
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/2)
	}
	for giveUp := time.Now().Add(patience); ; {
		err := attempt()
		if _, ok := errors.AsType[copiesError](err); !ok {
			return err
		}
		if time.Now().After(giveUp) || !delay.For(ctx, copyCheckInterval) {
			return status.Errorf(codes.FailedPrecondition, "%v. Keep that master running or start it, and retry "+
				"when the others have copied the files (see clusterctl doctor); --force removes it anyway", err)
		}
	}
}
