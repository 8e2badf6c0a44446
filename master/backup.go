package master

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// backupFiles implements admin.Deps.BackupFiles. Without a leader other masters are probably down, and
// an incomplete backup is better than none.
func (m *Master) backupFiles(ctx context.Context, s *fsm.State, keys bool) (snapfile.Attachments, error) {
	// With a wrong clock, the files of completed jobs would be omitted as expired.
	if err := m.quorum.Clock().Check(ctx); err != nil {
		if m.node.LeaderID() != "" {
			return nil, err
		}
		m.log.Warn("backup lacks files of detached jobs", "error", err)
	}
	if !keys {
		return m.jobs.CompleteBackup(ctx, s, backup.Files(m.cfg.DataDir, s, nil)), nil
	}
	var seeds []string
	for _, member := range m.quorum.MasterAddresses().GetMasters() {
		if member.GetGossip() != "" {
			seeds = append(seeds, member.GetGossip())
		}
	}
	return m.jobs.CompleteBackup(ctx, s, backup.Files(m.cfg.DataDir, s, m.cfg.Credentials, seeds...)), nil
}

// restorePending restores the backup that clusterd restore has left in the data directory. A new leader
// calls it before it accepts workers, which would otherwise be told to stop what they run.
func (m *Master) restorePending(ctx context.Context) error {
	pending, err := backup.ReadPending(m.cfg.DataDir)
	if pending == nil || pending.Obsolete(m.fsm.State()) {
		return err
	}
	state, err := pending.State()
	if err != nil {
		return fmt.Errorf("read the backup to restore: %w", err)
	}
	if m.fsm.State().Format() < fsm.NewestFormat() { // a master did not respond when the cluster was formed
		if _, err := m.quorum.FinishUpgrade(ctx); err != nil {
			return fmt.Errorf("raise the state format for the restore: %w", err)
		}
	}
	ctx = history.WithOrigin(ctx, &history.Origin{Via: "clusterd"})
	done, index, err := m.admin.Restore(ctx, state, &clusterpb.RestoreOptions{Keep: true})
	if err != nil {
		return fmt.Errorf("restore the backup of cluster %s: %w", pending.ClusterID, err)
	}
	m.log.Warn("backup restored", "from_cluster", pending.ClusterID, "index", index, "workers", done.Workers,
		"apps", done.Apps, "drivers", done.Drivers)
	return errors.Join(m.relaunchJobs(ctx), pending.Remove())
}

// relaunchJobs gives the drivers of detached jobs a new run, which resumes from the restored journal. The
// old runs cannot interfere, since the restored cluster rejects their secrets.
func (m *Master) relaunchJobs(ctx context.Context) error {
	for d := range m.fsm.State().Drivers() {
		if d.Workload() != fsm.WorkloadDetachedJob || d.State != fsm.DriverRunning {
			continue
		}
		lost := &fsm.DriverLost{ID: d.RunID, WorkerID: d.WorkerID, Reason: "the cluster was restored from a backup",
			At: now(), Retained: m.cfg.Spark.RetainedDrivers}
		if err := m.quorum.ProposeLocal(ctx, lost, nil); err != nil {
			return fmt.Errorf("relaunch job %s: %w", d.ID, err)
		}
	}
	return nil
}

// restoreCheckInterval is how often a master with a pending restore checks whether it is still needed.
const restoreCheckInterval = time.Second

// awaitRestore deletes this master's pending restore when the cluster no longer needs it.
func (m *Master) awaitRestore(ctx context.Context) {
	pending, _ := backup.ReadPending(m.cfg.DataDir) // clusterd does not start after an error
	for pending != nil && delay.For(ctx, restoreCheckInterval) {
		if !pending.Obsolete(m.fsm.State()) {
			continue
		}
		if err := pending.Remove(); err != nil {
			m.log.Warn("restored backup not deleted", "error", err)
		}
		return
	}
}
