package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Cluster is the answer to GET /v1/cluster.
type Cluster struct {
	ClusterID string   `json:"clusterId"`
	Term      uint64   `json:"term"`
	Leader    string   `json:"leader"` // id; empty without a leader
	Masters   []Master `json:"masters"`
	Problem   string   `json:"problem"` // why there is no leader, or what the masters lost when they were set back

	Healthy          bool `json:"healthy"`          // all members of the quorum are, as far as the leader knows
	FailureTolerance int  `json:"failureTolerance"` // how many voters may fail now
}

// Master is one master as another one reports it.
type Master struct {
	ID     string `json:"id"`
	Spark  string `json:"spark"`
	Web    string `json:"web"`
	RPC    string `json:"rpc"`
	Gossip string `json:"gossip"`
	Leader bool   `json:"leader"`
	Alive  bool   `json:"alive"`
	Member bool   `json:"member"` // of the quorum
	Voter  bool   `json:"voter"`

	Healthy bool `json:"healthy"`
}

// ReadCluster reads the masters' membership from any port of a master that speaks HTTP,
// http://host:port.
func ReadCluster(ctx context.Context, base string) (Cluster, error) {
	return get[Cluster](ctx, base+"/v1/cluster")
}

// Alive returns how many masters are alive.
func (c Cluster) Alive() int {
	n := 0
	for _, m := range c.Masters {
		if m.Alive {
			n++
		}
	}
	return n
}

// Has reports whether a master is known and alive.
func (c Cluster) Has(id string) bool {
	return slices.ContainsFunc(c.Masters, func(m Master) bool { return m.ID == id && m.Alive })
}

// Quorum lists the members' ids, those without a vote in brackets, such as "m1 m2 m3 (m4)".
func (c Cluster) Quorum() string {
	var all []string
	for _, m := range c.Masters {
		switch {
		case m.Voter:
			all = append(all, m.ID)
		case m.Member:
			all = append(all, "("+m.ID+")")
		}
	}
	return strings.Join(all, " ")
}

func (c Cluster) String() string {
	var all []string
	for _, m := range c.Masters {
		state := "dead"
		if m.Alive {
			state = "alive"
		}
		all = append(all, m.ID+" "+state)
	}
	return fmt.Sprintf("term %d, leader %q, masters %s, quorum %s, tolerating %d",
		c.Term, c.Leader, strings.Join(all, ", "), c.Quorum(), c.FailureTolerance)
}

// Digest is the answer to GET /v1/digest: a hash of the replicated state at an index of the log.
type Digest struct {
	Index  uint64 `json:"index"`
	Digest string `json:"digest"`
}

// ReadDigest reads the digest of a master's state from its web UI, http://host:port.
func ReadDigest(ctx context.Context, web string) (Digest, error) {
	return get[Digest](ctx, web+"/v1/digest")
}

// Executor is an entry of GET /v1/executors: an executor that has not ended, as far as the master
// knows.
type Executor struct {
	App    string `json:"app"`
	ID     int    `json:"id"`
	Worker string `json:"worker"`
	Cores  int    `json:"cores"`
	Memory int    `json:"memory"`
	State  string `json:"state"`
}

// ReadExecutors reads the executors from a master's web UI, http://host:port. The answer may be
// stale.
func ReadExecutors(ctx context.Context, web string) ([]Executor, error) {
	return readExecutors(ctx, web, "")
}

// ReadExecutorsLinearizable is ReadExecutors with a linearizable read.
func ReadExecutorsLinearizable(ctx context.Context, web string) ([]Executor, error) {
	return readExecutors(ctx, web, linearizable)
}

func readExecutors(ctx context.Context, web, query string) ([]Executor, error) {
	doc, err := get[struct {
		Executors []Executor `json:"executors"`
	}](ctx, web+"/v1/executors"+query)
	return doc.Executors, err
}

// linearizable asks for a read that includes all that was acknowledged before it began.
const linearizable = "?consistency=linearizable"

// ReadMasterLinearizable is ReadMaster with a linearizable read.
func ReadMasterLinearizable(ctx context.Context, web string) (MasterState, error) {
	return get[MasterState](ctx, web+"/json/"+linearizable)
}
