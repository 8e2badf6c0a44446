package worker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/firesteel/firesteel/internal/limits"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/worker/guard"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/shuffle"
	"github.com/firesteel/firesteel/worker/workdir"
)

// openWorkDir prepares the work directory, cleans up after killed workers, and starts the guard and
// the launcher.
func (w *Worker) openWorkDir() error {
	if err := workdir.Prepare(w.cfg.Spark.WorkDir); err != nil {
		return err
	}
	guardConfig := guard.Config{Logger: w.log}
	records, err := workdir.Open(w.cfg.Spark.WorkDir, w.id, w.log)
	if err != nil {
		w.log.Warn("no records in the work directory, nothing is cleaned up", "error", err)
	} else {
		w.records = records
		w.removeLeftovers()
		guardConfig.Incarnation, guardConfig.Records = records.Incarnation(), records.ProcessRecords()
	}
	if w.guard, err = guard.New(guardConfig); err != nil {
		return err
	}
	w.launcher = process.NewLauncher(w.guard)
	return nil
}

// closeWorkDir is called after everything that the worker has started or made has ended or been
// removed.
func (w *Worker) closeWorkDir() error {
	var errs []error
	if w.launcher != nil {
		w.launcher.Close()
	}
	if w.guard != nil {
		errs = append(errs, w.guard.Close())
	}
	if w.records != nil {
		errs = append(errs, w.records.Close())
	}
	return errors.Join(errs...)
}

// removeLeftovers kills the processes of killed workers of this work directory, and removes their
// scratch directories in the background.
func (w *Worker) removeLeftovers() {
	leftovers, err := w.records.Leftovers()
	if err != nil {
		w.log.Warn("search for killed workers failed", "dir", w.cfg.Spark.WorkDir, "error", err)
	}
	for _, l := range leftovers {
		log := w.log.With("worker", l.WorkerID, "pid", l.PID)
		if l.SameMachine {
			n, err := guard.Sweep(l.ProcessRecords, l.Incarnation)
			if err != nil {
				log.Warn("processes of a killed worker may still be running", "error", err)
			}
			log.Info("cleaning up after a killed worker", "processes", n)
			w.metrics.KilledOrphans(n)
		}
		w.wg.Go(func() {
			defer l.Release()
			if w.cfg.Spark.Cleanup.Enabled && !launch.RemoveScratch(w.ctx, l.Scratch, w.log.Warn) {
				return // tried again later
			}
			if err := l.Forget(); err != nil {
				log.Warn("records of a killed worker not removed", "error", err)
			}
		})
	}
}

// runCleanup cleans the work directory until the worker stops.
func (w *Worker) runCleanup() {
	if w.records == nil {
		return
	}
	if !w.cfg.Spark.Cleanup.Enabled {
		w.touchRecords()
		return
	}
	c := &cleaner{
		records: w.records, settings: w.cfg.Spark.Cleanup, inUse: w.inUse, diskSpace: readDiskSpace,
		removeLeftovers: w.removeLeftovers, deleted: w.metrics.Deleted, dir: w.cfg.Spark.WorkDir, log: w.log,
	}
	c.run(w.ctx)
}

// touchRecords shows workers on other machines, which cannot see this one's lock, that it is alive.
func (w *Worker) touchRecords() {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		select {
		case <-w.ctx.Done():
			return
		case now := <-ticker.C:
			if err := w.records.Touch(now); err != nil {
				w.log.Warn("records in the work directory not written", "error", err)
			}
		}
	}
}

// inUse reports whether an application or driver is running on this worker.
func (w *Worker) inUse(name string) bool { return w.executors.InUse(name) || w.drivers.InUse(name) }

// startShuffleService starts Spark's external shuffle service, if it is enabled.
func (w *Worker) startShuffleService(ctx context.Context) error {
	settings := w.cfg.Spark.Shuffle
	if !settings.Enabled {
		return nil
	}
	home, err := w.homes.ForShuffleService(settings.Home)
	if err != nil {
		return fmt.Errorf("%w: %w", shuffle.ErrUnavailable, err)
	}
	properties := map[string]string{}
	for _, key := range w.cfg.Spark.Conf.Keys() {
		properties[key], _ = w.cfg.Spark.Conf.Raw(key)
	}
	secret := w.cfg.Spark.Auth.Newest("")
	if w.cfg.Spark.Auth.Several() {
		if settings.Port, secret, err = w.startShuffleRelay(settings.Port); err != nil {
			return err
		}
		for _, key := range []string{"spark.ssl.rpc.enabled", "spark.network.crypto.enabled",
			"spark.authenticate.enableSaslEncryption"} {
			properties[key] = "false" // between the relay and the service, on this machine
		}
	}
	w.shuffle, err = shuffle.Start(ctx, shuffle.Config{
		Settings: settings, Home: home, Host: w.cfg.Spark.Host, Env: w.cfg.Env, Properties: properties,
		AuthSecret: secret, LocalDirs: w.cfg.Spark.LocalDirs, Dir: w.executors.ScratchRoot(), Launcher: w.launcher,
		Logger: w.log,
	})
	return err
}

// startShuffleRelay starts what lets programs with different secrets use the shuffle service. It
// returns the port and the secret for the service itself.
func (w *Worker) startShuffleRelay(port int) (inner int, secret string, err error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, "", fmt.Errorf("%w: %w", shuffle.ErrUnavailable, err)
	}
	service := free.Addr().String()
	free.Close()
	ln, err := rpc.Listen("shuffle service", w.bindAddress(), port, 0)
	if err != nil {
		return 0, "", fmt.Errorf("%w: with several secrets each worker of a machine needs a port of its own: %w",
			shuffle.ErrUnavailable, err)
	}
	secret = rand.Text()
	w.relay = shuffle.StartRelay(shuffle.RelayDeps{
		Listener: limits.ListenAuthenticated(ln, limits.Connections(0.4, 10_000), "shuffle service", w.log),
		Auth:     w.auth, Owner: w.ownerOf, Service: service, Secret: secret, Log: w.log,
	})
	return free.Addr().(*net.TCPAddr).Port, secret, nil
}

// ownerOf returns whose an application is that has had executors here since this worker started.
// Where there are no users, those from before belong to nobody as well.
func (w *Worker) ownerOf(appID string) (owner string, known bool) {
	v, known := w.owners.Load(appID)
	owner, _ = v.(string)
	return owner, known || !w.cfg.Spark.Auth.HasUsers()
}
