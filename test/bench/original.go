package bench

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

// scala returns the Scala version of the Spark release.
func (b *Bench) scala() string {
	if b.Release.Major() >= 4 {
		return "2.13"
	}
	return "2.12"
}

// withOriginal calls f with a cluster of Spark's own Master and Workers, all of which are alive.
func (b *Bench) withOriginal(ctx context.Context, c original.Config, f func(*original.Cluster) error) error {
	return b.withRun(func(run *proc.Run) error {
		c.Run, c.Release = run, b.Release
		cl, err := original.New(c)
		if err != nil {
			return err
		}
		if err := cl.Start(); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		if err := cl.WaitWhole(ctx); err != nil {
			return err
		}
		return f(cl)
	})
}

// firstAccepted registers simulated drivers until a master accepts one, and returns when. A STANDBY
// of Spark ignores registrations. A real driver repeats them every 20 s, this one at least every
// 0.5 s.
func (b *Bench) firstAccepted(ctx context.Context, masters []string) (time.Time, error) {
	table, err := traffic.TableOf(b.scala())
	if err != nil {
		return time.Time{}, err
	}
	for ctx.Err() == nil {
		at, err := registerOnce(ctx, table, masters)
		if err == nil || !errors.Is(err, context.DeadlineExceeded) {
			return at, err
		}
	}
	return time.Time{}, fmt.Errorf("no master of %v has taken a registration: %w", masters, ctx.Err())
}

func registerOnce(ctx context.Context, table *releases.Table, masters []string) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	app, err := client.NewApp(client.AppConfig{Table: table})
	if err != nil {
		return time.Time{}, err
	}
	defer app.Close()
	_, at, err := app.Register(ctx, "bench", masters, 5*time.Millisecond)
	if err != nil {
		return at, err
	}
	return at, app.Unregister()
}

// originalFailovers measures both kinds of failover of Spark's own Master: a restart with its state
// in files, at once after the kill, and a standby that ZooKeeper elects. There are no workers or
// applications to recover, which is the best case.
func (b *Bench) originalFailovers(ctx context.Context) ([]Line, error) {
	files, err1 := b.originalRestarts(ctx)
	standby, err2 := b.originalStandby(ctx, syscall.SIGKILL, b.Originals)
	return []Line{
		files.Line(b.Release.String()+", files, restarted at once", Bounds{}),
		standby.Line(b.Release.String()+", ZooKeeper and a standby", Bounds{}),
	}, errors.Join(err1, err2)
}

func (b *Bench) originalRestarts(ctx context.Context) (s Samples, err error) {
	err = b.withOriginal(ctx, original.Config{Recover: true}, func(c *original.Cluster) error {
		for range 2*b.Originals + 1 {
			if _, err := b.firstAccepted(ctx, []string{c.Master.Spark()}); err != nil { // warm-up
				return err
			}
			began := time.Now()
			if err := c.Master.Kill(); err != nil {
				return err
			}
			if err := c.Master.Start(); err != nil {
				return err
			}
			at, err := b.firstAccepted(ctx, []string{c.Master.Spark()})
			if err != nil {
				return err
			}
			s = append(s, at.Sub(began))
		}
		return nil
	})
	return s, err
}

// originalStandby measures failovers after a signal to the master that is ALIVE.
func (b *Bench) originalStandby(ctx context.Context, fault syscall.Signal, rounds int) (s Samples, err error) {
	err = b.withOriginal(ctx, original.Config{Standby: true}, func(c *original.Cluster) error {
		for i := range rounds {
			took, err := b.standbyOnce(ctx, c, fault)
			if err != nil {
				return err
			}
			s = append(s, took)
			b.Say("    %s with ZooKeeper: %s ms (%d of %d)", b.Release, millis(took), i+1, rounds)
		}
		return nil
	})
	return s, err
}

func (b *Bench) standbyOnce(ctx context.Context, c *original.Cluster, fault syscall.Signal) (time.Duration, error) {
	limit, cancel := context.WithTimeout(ctx, 4*time.Minute)
	defer cancel()
	if err := c.WaitWhole(limit); err != nil {
		return 0, err
	}
	leader, _, err := c.Leader(limit)
	if err != nil {
		return 0, err
	}
	var left []string
	for _, m := range c.Masters {
		if m != leader {
			left = append(left, m.Spark())
		}
	}
	began := time.Now()
	if err := leader.Process().Signal(fault); err != nil {
		return 0, err
	}
	at, err := b.firstAccepted(limit, left)
	if err != nil {
		return 0, err
	}
	return at.Sub(began), errors.Join(leader.Kill(), leader.Start())
}

// killOriginal kills the master that is ALIVE.
func killOriginal(ctx context.Context, c *original.Cluster) (*original.Master, error) {
	m, _, err := c.Leader(ctx)
	if err != nil {
		return nil, err
	}
	return m, m.Kill()
}
