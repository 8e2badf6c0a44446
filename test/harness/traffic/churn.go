package traffic

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/test/harness/client"
	"golang.org/x/sys/unix"
)

// ChurnConfig configures [Churn].
type ChurnConfig struct {
	Masters  []string // host:port of their Spark ports
	Scala    string   // version of the Spark build that clients speak as: "2.12" or "2.13"
	Workers  int
	InFlight int           // applications at a time
	Held     int           // further applications that stay, with one executor each
	Warm     time.Duration // before the measurement
	Measure  time.Duration
	Auth     auth.Settings // of workers and applications
	Users    []string      // who submit the applications in turn; may be empty
	// Began and Ended, if set, are called at the begin and the end of the measurement.
	Began, Ended func()
}

// ChurnResult is the outcome of [Churn].
type ChurnResult struct {
	Apps      int           `json:"apps"` // completed during the measurement
	Failed    int           `json:"failed"`
	Took      time.Duration `json:"took"`
	ClientCPU time.Duration `json:"clientCPU"` // of this process
	// RegistrationP99 is the 99th percentile of the time from a driver's first dial to its application ID.
	RegistrationP99 time.Duration `json:"registrationP99"`
}

// Rate returns applications per second.
func (r ChurnResult) Rate() float64 { return float64(r.Apps) / r.Took.Seconds() }

// Churn measures applications that come and go on simulated workers. Each registers, waits until
// its one executor is RUNNING, and unregisters.
func Churn(ctx context.Context, c ChurnConfig) (ChurnResult, error) {
	held, err := NewPopulationFor(ctx, c)
	if err != nil {
		return ChurnResult{}, err
	}
	defer held.Close()
	if err := held.AddApps(ctx, c.Held, 1); err != nil {
		return ChurnResult{}, err
	}
	return held.Churn(ctx, c)
}

// NewPopulationFor starts the workers of a churn, for several measurements.
func NewPopulationFor(ctx context.Context, c ChurnConfig) (*Population, error) {
	return newPopulation(ctx, c.Masters, c.Scala, c.Workers, c.Auth)
}

// Churn is the function [Churn] on these workers.
func (p *Population) Churn(ctx context.Context, c ChurnConfig) (ChurnResult, error) {
	var started, done, failed atomic.Int64
	var registrations latencies
	run, stop := context.WithCancel(ctx)
	defer stop()
	var wg sync.WaitGroup
	for range c.InFlight {
		wg.Go(func() {
			for run.Err() == nil {
				user := ""
				if len(c.Users) > 0 {
					user = c.Users[int(started.Add(1))%len(c.Users)]
				}
				switch err := p.runApp(ctx, user, &registrations); {
				case err == nil:
					done.Add(1)
				case ctx.Err() == nil:
					failed.Add(1)
				}
			}
		})
	}
	delay.For(run, c.Warm)
	call(c.Began)
	registrations.takeP99()
	before, beforeFailed, cpu, began := done.Load(), failed.Load(), processCPU(), time.Now()
	delay.For(run, c.Measure)
	r := ChurnResult{
		Apps: int(done.Load() - before), Took: time.Since(began), ClientCPU: processCPU() - cpu,
		RegistrationP99: registrations.takeP99(),
	}
	call(c.Ended)
	stop()
	wg.Wait()
	r.Failed = int(failed.Load() - beforeFailed) // one that hangs fails after the measurement
	return r, ctx.Err()
}

// latencies collects durations from several goroutines.
type latencies struct {
	mu  sync.Mutex
	all []time.Duration
}

func (l *latencies) add(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, d)
}

// takeP99 returns the 99th percentile of the durations since the previous call, or 0 if there are none.
func (l *latencies) takeP99() time.Duration {
	l.mu.Lock()
	all := l.all
	l.all = nil
	l.mu.Unlock()
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[len(all)*99/100]
}

func call(f func()) {
	if f != nil {
		f()
	}
}

// appTimeout is the time for one application.
const appTimeout = 60 * time.Second

// CompleteApp registers an application, and unregisters it without waiting for an executor.
func (p *Population) CompleteApp(ctx context.Context) error {
	a, err := client.NewApp(client.AppConfig{Table: p.table, Cores: 1, Auth: p.auth})
	if err != nil {
		return err
	}
	defer a.Close()
	ctx, cancel := context.WithTimeout(ctx, appTimeout)
	defer cancel()
	if _, _, err := a.Register(ctx, "completed", p.masters, 20*time.Second); err != nil {
		return err
	}
	return a.Unregister()
}

func (p *Population) runApp(ctx context.Context, user string, registrations *latencies) error {
	ctx, cancel := context.WithTimeout(ctx, appTimeout)
	defer cancel()
	a, err := client.NewApp(client.AppConfig{Table: p.table, Cores: 1, User: user, Auth: p.auth})
	if err != nil {
		return err
	}
	defer a.Close()
	began := time.Now()
	_, at, err := a.Register(ctx, "churn", p.masters, 20*time.Second)
	if err != nil {
		return err
	}
	registrations.add(at.Sub(began))
	if err := a.WaitRunning(ctx); err != nil {
		return err
	}
	return a.Unregister()
}

func processCPU() time.Duration {
	var u unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
