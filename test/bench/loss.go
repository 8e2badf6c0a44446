package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

// The rows here measure when a worker that stops answering is DEAD, and when the last executor was
// placed on it. Applications register meanwhile, each of which wants an executor on every worker.
//
// Masters quarantine a worker that is lost often, so each is used at most lossesEach times, and
// there is a new cluster after lossWorkers * lossesEach rounds. A new leader declares no worker
// lost during its grace period, which the rows wait for.
const (
	lossWorkers = 4
	lossesEach  = 2
	grace       = 10 * time.Second
	// placeInterval is the time between two applications, which is the precision of the last
	// placement.
	placeInterval = 100 * time.Millisecond

	workerTimeout = time.Minute // the default of spark.worker.timeout
	lossGoal      = "DEAD within 4 s after spark.worker.timeout; no new executor on it after 2 s"
)

var (
	deadBounds   = Bounds{P99: workerTimeout + 4*time.Second}
	placedBounds = Bounds{P99: 2 * time.Second}
)

// silence makes a worker stop answering, and undoes that.
type silence struct {
	do, undo func(w *cluster.Worker) error
}

var stopped = silence{
	do:   func(w *cluster.Worker) error { return w.Stop() },
	undo: func(w *cluster.Worker) error { return w.Cont() },
}

// losses are times since the worker stopped answering.
type losses struct{ dead, placed Samples }

func (b *Bench) oursLosses(ctx context.Context, cfg cluster.Config, s silence) (l losses, err error) {
	cfg.Workers, cfg.Homes = lossWorkers, []spark.Release{b.Release}
	cfg.Cores, cfg.Memory = 256, 256<<10 // enough for executors that end slowly
	table, err := traffic.TableOf(b.scala())
	if err != nil {
		return l, err
	}
	progress := b.progress(b.Losses)
	for done := 0; done < b.Losses; {
		err := b.withCluster(ctx, cfg, func(c *cluster.Cluster) error {
			if err := sleep(ctx, grace); err != nil {
				return err
			}
			for i := 0; i < lossWorkers*lossesEach && done < b.Losses; i++ {
				if err := l.round(ctx, c, c.Workers[i%lossWorkers],
					client.AppConfig{Host: driverHost(cfg), Table: table, Cores: lossWorkers}, s); err != nil {
					return fmt.Errorf("round %d: %w", done+1, err)
				}
				done++
				progress(done)
			}
			return nil
		})
		if err != nil {
			return l, err
		}
	}
	return l, nil
}

func (l *losses) round(ctx context.Context, c *cluster.Cluster, w *cluster.Worker, driver client.AppConfig,
	s silence) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	v, err := c.WaitWhole(ctx)
	if err != nil {
		return err
	}
	placing, err := startPlacing(ctx, c, w.ID, driver)
	if err != nil {
		return err
	}
	defer placing.close()
	if err := client.Poll(ctx, "an executor on "+w.ID, placing.placedAfter(time.Time{})); err != nil {
		return err
	}
	began := time.Now()
	if err := s.do(w); err != nil {
		return err
	}
	at, err := deadAt(ctx, v.Master.Web(), w.ID)
	placing.close()
	if back := s.undo(w); err != nil || back != nil {
		return errors.Join(err, back)
	}
	if placing.err != nil {
		return placing.err
	}
	l.dead = append(l.dead, at.Sub(began))
	l.placed = append(l.placed, max(0, placing.latest().Sub(began)))
	return nil
}

// deadAt waits until a worker is DEAD or removed, and returns when.
func deadAt(ctx context.Context, web, id string) (time.Time, error) {
	err := client.Poll(ctx, id+" to be DEAD", func(ctx context.Context) error {
		b, err := client.ReadMaster(ctx, web)
		if err != nil {
			return err
		}
		if w, ok := b.Worker(id); ok && w.State != "DEAD" {
			return fmt.Errorf("it is %s", w.State)
		}
		return nil
	})
	return time.Now(), err
}

// placing registers applications one after the other, and records when one got an executor on a
// worker.
type placing struct {
	worker string
	driver client.AppConfig
	stop   context.CancelFunc
	wg     sync.WaitGroup
	err    error // of the loop; to be read after close

	mu   sync.Mutex
	last time.Time
}

func startPlacing(ctx context.Context, c *cluster.Cluster, worker string, driver client.AppConfig) (*placing, error) {
	java, err := idleJava(c.Run)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	driver.Environment = map[string]string{"JAVA_HOME": java}
	p := &placing{worker: worker, stop: stop, driver: driver}
	var masters []string
	for _, m := range c.Masters {
		masters = append(masters, m.Spark())
	}
	p.wg.Go(func() {
		for ctx.Err() == nil {
			if err := p.one(ctx, masters); err != nil && ctx.Err() == nil {
				p.err = err
				return
			}
		}
	})
	return p, nil
}

// one registers an application that wants an executor on every worker, for the time of
// placeInterval.
func (p *placing) one(ctx context.Context, masters []string) error {
	app, err := client.NewApp(p.driver)
	if err != nil {
		return err
	}
	defer app.Close()
	if _, _, err := app.Register(ctx, "placing", masters, placeInterval); err != nil {
		return err
	}
	if sleep(ctx, placeInterval) != nil {
		return nil // the round has ended
	}
	for _, e := range app.Placements() {
		if e.WorkerID == p.worker {
			p.mu.Lock()
			p.last = e.At
			p.mu.Unlock()
		}
	}
	return app.Unregister()
}

func (p *placing) latest() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}

func (p *placing) placedAfter(t time.Time) func(context.Context) error {
	return func(context.Context) error {
		if !p.latest().After(t) {
			return errors.New("none yet")
		}
		return nil
	}
}

func (p *placing) close() { p.stop(); p.wg.Wait() }

// idleJava makes a Java home whose java only sleeps, so that executors cost nothing.
func idleJava(run *proc.Run) (home string, err error) {
	home = filepath.Join(run.Dir, "idle-java")
	if err := os.MkdirAll(filepath.Join(home, "bin"), 0o755); err != nil {
		return "", fmt.Errorf("make a Java home of idle executors: %w", err)
	}
	return home, writeScript(filepath.Join(home, "bin", "java"), "#!/bin/sh\nexec sleep 600\n")
}

func writeScript(path, text string) error {
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		return fmt.Errorf("write a script: %w", err)
	}
	return nil
}

func (l losses) lines(subject string) []Line {
	return []Line{l.dead.Line(subject+", DEAD", deadBounds),
		l.placed.Line(subject+", last executor given to it", placedBounds)}
}

func workerFreezeRow(ctx context.Context, b *Bench) ([]Line, error) {
	l, err := b.oursLosses(ctx, cluster.Config{}, stopped)
	lines := l.lines(ours)
	if !b.Original {
		return lines, err
	}
	s, err2 := b.originalLoss(ctx)
	return append(lines, s.Line(b.Release.String()+", DEAD", Bounds{})), errors.Join(err, err2)
}

// originalLoss measures one loss of Spark's own Worker by its own Master.
func (b *Bench) originalLoss(ctx context.Context) (s Samples, err error) {
	err = b.withOriginal(ctx, original.Config{Workers: 1}, func(c *original.Cluster) error {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
		defer cancel()
		before, err := client.ReadMaster(ctx, c.Web())
		if err != nil {
			return err
		}
		b.Say("    %s: a worker is frozen", b.Release)
		began := time.Now()
		if err := c.Workers[0].Stop(); err != nil {
			return err
		}
		at, err := deadAt(ctx, c.Web(), before.Workers[0].ID)
		if err != nil {
			return err
		}
		s = append(s, at.Sub(began))
		return nil
	})
	return s, err
}
