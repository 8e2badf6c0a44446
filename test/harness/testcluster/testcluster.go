// Package testcluster runs masters inside a test process, on loopback. Tests of real processes use
// test/harness/cluster instead.
//
// The master and its configuration are type parameters, because the tests of package master use this
// package, so it cannot import that one.
package testcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// Master is a running master.
type Master interface {
	Leading() bool
	Close() error
}

// Member has the identity and the ports of one master. It keeps them across restarts.
type Member struct {
	ID, DataDir         string
	RPCPort, GossipPort int
	Join                []string // gossip addresses of the members so far
}

// Address returns the address of a port of the cluster.
func Address(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// SparkSettings returns the default settings of a master that binds any free ports on loopback.
func SparkSettings() (config.Master, error) {
	host, anyPort := "127.0.0.1", 0
	return config.LoadMaster(config.MasterFlags{Host: &host, Port: &anyPort, WebUIPort: &anyPort, RESTPort: &anyPort},
		config.Env{})
}

// Cluster is a set of masters of type M with configurations of type C.
type Cluster[C any, M Master] struct {
	Configs map[string]C // by ID; a change applies at the next Start
	Running map[string]M // by ID

	dir       string
	seeds     []string
	configure func(Member) C
	open      func(C) (M, error)
}

// New returns a cluster with the members m1 to mN, none of which is running. Their data directories
// are in dir.
func New[C any, M Master](
	dir string, n int, configure func(Member) C, open func(C) (M, error),
) (*Cluster[C, M], error) {
	c := &Cluster[C, M]{Configs: map[string]C{}, Running: map[string]M{}, dir: dir, configure: configure, open: open}
	if n == 0 {
		return c, nil
	}
	ports, err := proc.Ports(n)
	for _, port := range ports {
		c.seeds = append(c.seeds, Address(port))
	}
	for i, port := range ports {
		err = errors.Join(err, c.Add("m"+strconv.Itoa(i+1), port))
	}
	return c, err
}

// Add configures a member without starting it. With gossip port 0 it binds any port, and later members
// do not join through it.
func (c *Cluster[C, M]) Add(id string, gossipPort int) error {
	ports, err := proc.Ports(1)
	if err != nil {
		return err
	}
	if gossipPort != 0 && !slices.Contains(c.seeds, Address(gossipPort)) {
		c.seeds = append(c.seeds, Address(gossipPort))
	}
	c.Configs[id] = c.configure(Member{ID: id, DataDir: filepath.Join(c.dir, id), RPCPort: ports[0],
		GossipPort: gossipPort, Join: slices.Clone(c.seeds)})
	return nil
}

// IDs returns the IDs of all members in order.
func (c *Cluster[C, M]) IDs() []string { return slices.Sorted(maps.Keys(c.Configs)) }

// Masters returns the running masters in the order of their IDs.
func (c *Cluster[C, M]) Masters() (masters []M) {
	for _, id := range slices.Sorted(maps.Keys(c.Running)) {
		masters = append(masters, c.Running[id])
	}
	return masters
}

// Start starts members. It does not wait for a leader.
func (c *Cluster[C, M]) Start(ids ...string) error {
	for _, id := range ids {
		m, err := c.open(c.Configs[id])
		if err != nil {
			return fmt.Errorf("start %s: %w", id, err)
		}
		c.Running[id] = m
	}
	return nil
}

// Stop stops a running master, and keeps its data directory.
func (c *Cluster[C, M]) Stop(id string) error {
	defer delete(c.Running, id)
	return c.Running[id].Close()
}

// Close stops all running masters.
func (c *Cluster[C, M]) Close() (err error) {
	for _, id := range slices.Sorted(maps.Keys(c.Running)) {
		err = errors.Join(err, c.Stop(id))
	}
	return err
}

// AwaitLeader waits until a master leads, and returns its ID. If want is false, it waits until none does.
func (c *Cluster[C, M]) AwaitLeader(ctx context.Context, want bool) (string, error) {
	for {
		leader := ""
		for id, m := range c.Running {
			if m.Leading() {
				leader = id
			}
		}
		if (leader != "") == want {
			return leader, nil
		}
		if !delay.For(ctx, 5*time.Millisecond) { // no event reports that the leader is ready
			return "", fmt.Errorf("the leader is %q, want a leader: %t: %w", leader, want, ctx.Err())
		}
	}
}
