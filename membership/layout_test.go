package membership

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

func TestPeersLayout(t *testing.T) {
	const released = "10.0.0.1:7946\n[fd00::2]:7946\n"
	path := filepath.Join(t.TempDir(), "gossip-peers")
	layouttest.Write(t, path, released)
	peers, err := readPeers(path)
	if err != nil || !slices.Equal(peers, []string{"10.0.0.1:7946", "[fd00::2]:7946"}) {
		t.Fatalf("got %q, %v", peers, err)
	}
	if err := writePeers(path, peers); err != nil {
		t.Fatal(err)
	}
	if got := layouttest.Read(t, path); got != released {
		t.Errorf("written as %q", got)
	}
}

func TestKeyFileLayout(t *testing.T) {
	dir := t.TempDir()
	layouttest.Write(t, filepath.Join(dir, "firesteel", "loopback-gossip.key"),
		"dGhpcnR5LXR3byBieXRlcyBvZiBhIGdvc3NpcCBrZXk=\n")
	if key, err := loadOrCreateKey(dir); err != nil || string(key) != "thirty-two bytes of a gossip key" {
		t.Errorf("got %q, %v", key, err)
	}
}
