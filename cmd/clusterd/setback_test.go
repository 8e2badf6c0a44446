package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// setBackCluster is three masters whose disks are copied, and set back.
type setBackCluster struct {
	*cluster.Cluster
	t    *testing.T
	ctx  context.Context
	pool *rpc.Pool
}

// Two of three masters get backups of different moments. While one of them is down there is no
// leader, and the others report which one to start. Then the third master leads, which has all
// entries.
func TestMajorityOfMastersSetBack(t *testing.T) {
	t.Parallel()
	binary, err := exec.LookPath("clusterd")
	if err != nil {
		t.Fatal(err)
	}
	run, err := proc.NewRun("")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		run.Sweep()
		_ = os.RemoveAll(run.Dir)
	}()
	run.FailOnCrash(t)
	c := setBackCluster{t: t, pool: rpc.NewPool()}
	defer c.pool.Close()
	c.Cluster, err = cluster.New(cluster.Config{Binary: binary, Run: run, MasterArgs: []string{"--disk-reserve", "1m"}})
	c.must(err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	c.ctx = ctx
	c.must(c.Start())

	m1, m2, m3 := c.Masters[0], c.Masters[1], c.Masters[2]
	first := c.backup(m1)
	c.remembers(m1, m2, m3)
	second := c.backup(m2)
	c.remembers(m2, m3)
	_, err = c.WaitWhole(ctx)
	c.must(err)
	for _, m := range c.Masters {
		c.must(m.Term(ctx))
	}
	for m, old := range map[*cluster.Master]string{m1: first, m2: second} {
		c.must(c.Wipe(m))
		c.must(os.CopyFS(c.DataDir(m), os.DirFS(old)))
	}
	c.must(errors.Join(m2.Start(), m3.Start()))
	c.must(client.Poll(ctx, "the masters to say whom to start", func(ctx context.Context) error {
		for _, v := range c.Views(ctx) {
			if v.Err != nil || v.Leader != "" ||
				!strings.Contains(v.Problem, "from m1; data directory restored from an older backup: m2") {
				return fmt.Errorf("%s says %q, %w", v.Master.ID, v.Problem, errors.Join(v.Err, errNotYet))
			}
		}
		return nil
	}))
	c.must(m1.Start())
	leader, err := c.WaitWhole(ctx)
	c.must(err)
	if leader.Master != m3 {
		t.Errorf("%s leads", leader.Master.ID)
	}
	c.must(client.Poll(ctx, "all votes, and a word of what happened", func(ctx context.Context) error {
		v, err := c.WaitLeader(ctx, 0)
		if err == nil && (v.FailureTolerance != 1 || !strings.Contains(v.Problem, "are lost")) {
			err = fmt.Errorf("%w: %v, %q", errNotYet, v, v.Problem)
		}
		return err
	}))
	c.must(m3.Term(ctx))
	_, err = c.WaitLeader(ctx, leader.Term+1)
	c.must(err)
}

var errNotYet = errors.New("it has not come to that")

func (c setBackCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// backup copies the data directory of a master that is stopped for it.
func (c setBackCluster) backup(m *cluster.Master) (dir string) {
	c.t.Helper()
	_, err := c.WaitWhole(c.ctx)
	c.must(err)
	c.must(m.Term(c.ctx))
	dir = c.t.TempDir()
	c.must(os.CopyFS(dir, os.DirFS(c.DataDir(m))))
	c.must(m.Start())
	return dir
}

// remembers waits until a master has lived on in a later term than that of its backup, and others
// know it.
func (c setBackCluster) remembers(m *cluster.Master, others ...*cluster.Master) {
	c.t.Helper()
	before, err := c.WaitWhole(c.ctx)
	c.must(err)
	c.must(before.Master.Term(c.ctx))
	c.must(before.Master.Start())
	for _, o := range others {
		c.must(client.Poll(c.ctx, fmt.Sprintf("%s to know of %s", o.ID, m.ID), func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			q, err := c.pool.Quorum(o.RPC())
			if err != nil {
				return err
			}
			r, err := q.Progress(ctx, &clusterpb.ProgressRequest{Id: o.ID, Member: m.ID})
			if err == nil && r.GetTerm() <= before.Term {
				err = errNotYet
			}
			return err
		}))
	}
}
