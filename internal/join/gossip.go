package join

import (
	"context"
	"log/slog"

	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/authority"
)

// FollowGossipKeys installs the cluster's keys in a member of gossip, now and whenever they change,
// until ctx ends. The member must have been started with one of them.
func FollowGossipKeys(ctx context.Context, log *slog.Logger, c *authority.Credentials, g *membership.Gossip) {
	for {
		changed := c.Watch()
		var keys [][]byte
		for _, text := range c.Bundle().GossipKeys {
			key, err := membership.ParseKey([]byte(text))
			if err != nil {
				log.Error("gossip key not used", "error", err)
				continue
			}
			keys = append(keys, key)
		}
		if err := g.SetKeys(keys); err != nil {
			log.Error("gossip keys not changed", "error", err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
