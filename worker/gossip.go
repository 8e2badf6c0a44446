package worker

import (
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
)

// joinGossip makes this worker a member of the cluster's gossip, so that the masters notice its
// death within seconds. It is optional: without gossip they notice it by missing heartbeats.
func (w *Worker) joinGossip(view discovery.ClusterView) {
	if w.gossip != nil {
		return
	}
	if view.GossipKey && len(w.cfg.GossipKey) == 0 {
		return // the cluster's gossip is encrypted, and this worker has no key
	}
	var seeds []string
	for _, m := range view.Masters {
		if m.Gossip != "" { // unknown while a master is unreachable
			seeds = append(seeds, m.Gossip)
		}
	}
	g, err := w.openGossip()
	if err != nil {
		w.log.Warn("gossip not started, masters rely on heartbeats", "error", err)
		return
	}
	g.Join(seeds)
	w.gossip = g
	if w.cfg.GossipKeyShared {
		w.wg.Go(func() { join.FollowGossipKeys(w.ctx, w.log, w.cfg.Credentials, g) })
	}
}

func (w *Worker) openGossip() (*membership.Gossip, error) {
	profile, err := membership.ProfileByName(w.cfg.GossipProfile)
	if err != nil {
		return nil, err
	}
	host := w.cfg.Spark.Host
	return membership.Start(membership.Config{
		Label: membership.Label, BindAddr: w.bindAddress(), AdvertiseAddr: host, Key: w.cfg.GossipKey, Profile: profile,
		Logger: w.log,
		Meta: membership.Meta{
			Role: membership.RoleWorker, ID: w.id, Host: host, SparkPort: uint16(w.Port()),
			WebUIPort: uint16(w.ui.Port()),
		},
	})
}
