package trial

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// Fault is a kind of fault.
type Fault struct {
	Name string
	// OfWorker reports whether it hits a worker. Otherwise only masters are unreachable.
	OfWorker bool

	inject func(*Site) (undo func() error, err error)
}

// The faults. A paused host is also cut off, as its kernel would not respond either. The kernels of
// paused masters do respond.
var (
	MastersCut         = Fault{Name: "masters cut from all workers", inject: cutFromMasters(driverHost, executorHost)}
	ClientCut          = Fault{Name: "client cut from the masters", inject: cutFromMasters(loginHost)}
	MastersPaused      = Fault{Name: "masters paused", inject: pauseMasters}
	MastersDown        = Fault{Name: "masters down", inject: killMasters}
	DriverHostCut      = Fault{Name: "drivers' host cut off", OfWorker: true, inject: isolate(driverHost)}
	ExecutorHostCut    = Fault{Name: "executors' host cut off", OfWorker: true, inject: isolate(executorHost)}
	DriverHostPaused   = Fault{Name: "drivers' host paused", OfWorker: true, inject: pauseHost(driverHost)}
	ExecutorHostPaused = Fault{Name: "executors' host paused", OfWorker: true, inject: pauseHost(executorHost)}

	DriverHostFirewall   = Fault{Name: "firewall on the drivers' host", OfWorker: true, inject: reject(driverHost)}
	ExecutorHostFirewall = Fault{Name: "firewall on the executors' host", OfWorker: true, inject: reject(executorHost)}
)

// Endure injects a fault for a duration, and returns the jobs' results when the cluster has
// recovered.
func (s *Site) Endure(ctx context.Context, f Fault, duration time.Duration) ([]Result, error) {
	undo, err := s.inject(f)
	if err != nil {
		return nil, err
	}
	delay.For(ctx, duration)
	if err := undo(); err != nil {
		return nil, err
	}
	// A worker kills the work that the masters have given up only when it reaches them again.
	rejoining, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	if err := s.awaitWorkers(rejoining, time.Now()); err != nil {
		return nil, err
	}
	return s.observe(ctx)
}

// Outlast injects a fault, and returns the jobs' results when they make progress in spite of it.
func (s *Site) Outlast(ctx context.Context, f Fault) ([]Result, error) {
	undo, err := s.inject(f)
	if err != nil {
		return nil, err
	}
	results, err := s.observe(ctx)
	return results, errors.Join(err, undo())
}

func (s *Site) inject(f Fault) (undo func() error, err error) {
	if err := s.Check(); err != nil && f.OfWorker {
		return nil, fmt.Errorf("the fault would miss its target: %w", err)
	}
	return f.inject(s)
}

func (s *Site) observe(ctx context.Context) ([]Result, error) {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	err := s.await(ctx, "round", evidenceRounds, time.Now())
	return s.results(), err
}

// healing returns the function that ends the cuts that begin now. It fails if a long cut had no
// effect.
func (s *Site) healing() func() error {
	began := time.Now()
	return func() error {
		dropped, err := s.network.Net().Heal()
		// A client of stock Spark has nothing to send to its Master.
		if err == nil && dropped == 0 && !s.stock && time.Since(began) >= 10*time.Second {
			return errors.New("the cut has dropped no packet")
		}
		return err
	}
}

func cutFromMasters(names ...string) func(*Site) (func() error, error) {
	return func(s *Site) (func() error, error) {
		var hosts []*netns.Host
		for _, name := range names {
			hosts = append(hosts, s.network.Host(name).Link())
		}
		return s.healing(), s.network.Net().Cut(s.masters, hosts)
	}
}

func isolate(name string) func(*Site) (func() error, error) {
	return func(s *Site) (func() error, error) {
		return s.healing(), s.network.Net().Isolate(s.network.Host(name).Link())
	}
}

func reject(name string) func(*Site) (func() error, error) {
	return func(s *Site) (func() error, error) {
		return s.healing(), s.network.Net().RejectInbound(s.network.Host(name).Link())
	}
}

func pauseHost(name string) func(*Site) (func() error, error) {
	return func(s *Site) (func() error, error) {
		heal, cutErr := isolate(name)(s)
		resume, err := pause(s.network.Host(name).Link())
		return func() error { return errors.Join(heal(), resume()) }, errors.Join(cutErr, err)
	}
}

func pauseMasters(s *Site) (func() error, error) { return pause(s.masters...) }
func killMasters(s *Site) (func() error, error)  { return s.startMasters, s.killMasters() }

// pause stops every process of some hosts.
func pause(hosts ...*netns.Host) (resume func() error, err error) {
	var stopped []int
	resume = func() (err error) {
		for _, pid := range stopped {
			err = errors.Join(err, signal(pid, syscall.SIGCONT))
		}
		return err
	}
	for _, h := range hosts {
		for more := true; more; { // a process may have started another one
			pids, err := processesOf(h)
			if err != nil {
				return resume, err
			}
			pids = slices.DeleteFunc(pids, func(pid int) bool { return slices.Contains(stopped, pid) })
			stopped, more = append(stopped, pids...), len(pids) > 0
			for _, pid := range pids {
				if err := signal(pid, syscall.SIGSTOP); err != nil {
					return resume, err
				}
			}
		}
	}
	return resume, nil
}

// signal sends a signal to a process, unless that has exited.
func signal(pid int, s syscall.Signal) error {
	if err := syscall.Kill(pid, s); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("signal process %d: %w", pid, err)
	}
	return nil
}

// processesOf returns the processes in a host's network namespace, and an error if there is none.
func processesOf(h *netns.Host) (pids []int, err error) {
	namespace, err := h.Place(proc.Config{}).Namespace.Stat()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == os.Getpid() { // threads of this process enter the hosts
			continue
		}
		own, err := os.Stat(filepath.Join("/proc", e.Name(), "ns", "net"))
		if err == nil && os.SameFile(own, namespace) {
			pids = append(pids, pid)
		}
	}
	if len(pids) == 0 {
		return nil, fmt.Errorf("no process found on host %v", h)
	}
	return pids, nil
}
