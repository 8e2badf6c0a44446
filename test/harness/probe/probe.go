// Package probe measures whether a cluster is of use: it runs a user's command again and again, and
// records how long each run takes.
package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// ErrWrongOutput means that a command has succeeded with a wrong result, which no fault excuses.
var ErrWrongOutput = errors.New("wrong output")

// Command is a shell script that prints the value of $WORD, which differs for each run.
type Command struct {
	Name    string
	Account *reference.Account
	Script  string
	Timeout time.Duration
}

// Job returns the smallest job: one task on any worker.
func Job(a *reference.Account, timeout time.Duration) Command {
	return Command{Name: "job", Account: a, Script: `exec clusterctl run --name probe -- echo "$WORD"`,
		Timeout: timeout}
}

// Result is one run of a command.
type Result struct {
	Start, End time.Time
	Err        error
}

// Took returns the duration of the run.
func (r Result) Took() time.Duration { return r.End.Sub(r.Start) }

// Run runs the command once.
func (c Command) Run(ctx context.Context) Result {
	ctx, cancel := context.WithTimeoutCause(ctx, c.Timeout, fmt.Errorf("no result within %v", c.Timeout))
	defer cancel()
	start := time.Now()
	word := fmt.Sprint(start.UnixNano())
	out, err := c.Account.Try(ctx, "WORD="+word+"\n"+c.Script)
	if err == nil && out != word {
		err = fmt.Errorf("%w: got %q, want %q", ErrWrongOutput, out, word)
	}
	return Result{Start: start, End: time.Now(), Err: err}
}

// Series is a command that is repeated.
type Series struct {
	Command
	stop    context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	results []Result
}

// Repeat starts a run now and after each interval, with at most a number of runs at a time.
func (c Command) Repeat(ctx context.Context, interval time.Duration, parallel int) *Series {
	starting, stop := context.WithCancel(ctx)
	s, slots := &Series{Command: c, stop: stop}, make(chan struct{}, parallel)
	s.running.Go(func() {
		for ok := true; ok; ok = delay.For(starting, interval) {
			select {
			case slots <- struct{}{}:
				s.running.Go(func() { s.Once(ctx); <-slots })
			default:
			}
		}
	})
	return s
}

// Once adds a run to the series, and waits for its result. A run that ctx interrupts is not recorded.
func (s *Series) Once(ctx context.Context) Result {
	r := s.Run(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() == nil {
		s.results = append(s.results, r)
	}
	return r
}

// Stop waits for the runs in progress, and returns all results.
func (s *Series) Stop() []Result {
	s.stop()
	s.running.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.results)
}
