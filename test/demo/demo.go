package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Config configures [Run].
type Config struct {
	Out  io.Writer
	Keep bool // keep the cluster running at the end
	// Brief shows one application and one failover instead of the tour.
	Brief bool
	// In supplies the response to the offer to keep the cluster running. The offer is made only if
	// In and Out are terminals.
	In io.Reader
}

// timeout is the time for the whole demo on a slow machine.
const timeout = 15 * time.Minute

var twoCores = map[string]string{"spark.cores.max": "2"}

type demo struct {
	printer
	cfg      Config
	run      *proc.Run
	cluster  *cluster.Cluster
	releases []spark.Release
	time     timeline
}

// Run runs the demo. An error means FAIL. It stops all processes, unless the cluster is kept.
func Run(ctx context.Context, cfg Config) error {
	d := &demo{printer: printer{out: cfg.Out, terminal: isTerminal(cfg.Out), began: time.Now()}, cfg: cfg}
	err := d.show(ctx)
	if d.run == nil {
		return err
	}
	if err == nil && (cfg.Keep || d.offerToKeep(ctx)) {
		if err = d.keep(ctx); err == nil {
			return nil
		}
	}
	interrupted := ctx.Err() != nil
	if err = errors.Join(err, d.end()); err != nil && !interrupted {
		return fmt.Errorf("%w\n  the logs are in %s", err, d.run.Dir)
	}
	return errors.Join(err, os.RemoveAll(d.run.Dir))
}

func (d *demo) show(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if d.cfg.Brief {
		return d.story(ctx)
	}
	return d.tour(ctx)
}

// inOrder runs steps until one fails.
func inOrder(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// start starts the cluster, and prints the address of its web UI.
func (d *demo) start(ctx context.Context) (err error) {
	if d.run, err = proc.NewRun(""); err != nil {
		return err
	}
	return d.during(ctx, "starting the cluster", func(ctx context.Context) error {
		binary, err := cluster.Build(ctx, d.binDir())
		if err != nil {
			return err
		}
		d.cluster, err = cluster.New(cluster.Config{Binary: binary, Run: d.run, Workers: 2, Homes: d.releases,
			Cores: 4, Outlive: d.cfg.Keep || d.interactive(), MasterArgs: cluster.ConnectArgs})
		if err != nil {
			return err
		}
		if err := d.cluster.Start(); err != nil {
			return err
		}
		v, err := d.cluster.WaitWhole(ctx)
		if err != nil {
			return err
		}
		d.say("started 3 masters and 2 workers; %s is the leader", v.Leader)
		follower := d.cluster.Masters[0] // its address keeps working when the leader is killed
		if follower == v.Master {
			follower = d.cluster.Masters[1]
		}
		d.say("web UI: %s", follower.Web())
		return nil
	})
}

// restart restarts the killed master and waits until it is in the quorum again.
func (d *demo) restart(ctx context.Context) error {
	if err := d.cluster.Start(); err != nil {
		return err
	}
	return d.during(ctx, "restarting the killed master", func(ctx context.Context) error {
		v, err := d.cluster.WaitWhole(ctx)
		if err == nil {
			d.say("restarted the killed master; the quorum has %d masters again", len(v.Masters))
		}
		return err
	})
}

// end stops the cluster and checks that no process is left behind.
func (d *demo) end() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	defer d.run.Sweep()
	if d.cluster == nil {
		return nil
	}
	if err := d.cluster.Stop(ctx); err != nil {
		return err
	}
	d.say("stopped the cluster")
	return nil
}
