package upgrade

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/master/settings/pinning"
)

// SaveOldData saves a backup of a state, and returns its path. The backup has no keys, since those remain beside it.
func (u *Upgrader) SaveOldData(s *fsm.State) (path string, err error) {
	name := fmt.Sprintf("before-upgrade-format-%d-index-%d.snapshot", s.Format(), s.Index())
	path = filepath.Join(u.DataDir, name)
	file, err := atomicfile.Create(path, 0o600)
	if err != nil {
		return "", err
	}
	defer file.Discard()
	meta := snapfile.Meta{ClusterID: s.ClusterID(), Index: s.Index(), Term: s.Term(), SavedMS: now(),
		SavedBy: u.MasterID}
	if err := snapfile.WriteWith(file, meta, s, backup.Files(u.DataDir, s, nil)); err != nil {
		return "", err
	}
	return path, file.Commit()
}

// Convert raises the state to fsm.LiveFormat, with the pins that keep the meaning of its work.
func (u *Upgrader) Convert(ctx context.Context, backupPath string,
	commit func(ctx context.Context, c fsm.Command, attempt *fsm.Attempt) error) error {
	origin := fsm.UpgradeChange{
		Subject: "backup",
		Text: fmt.Sprintf("The data had state format %d, and was converted when the masters started. Its backup is on "+
			"master %s; delete that when you no longer need it.", u.State().Format(), u.MasterID),
		Remedy: "clusterctl snapshot inspect " + shell.Quote(backupPath),
	}
	if err := pinning.Convert(ctx, pinning.Leader{State: u.State, Commit: commit}, u.Settings, origin,
		now()); err != nil {
		return err
	}
	changes, _ := u.State().Conversion()
	for _, change := range changes {
		u.Log.Warn("existing work upgraded", "change", change.Text)
	}
	return nil
}
