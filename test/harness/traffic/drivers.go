package traffic

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Drivers are simulated applications. They start at a constant rate, run for up to 8 s, and then
// unregister or only disconnect.
type Drivers struct {
	Target
	table *releases.Table
	rng   *rand.Rand
	// environment is that of executors on real workers; nil with simulated workers.
	environment map[string]string

	wg    sync.WaitGroup
	stop  context.CancelFunc
	limit chan struct{}

	ports atomic.Int64

	mu    sync.Mutex
	waits []time.Duration // from the first registration to the answer
}

// maxDrivers is how many run at a time. Without a leader they only wait for an answer.
const maxDrivers = 150

// registrationRetry is far below Spark's 20 s. With less, the authentications of the waiting drivers would
// take all the CPU time of a restarted master.
const registrationRetry = time.Second

// StartDrivers starts as many drivers each second, which speak as the Spark build of table.
func StartDrivers(ctx context.Context, t Target, table *releases.Table, perSecond int) *Drivers {
	return (&Drivers{Target: t, table: table}).start(ctx, perSecond)
}

// idleJava stands in for the JVM of an executor.
const idleJava = `#!/bin/sh
[ "$1" != -version ] || exec echo 'openjdk version "1.8.0"'
exec sleep 1d
`

// StartDriversOnRealWorkers is StartDrivers for a release that the real workers have. One driver per second
// requests executors, which are processes that only sleep.
func StartDriversOnRealWorkers(ctx context.Context, t Target, r spark.Release, perSecond int) (*Drivers, error) {
	scala := "2.13"
	if r.Major() < 4 {
		scala = "2.12"
	}
	table, err := TableOf(scala)
	home := filepath.Join(t.Cluster.Run.Dir, "idle-java")
	if err := errors.Join(err, os.MkdirAll(home+"/bin", 0o755),
		os.WriteFile(home+"/bin/java", []byte(idleJava), 0o755)); err != nil {
		return nil, err
	}
	d := &Drivers{Target: t, table: table, environment: map[string]string{"JAVA_HOME": home}}
	return d.start(ctx, perSecond), nil
}

func (d *Drivers) onRealWorkers() bool { return d.environment != nil }

func (d *Drivers) start(ctx context.Context, perSecond int) *Drivers {
	d.rng, d.limit = d.random(3), make(chan struct{}, maxDrivers)
	ctx, d.stop = context.WithCancel(ctx)
	d.wg.Go(func() {
		tick := time.NewTicker(time.Second / time.Duration(perSecond))
		defer tick.Stop()
		for n := 0; ; n++ {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			select {
			case <-ctx.Done():
				return
			case d.limit <- struct{}{}:
			}
			one := driver{
				Drivers: d, name: fmt.Sprintf("simulated-%d", n), cores: d.rng.IntN(4),
				lifetime: between(d.rng, 200*time.Millisecond, 8*time.Second), unregisters: d.rng.IntN(5) > 0,
			}
			if d.onRealWorkers() && n%perSecond != 0 {
				one.cores = 0
			}
			d.wg.Go(func() {
				defer func() { <-d.limit }()
				if err := one.run(ctx); err != nil {
					d.Problem("driver %s: %v", one.name, err)
				}
			})
		}
	})
	return d
}

// Stop ends all drivers and waits for it.
func (d *Drivers) Stop() {
	d.stop()
	d.wg.Wait()
}

// Wait returns a quantile of the times that drivers waited for the answer to their registration,
// once they are stopped.
func (d *Drivers) Wait(quantile float64) time.Duration {
	if len(d.waits) == 0 {
		return 0
	}
	slices.Sort(d.waits)
	return d.waits[int(quantile*float64(len(d.waits)-1))].Round(time.Millisecond)
}

// driver is one of them.
type driver struct {
	*Drivers
	name        string
	cores       int // the most executors it wants, of one core each
	lifetime    time.Duration
	unregisters bool

	addr  string
	id    string
	early []messages.Message // about executors, before the id was known
}

// Every driver has a port that none had before, from a range that nothing else on the machine uses:
// Linux would reuse a port at once, when the application of the previous driver may still be
// active.
const (
	firstPort = 18000
	lastPort  = 32000
)

func (d *driver) listen() (app *client.App, err error) {
	for range 100 {
		port := firstPort + int(d.ports.Add(1))%(lastPort-firstPort)
		app, err = client.NewApp(client.AppConfig{Table: d.table, Cores: d.cores, Host: d.Host, Port: port,
			Auth: d.Auth, Environment: d.environment, Observe: d.observe})
		if err == nil {
			return app, nil
		}
	}
	return nil, err
}

func (d *driver) run(ctx context.Context) error {
	app, err := d.listen()
	if err != nil {
		return err
	}
	began := time.Now()
	d.addr = app.Address()
	d.Recorder.Register(d.name)
	_, at, err := app.Register(ctx, d.name, d.masters(), registrationRetry)
	if err == nil {
		d.mu.Lock()
		d.waits = append(d.waits, at.Sub(began))
		d.mu.Unlock()
		delay.For(ctx, d.lifetime)
		if d.unregisters {
			d.Recorder.Unregister(d.name)
			_ = app.Unregister() // without a connection it is unknown whether a master got it
		}
	}
	d.Recorder.Disconnect(d.name)
	return app.Close()
}

// observe records a message of a master. It is called for one at a time.
func (d *driver) observe(from *rpcenv.Peer, m messages.Message) {
	switch m := m.(type) {
	case *messages.RegisteredApplication:
		d.Recorder.Answered(d.name, m.AppID)
		if d.id == "" {
			d.id = m.AppID
			for _, e := range d.early {
				d.executor(e)
			}
			d.early = nil
		}
	case *messages.ApplicationRemoved:
		d.Recorder.Removed(d.name, fmt.Sprintf("%s, from %s (connection opened by the driver: %t) to %s", m.Reason,
			from.Address(), from.Dialled(), d.addr))
	case *messages.ExecutorAdded, *messages.ExecutorUpdated:
		if d.id == "" {
			d.early = append(d.early, m)
			return
		}
		d.executor(m)
	}
}

func (d *driver) executor(m messages.Message) {
	r := d.Recorder
	switch m := m.(type) {
	case *messages.ExecutorAdded:
		r.ExecutorAdded(d.id, m.ID, m.WorkerID, r.Exact())
	case *messages.ExecutorUpdated:
		switch {
		// The start on a real worker is known from its log, which may lose the last line of a killed agent.
		case m.State == messages.ExecutorRunning && !d.onRealWorkers():
			r.ExecutorRunning(d.id, m.ID, r.Exact())
		case m.State.Finished():
			r.ExecutorEnded(d.id, m.ID, m.State.String(), r.Exact())
		}
	}
}
