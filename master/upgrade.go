package master

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/settings/pinning"
	"github.com/firesteel/firesteel/master/users"
)

// saveOldData implements quorum.Config.SaveOldData. The backup has no keys, since those remain beside it.
func (m *Master) saveOldData(s *fsm.State) (path string, err error) {
	name := fmt.Sprintf("before-upgrade-format-%d-index-%d.snapshot", s.Format(), s.Index())
	path = filepath.Join(m.cfg.DataDir, name)
	file, err := atomicfile.Create(path, 0o600)
	if err != nil {
		return "", err
	}
	defer file.Discard()
	meta := snapfile.Meta{ClusterID: s.ClusterID(), Index: s.Index(), Term: s.Term(), SavedMS: now(), SavedBy: m.cfg.ID}
	if err := snapfile.WriteWith(file, meta, s, backup.Files(m.cfg.DataDir, s, nil)); err != nil {
		return "", err
	}
	return path, file.Commit()
}

// prepareUpgrade implements quorum.Config.PrepareUpgrade.
func (m *Master) prepareUpgrade(ctx context.Context) (notes []string, err error) {
	if m.fsm.State().HasFormerDefaults() {
		if err := users.CheckUpgrade(m.fsm.State(), m.cfg.Spark.Auth, now()); err != nil {
			return nil, err
		}
	}
	notes, err = pinning.Cluster(replay.Without(ctx), m.fsm.State(), &m.cfg.Spark, now(), m.quorum.ProposeLocal)
	for _, note := range notes {
		m.log.Warn("existing work upgraded", "change", note)
	}
	return notes, err
}
