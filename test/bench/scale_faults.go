package bench

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/traffic"
	"golang.org/x/sync/errgroup"
)

const (
	fleetApps = 500 // with executorsOfEach executors each

	firstExecutorLimit = time.Second
	responseLimit      = 500 * time.Millisecond

	// lossWindow is how long after a failover lost workers are counted. It exceeds a new leader's grace
	// period and two probes.
	lossWindow = 12 * time.Second
	// requestPause separates the requests to one interface during a mass failure.
	requestPause = 250 * time.Millisecond
)

// measureFaults kills the leader of a loaded cluster, and then all of its workers.
func measureFaults(ctx context.Context, b *Bench, f *fleet) ([]Line, error) {
	if err := f.growTo(ctx, largeFleet); err != nil {
		return nil, err
	}
	if err := f.drivers.AddApps(ctx, fleetApps, executorsOfEach); err != nil {
		return nil, err
	}
	for f.drivers.Started() < fleetApps*executorsOfEach {
		if err := sleep(ctx, requestPause); err != nil {
			return nil, fmt.Errorf("only %d executors are running: %w", f.drivers.Started(), err)
		}
	}
	b.Say("    executors placed")
	if err := sleep(ctx, b.Measure); err != nil { // the followers catch up, and snapshots are written
		return nil, err
	}
	lines, err := f.footprint(ctx, 0)
	if err != nil {
		return lines, err
	}
	b.Say("    killing the leader")
	failover, err := measureFleetFailover(ctx, b, f)
	if lines = append(lines, failover...); err != nil {
		return lines, err
	}
	b.Say("    killing all workers")
	responses, err := measureMassFailure(ctx, f)
	return append(lines, responses...), err
}

// measureFleetFailover measures the time from a SIGKILL of the leader until a new application has a
// running executor. The master stays down.
func measureFleetFailover(ctx context.Context, b *Bench, f *fleet) ([]Line, error) {
	leader, err := f.WaitLeader(ctx, 0)
	if err != nil {
		return nil, err
	}
	table, err := traffic.TableOf(b.scala())
	if err != nil {
		return nil, err
	}
	app, err := client.NewApp(client.AppConfig{Table: table, Cores: 1})
	if err != nil {
		return nil, err
	}
	defer app.Close()
	began := time.Now()
	if err := leader.Master.Process().Signal(syscall.SIGKILL); err != nil {
		return nil, err
	}
	_, registered, err := app.Register(ctx, "bench", survivors(f.Cluster, leader.Master), time.Millisecond)
	if err != nil {
		return nil, err
	}
	if err := app.WaitRunning(ctx); err != nil {
		return nil, err
	}
	first := Most(f.String()+", leader killed, until a new executor is running", "ms", "ms", ms(time.Since(began)),
		ms(firstExecutorLimit), 1)
	first.Figure += fmt.Sprintf(" (registered after %s ms)", millis(registered.Sub(began)))
	if err := leader.Master.Kill(); err != nil {
		return nil, err
	}
	err = sleep(ctx, lossWindow)
	n := f.lostWorkers()
	lost := Most(f.String()+", workers lost", "workers", "workers", float64(n), 0, 1)
	lost.Goal, lost.Rating = "none", rating(n == 0)
	return []Line{first, lost}, err
}

// probedInterface is a request to a master.
type probedInterface struct {
	name    string
	request func(context.Context) error
}

func interfacesOf(m *cluster.Master, admin clusterpb.AdminClient) []probedInterface {
	page := func(path string) func(context.Context) error {
		return func(ctx context.Context) error { _, err := fetchPage(ctx, m.Web()+path); return err }
	}
	return []probedInterface{
		{"web UI", page("/")}, {"API", page("/v1/workers?limit=100")}, {"/json/", page("/json/")},
		{"clusterctl status", func(ctx context.Context) error {
			_, err := admin.Status(ctx, &clusterpb.ClusterStatusRequest{})
			return err
		}},
	}
}

// measureMassFailure kills all workers, and measures the leader's slowest response on each interface
// until it has removed them.
func measureMassFailure(ctx context.Context, f *fleet) ([]Line, error) {
	leader, err := f.WaitLeader(ctx, 0)
	if err != nil {
		return nil, err
	}
	conn, err := rpc.NewConn(leader.Master.RPC())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	began := time.Now()
	if err := f.killWorkers(); err != nil {
		return nil, err
	}
	interfaces, removed := interfacesOf(leader.Master, clusterpb.NewAdminClient(conn)), make(chan struct{})
	lines := make([]Line, len(interfaces))
	requests, ctx := errgroup.WithContext(ctx)
	for i, in := range interfaces {
		requests.Go(func() error {
			times, err := timeUntil(ctx, removed, in.request)
			lines[i] = Most(fmt.Sprintf("%s killed, slowest response of %s", f, in.name), "max_ms", "ms",
				ms(times.Percentile(100)), ms(responseLimit), len(times))
			return err
		})
	}
	var took time.Duration
	requests.Go(func() error {
		defer close(removed)
		err := f.waitTotals(ctx, func(t *clusterpb.WorkerTotals) bool { return t.GetAlive() == 0 })
		took = time.Since(began)
		return err
	})
	err = requests.Wait()
	return append(lines, Most(f.String()+" killed, until all are removed", "ms", "ms", ms(took), 0, 1)), err
}

// timeUntil repeats a request until done is closed, and returns the response times.
func timeUntil(ctx context.Context, done <-chan struct{}, request func(context.Context) error) (Samples, error) {
	for times := Samples(nil); ; {
		began := time.Now()
		if err := request(ctx); err != nil {
			return times, err
		}
		times = append(times, time.Since(began))
		select {
		case <-done:
			return times, nil
		case <-time.After(requestPause):
		}
	}
}

// waitTotals waits until the leader's totals are as wanted. It polls slowly, to add little load.
func (f *fleet) waitTotals(ctx context.Context, want func(*clusterpb.WorkerTotals) bool) error {
	leader, err := f.WaitLeader(ctx, 0)
	if err != nil {
		return err
	}
	conn, err := rpc.NewConn(leader.Master.RPC())
	if err != nil {
		return err
	}
	defer conn.Close()
	for {
		status, err := clusterpb.NewAdminClient(conn).Status(ctx, &clusterpb.ClusterStatusRequest{})
		if err != nil || want(status.GetWorkers()) {
			return err
		}
		if err := sleep(ctx, requestPause); err != nil {
			return err
		}
	}
}
