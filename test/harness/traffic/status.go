package traffic

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/client"
)

// StatusConfig configures [Status].
type StatusConfig struct {
	REST, Masters []string      // http://host:port of the masters' REST servers, and host:port of their Spark ports
	Scala         string        // version of the Spark build that workers speak as: "2.12" or "2.13"
	Version       string        // of Spark, in submissions
	Workers       int           // simulated; no driver fits one
	Waiting       int           // how many drivers wait
	InFlight      int           // requests at a time
	Warm          time.Duration // before the measurement
	Measure       time.Duration
	// Began and Ended, if set, are called at the begin and the end of the measurement.
	Began, Ended func()
}

// StatusResult is the outcome of [Status].
type StatusResult struct {
	Failed    int   // requests without the answer SUBMITTED
	First     error // of the failures
	Took      time.Duration
	ClientCPU time.Duration
	Latency   [][]time.Duration // by the index of the master
}

// Status measures reads of the state of drivers that wait for a worker, by REST from all masters.
func Status(ctx context.Context, c StatusConfig) (StatusResult, error) {
	workers, err := NewPopulation(ctx, c.Masters, c.Scala, c.Workers)
	if err != nil {
		return StatusResult{}, err
	}
	defer workers.Close()
	ids, err := submitWaiting(ctx, c)
	if err != nil {
		return StatusResult{}, err
	}
	run, stop := context.WithCancel(ctx)
	defer stop()
	var measuring atomic.Bool
	var wg sync.WaitGroup
	var mu sync.Mutex
	r := StatusResult{Latency: make([][]time.Duration, len(c.REST))}
	for i := range c.InFlight {
		wg.Go(func() {
			master := i % len(c.REST)
			q := client.NewRESTClient(c.REST[master], false)
			defer q.Close()
			var took []time.Duration
			failed, first := 0, error(nil)
			for run.Err() == nil {
				began := time.Now()
				err := isWaiting(run, q, ids[rand.IntN(len(ids))])
				switch {
				case !measuring.Load() || run.Err() != nil:
				case err != nil:
					failed++
					first = err
				default:
					took = append(took, time.Since(began))
				}
			}
			mu.Lock()
			defer mu.Unlock()
			r.Latency[master] = append(r.Latency[master], took...)
			if r.Failed += failed; first != nil {
				r.First = first
			}
		})
	}
	delay.For(run, c.Warm)
	call(c.Began)
	cpu, began := processCPU(), time.Now()
	measuring.Store(true)
	delay.For(run, c.Measure)
	measuring.Store(false)
	r.Took, r.ClientCPU = time.Since(began), processCPU()-cpu
	call(c.Ended)
	stop()
	wg.Wait()
	return r, ctx.Err()
}

func isWaiting(ctx context.Context, c *client.RESTClient, id string) error {
	a, err := c.DriverStatus(ctx, id)
	if err == nil && a.DriverState != "SUBMITTED" {
		err = fmt.Errorf("driver %s is %q, not SUBMITTED", id, a.DriverState)
	}
	return err
}

// submitWaiting submits drivers that fit no worker, and returns their ids.
func submitWaiting(ctx context.Context, c StatusConfig) ([]string, error) {
	s := &submitRun{SubmitConfig: SubmitConfig{REST: c.REST, Version: c.Version, Cores: 2 * workerCores}}
	ids := make([]string, c.Waiting)
	errs := make([]error, c.InFlight)
	var next atomic.Int64
	var wg sync.WaitGroup
	for i := range c.InFlight {
		wg.Go(func() {
			cl, err := s.submitREST(i)
			if err != nil {
				errs[i] = err
				return
			}
			defer cl.close()
			for n := next.Add(1); n <= int64(len(ids)) && errs[i] == nil; n = next.Add(1) {
				var a client.Accepted
				a, errs[i] = cl.submit(ctx, int(n))
				ids[n-1] = a.ID
			}
		})
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return nil, fmt.Errorf("submit %d drivers that wait: %w", c.Waiting, err)
		}
	}
	return ids, nil
}
