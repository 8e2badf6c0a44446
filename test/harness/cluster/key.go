package cluster

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/membership"
)

// gossipArgs returns arguments that give all members of a cluster on a Net one new key. Without a
// key gossip is limited to loopback.
func gossipArgs(c Config) ([]string, error) {
	if c.Net == nil || c.Secure {
		return nil, nil
	}
	path := filepath.Join(c.Run.Dir, "gossip.key")
	if err := os.WriteFile(path, []byte(membership.GenerateKey()+"\n"), 0o600); err != nil {
		return nil, fmt.Errorf("write the cluster's gossip key: %w", err)
	}
	return []string{"--gossip-key-file", path}, nil
}
