package bench

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"syscall"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

// workerKind is what a fleet simulates.
type workerKind string

const (
	stockWorkers     workerKind = "stock"
	firesteelWorkers workerKind = "Firesteel"
)

// workersPerProcess keeps a process below 20,000 descriptors. A stock Spark Worker needs five.
const workersPerProcess = 2500

// fleet is a cluster with simulated workers in separate processes, and simulated drivers in this one.
type fleet struct {
	*cluster.Cluster
	kind      workerKind
	drivers   *traffic.Population
	program   string   // test/cmd/simworkers
	args      []string // common to all of its processes
	processes []*proc.Process
	size      int
}

// withFleet calls f with three masters that have no workers yet.
func (b *Bench) withFleet(ctx context.Context, kind workerKind, f func(*fleet) error) error {
	program, err := cluster.BuildProgram(ctx, b.Dir, "./test/cmd/simworkers")
	if err != nil {
		return err
	}
	return b.withCluster(ctx, cluster.Config{}, func(c *cluster.Cluster) error {
		ports, err := proc.Ports(1)
		if err != nil {
			return err
		}
		fl := &fleet{Cluster: c, kind: kind, program: program, args: []string{
			"-scala", b.scala(), "-port", strconv.Itoa(ports[0]), "-stock=" + strconv.FormatBool(kind == stockWorkers),
		}}
		for _, m := range c.Masters {
			fl.args = append(fl.args, "-master", m.Spark()+","+m.RPC())
		}
		if fl.drivers, err = traffic.NewPopulation(ctx, survivors(c, nil), b.scala(), 0); err != nil {
			return err
		}
		defer fl.drivers.Close()
		return f(fl)
	})
}

// String returns the number and the kind of the workers.
func (f *fleet) String() string { return fmt.Sprintf("%d %s workers", f.size, f.kind) }

var workersRegistered = regexp.MustCompile(`^workers registered`)

// growTo adds workers, and waits until they are registered.
func (f *fleet) growTo(ctx context.Context, size int) error {
	for f.size < size {
		count := min(size-f.size, workersPerProcess)
		p, err := f.Run.Start(proc.Config{Name: "simworkers", Path: f.program,
			Args: append([]string{"-first", strconv.Itoa(f.size), "-count", strconv.Itoa(count)}, f.args...)})
		if err != nil {
			return err
		}
		f.processes, f.size = append(f.processes, p), f.size+count
		if _, err := p.WaitFor(ctx, workersRegistered); err != nil {
			return err
		}
	}
	return nil
}

// killWorkers kills all workers at once.
func (f *fleet) killWorkers() (err error) {
	for _, p := range f.processes {
		err = errors.Join(err, p.Signal(syscall.SIGKILL))
	}
	return err
}

// lostWorkers returns how often a leader has removed a worker, including one that has registered again.
func (f *fleet) lostWorkers() (n int) {
	for _, m := range f.Masters {
		for _, p := range f.Run.Started(m.Process().Name) {
			n += len(p.Find(workerLost))
		}
	}
	return n
}
