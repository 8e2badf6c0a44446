package traffic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/test/harness/client"
)

// SubmitConfig configures [Submit].
type SubmitConfig struct {
	REST, Masters []string // http://host:port of the masters' REST servers, and host:port of their Spark ports
	Scala         string   // version of the Spark build that RPC clients and workers speak as: "2.12" or "2.13"
	Version       string   // of Spark, in submissions by REST
	RPC           bool     // submit as Spark's own client does, not by REST
	// Fresh uses a new client for every submission: by REST a new connection, by RPC one that asks
	// all masters, as spark-submit does. Otherwise each client keeps its connection to one master.
	Fresh    bool
	InFlight int // clients, each with one submission at a time
	Cores    int // of each driver; 0 is 1
	// Workers are simulated. They report a driver FINISHED as soon as it is launched. Without them
	// drivers wait.
	Workers int
	// The measurement takes Measure after a warm-up of Warm. Each ends earlier after Most, or
	// WarmMost, submissions unless that is 0.
	Warm, Measure  time.Duration
	WarmMost, Most int
	// Began and Ended, if set, are called at the begin and the end of the measurement.
	Began, Ended func()
}

// SubmitResult is the outcome of [Submit].
type SubmitResult struct {
	Drivers   int               // submitted during the measurement, and launched if there are workers
	Failed    int               // submissions that were refused or not answered
	First     error             // of the failures
	Before    int               // drivers submitted during the warm-up
	Took      time.Duration     // of the measurement
	ClientCPU time.Duration     // of this process
	Latency   [][]time.Duration // from a request to its answer, by the index of the master that answered first
	Launch    []time.Duration   // from a request to the driver's launch at a worker
}

// Rate returns drivers per second.
func (r SubmitResult) Rate() float64 { return float64(r.Drivers) / r.Took.Seconds() }

// All returns the latencies of all masters.
func (r SubmitResult) All() []time.Duration { return slices.Concat(r.Latency...) }

var errNoMaster = errors.New("no master to submit to")

// Submit measures submissions of cluster-mode drivers.
func Submit(ctx context.Context, c SubmitConfig) (SubmitResult, error) {
	table, err := TableOf(c.Scala)
	if err != nil {
		return SubmitResult{}, err
	}
	masters := len(c.REST)
	if c.RPC {
		masters = len(c.Masters)
	}
	if masters == 0 {
		return SubmitResult{}, errNoMaster
	}
	s := &submitRun{SubmitConfig: c, table: table, masters: masters, launches: newLaunches()}
	workers, err := StartWorkers(ctx, c.Workers, WorkerConfig{Masters: c.Masters, Table: table,
		DriverLaunched: s.launches.add})
	if err != nil {
		return SubmitResult{}, err
	}
	defer closeWorkers(workers)
	return s.run(ctx)
}

// submitRun is one call of Submit.
type submitRun struct {
	SubmitConfig
	table    *releases.Table
	masters  int
	launches *launches

	next, done atomic.Int64 // submissions begun, and completed
	failed     atomic.Int64
	first      atomic.Pointer[error]
	completed  chan struct{} // has a token after a submission
}

// stream is one client with its samples.
type stream struct {
	client  submitter
	latency [][]time.Duration // by master
	launch  []time.Duration
	last    string // id of its last driver
}

func (s *submitRun) run(ctx context.Context) (SubmitResult, error) {
	streams := make([]*stream, s.InFlight)
	defer func() {
		for _, st := range streams {
			if st != nil {
				st.client.close()
			}
		}
	}()
	for i := range streams {
		cl, err := s.client(i)
		if err != nil {
			return SubmitResult{}, err
		}
		streams[i] = &stream{client: cl, latency: make([][]time.Duration, s.masters)}
	}
	s.completed = make(chan struct{}, 1)
	run, stop := context.WithCancel(ctx)
	defer stop()
	var phase atomic.Int32
	var wg sync.WaitGroup
	for _, st := range streams {
		wg.Go(func() { s.stream(run, st, &phase) })
	}
	s.until(run, s.Warm, s.WarmMost)
	call(s.Began)
	phase.Store(1)
	before, beforeFailed, cpu, began := s.done.Load(), s.failed.Load(), processCPU(), time.Now()
	s.until(run, s.Measure, s.Most)
	phase.Store(2)
	r := SubmitResult{
		Drivers: int(s.done.Load() - before), Failed: int(s.failed.Load() - beforeFailed), Before: int(before),
		Took: time.Since(began), ClientCPU: processCPU() - cpu, Latency: make([][]time.Duration, s.masters),
	}
	call(s.Ended)
	stop()
	wg.Wait()
	if e := s.first.Load(); e != nil {
		r.First = *e
	}
	for _, st := range streams {
		r.Launch = append(r.Launch, st.launch...)
		for i := range st.latency {
			r.Latency[i] = append(r.Latency[i], st.latency[i]...)
		}
	}
	if err := ctx.Err(); err != nil {
		return r, err
	}
	return r, s.finished(ctx, streams)
}

// until waits for a time, or for as many submissions if most is not 0.
func (s *submitRun) until(ctx context.Context, d time.Duration, most int) {
	if most == 0 {
		delay.For(ctx, d)
		return
	}
	end := s.done.Load() + int64(most)
	limit := time.NewTimer(d)
	defer limit.Stop()
	for s.done.Load() < end {
		select {
		case <-s.completed:
		case <-limit.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// stream submits one driver after the other. Samples are taken in phase 1, the measurement.
func (s *submitRun) stream(ctx context.Context, st *stream, phase *atomic.Int32) {
	for ctx.Err() == nil {
		began, measured := time.Now(), phase.Load() == 1
		a, launched, err := s.one(ctx, st.client)
		if err != nil {
			if ctx.Err() == nil {
				s.failed.Add(1)
				s.first.CompareAndSwap(nil, &err)
			}
			continue
		}
		st.last = a.ID
		s.done.Add(1)
		select {
		case s.completed <- struct{}{}:
		default:
		}
		if measured && phase.Load() == 1 {
			st.latency[a.Master] = append(st.latency[a.Master], a.At.Sub(began))
			if s.Workers > 0 {
				st.launch = append(st.launch, launched.Sub(began))
			}
		}
	}
}

// one submits a driver, and waits for its launch if there are workers.
func (s *submitRun) one(ctx context.Context, c submitter) (a client.Accepted, launched time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	a, err = c.submit(ctx, int(s.next.Add(1)))
	if err != nil || s.Workers == 0 {
		return a, launched, err
	}
	launched, err = s.launches.wait(ctx, a.ID)
	return a, launched, err
}

// submitTimeout is the time for one submission and its launch.
const submitTimeout = 30 * time.Second

// finished waits until the last driver of every stream is FINISHED, so that masters have handled
// all reports of workers.
func (s *submitRun) finished(ctx context.Context, streams []*stream) error {
	if s.Workers == 0 || len(s.REST) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c := client.NewRESTClient(s.REST[0], false)
	defer c.Close()
	for _, st := range streams {
		for st.last != "" {
			a, err := c.DriverStatus(ctx, st.last)
			if err != nil {
				return fmt.Errorf("wait for driver %s to be FINISHED: %w", st.last, err)
			}
			if a.DriverState == "FINISHED" {
				break
			}
			if !delay.For(ctx, 20*time.Millisecond) {
				return fmt.Errorf("driver %s is %q, not FINISHED: %w", st.last, a.DriverState, ctx.Err())
			}
		}
	}
	return nil
}

// launches matches launches at workers with submissions. Either may come first.
type launches struct {
	mu      sync.Mutex
	at      map[string]time.Time
	waiting map[string]chan time.Time
}

func newLaunches() *launches {
	return &launches{at: map[string]time.Time{}, waiting: map[string]chan time.Time{}}
}

// add records a launch now.
func (l *launches) add(driverID string) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if c, ok := l.waiting[driverID]; ok {
		delete(l.waiting, driverID)
		c <- now
		return
	}
	l.at[driverID] = now
}

// wait waits for the launch of a driver and returns its time.
func (l *launches) wait(ctx context.Context, driverID string) (time.Time, error) {
	l.mu.Lock()
	if at, ok := l.at[driverID]; ok {
		delete(l.at, driverID)
		l.mu.Unlock()
		return at, nil
	}
	c := make(chan time.Time, 1)
	l.waiting[driverID] = c
	l.mu.Unlock()
	select {
	case at := <-c:
		return at, nil
	case <-ctx.Done():
		return time.Time{}, fmt.Errorf("driver %s was not launched: %w", driverID, ctx.Err())
	}
}
