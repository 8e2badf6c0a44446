package master

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/membership"
)

// settingsInterval is how often a master looks for a change of the stored settings. A snapshot changes them without an
// event.
const settingsInterval = time.Second

// settingsCopy keeps this master's copy of the stored settings, and its digest in gossip, up to date.
type settingsCopy struct {
	mu        sync.Mutex
	caughtUp  bool // before that, the state may be older than the copy
	published bool
	revision  uint64
	failing   bool
}

func (m *Master) followSettings() component {
	return component{
		run: func(ctx context.Context) {
			for m.awaitCaughtUp(ctx) != nil {
				if !delay.For(ctx, settingsInterval) {
					return
				}
			}
			m.settings.mu.Lock()
			m.settings.caughtUp = true
			m.settings.mu.Unlock()
			for m.publishSettings(); delay.For(ctx, settingsInterval); {
				m.publishSettings()
			}
		},
		drain: m.publishSettings,
	}
}

func (m *Master) publishSettings() {
	c := &m.settings
	c.mu.Lock()
	defer c.mu.Unlock()
	stored := m.fsm.State().Settings()
	isCurrent := c.published && c.revision == stored.Revision
	if !c.caughtUp || isCurrent {
		return
	}
	if !c.failing {
		for _, warning := range config.StoredWarnings(stored.Values) {
			m.log.Warn("stored setting should be changed", "reason", warning)
		}
	}
	digest := m.cfg.Spark.WorkDigest(stored.Values)
	// If the digest does not fit beside very long names, clusterctl settings still shows the differences.
	_ = m.gossip.UpdateMeta(func(meta *membership.Meta) {
		meta.Settings, meta.SettingsRevision = digest, stored.Revision
	})
	err := config.SaveStored(m.cfg.DataDir, stored.Values)
	if err != nil && !c.failing {
		m.log.Warn("settings of the cluster not saved, retrying", "error", err)
	}
	c.published, c.failing, c.revision = err == nil, err != nil, stored.Revision
}

// settingsProblem returns the most important problem of the site's settings, or "".
func (m *Master) settingsProblem() string {
	return cmp.Or(m.differingMasters(), shuffleServiceProblem(m.fsm.State(), &m.cfg.Spark))
}

// shuffleServiceProblem returns "" unless drivers are told to use a shuffle service that a worker does not run. Stock
// Spark Workers do not report theirs.
func shuffleServiceProblem(state *fsm.State, own *config.Master) string {
	if !own.UsesShuffleService(state.Settings().Values) {
		return ""
	}
	var without []string
	for w := range state.Workers() {
		if w.Kind == fsm.WorkerFiresteel && w.State == fsm.WorkerAlive && !w.ShuffleService {
			without = append(without, w.ID)
		}
	}
	if len(without) == 0 {
		return ""
	}
	which := "worker " + slices.Min(without)
	if len(without) > 1 {
		which += fmt.Sprintf(" and %d more", len(without)-1)
	}
	return "the shuffle service is not running on " + which + ", so executors that use it fail there; run clusterctl " +
		"settings set spark.shuffle.service.enabled=true and clusterctl worker reload --all, or see the worker's log"
}

// differingMasters returns "" unless two masters would treat a submission or a user differently. Versions differ in
// their defaults, so they are not compared.
func (m *Master) differingMasters() string {
	clusterID := m.fsm.State().ClusterID()
	masters := slices.DeleteFunc(m.gossip.Masters(), func(member membership.Member) bool {
		return member.Settings == "" || member.ClusterID != clusterID
	})
	for i, a := range masters {
		for _, b := range masters[i+1:] {
			if a.Version == b.Version && a.SettingsRevision == b.SettingsRevision && a.Settings != b.Settings {
				return fmt.Sprintf("masters %s and %s have different settings, so a result can depend on the master "+
					"that a client reaches; clusterctl settings shows the differences", a.ID, b.ID)
			}
		}
	}
	return ""
}
