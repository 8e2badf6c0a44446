package membership

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

const (
	// maxPeers bounds the addresses in Config.PeersFile.
	maxPeers = 16
	// peersInterval is the least time between two writes of the list.
	peersInterval = 5 * time.Second
)

// readPeers returns the addresses that this member has stored before its restart. A missing file is
// not an error.
func readPeers(path string) ([]string, error) {
	if path == "" {
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the members known before: %w", err)
	}
	peers := strings.Fields(string(text))
	return peers[:min(len(peers), maxPeers)], nil
}

// choosePeers returns the addresses to store: masters first, then those that are stored already, so
// that the list seldom changes. Members of another cluster are left out. A member with a hostname is
// also stored by that name, which still finds it after all IP addresses have changed.
func choosePeers(own Meta, members []Member, before []string) []string {
	rank := func(m Member) int {
		switch {
		case m.Role == RoleMaster:
			return 0
		case slices.Contains(before, m.Addr):
			return 1
		}
		return 2
	}
	members = slices.DeleteFunc(slices.Clone(members), func(m Member) bool {
		return m.ID == own.ID || m.Leaving || m.ClusterID != "" && own.ClusterID != "" && m.ClusterID != own.ClusterID
	})
	slices.SortStableFunc(members, func(x, y Member) int { return rank(x) - rank(y) })
	var out []string
	for _, m := range members {
		out = append(out, m.Addr)
		if _, port, err := net.SplitHostPort(m.Addr); err == nil && m.Hostname != "" {
			out = append(out, net.JoinHostPort(m.Hostname, port))
		}
	}
	out = out[:min(len(out), maxPeers)]
	slices.Sort(out)
	return slices.Compact(out)
}

// storePeers stores the addresses of known members until Close. While no other member is known, the
// last list stays.
func (g *Gossip) storePeers(peers []string) {
	slices.Sort(peers)
	for {
		changed := g.table.watch()
		now := choosePeers(g.Meta(), g.Members(), peers)
		if len(now) > 0 && !slices.Equal(now, peers) {
			if err := writePeers(g.cfg.PeersFile, now); err != nil {
				g.log.Warn("member addresses not stored", "error", err)
			}
			peers = now
			select {
			case <-time.After(peersInterval): // write several changes at once
			case <-g.ctx.Done():
				return
			}
		}
		select {
		case <-changed:
		case <-g.ctx.Done():
			return
		}
	}
}

// writePeers replaces the file, so that a crash leaves the old or the new one. It is not synced,
// since the member can also start without it.
func writePeers(path string, peers []string) error {
	var text bytes.Buffer
	for _, p := range peers {
		fmt.Fprintln(&text, p)
	}
	return atomicfile.WriteUnsynced(path, text.Bytes(), 0o600)
}
