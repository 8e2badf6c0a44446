package cluster

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// AddMaster prepares a further master, which joins by the others' gossip. An existing master that
// does not run gets new ports and keeps its disk.
func (c *Cluster) AddMaster(id string) (*Master, error) {
	p, err := proc.Ports(portsPerMaster)
	if err != nil {
		return nil, err
	}
	m := &Master{ID: id}
	m.setPorts(p)
	if m.host, err = hostFor(c.net, id); err != nil {
		return nil, err
	}
	if err := c.DropMaster(id); err != nil {
		return nil, err
	}
	m.Member = c.newMaster(m)
	c.Masters = append(c.Masters, m)
	return m, nil
}

// MoveMasters moves masters, by id, to other addresses of loopback. None may run. They keep their
// disks and ports, and know the others' new addresses; workers and jobs do not.
func (c *Cluster) MoveMasters(to map[string]string) error {
	for _, m := range c.Masters {
		if m.Running() {
			return fmt.Errorf("move the masters: %s runs", m.ID)
		}
		if ip, ok := to[m.ID]; ok {
			m.host.loop = ip
		}
	}
	for _, m := range c.Masters {
		m.Member = c.newMaster(m)
	}
	return nil
}

// DropMaster removes a master that will not run again from the list.
func (c *Cluster) DropMaster(id string) error {
	if m := c.Master(id); m != nil && m.Running() {
		return fmt.Errorf("drop master %s: it runs", id)
	}
	c.Masters = slices.DeleteFunc(c.Masters, func(m *Master) bool { return m.ID == id })
	return nil
}

// DataDir returns the directory of a master's log and snapshots.
func (c *Cluster) DataDir(m *Master) string {
	return cmp.Or(m.dataDir, filepath.Join(c.Run.Dir, "data", m.ID))
}

// Wipe removes the data of a master, which must not run.
func (c *Cluster) Wipe(m *Master) error {
	if m.Running() {
		return fmt.Errorf("wipe master %s: it runs", m.ID)
	}
	return os.RemoveAll(c.DataDir(m))
}

const portsPerMaster = 5

func (m *Master) setPorts(p []int) {
	m.port, m.rest, m.web, m.rpc, m.gossip = p[0], p[1], p[2], p[3], p[4]
}
