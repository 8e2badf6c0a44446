package workers

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/spark/wire"
)

// agentRetryDelay is the pause before an agent is asked again that may just have taken over the port.
const agentRetryDelay = 50 * time.Millisecond

// probeSupervisor finds out why a Firesteel worker accepted a connection and did not speak Spark's RPC; cause
// is the error of that. A supervisor without an agent greets, as does a reaper, while an agent waits for its client.
// The port may pass from one to the other at any moment, so both are tried at once.
func (p *Prober) probeSupervisor(ctx context.Context, w *fsm.Worker, cause error) error {
	var both sync.WaitGroup
	defer both.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, 2)
	both.Go(func() { results <- readGreeting(ctx, w) })
	both.Go(func() {
		err := cause
		for try := 0; try < 3 && err != nil && delay.For(ctx, agentRetryDelay); try++ {
			err = p.probeAgent(ctx, w)
		}
		results <- err
	})
	for range cap(results) {
		err := <-results
		if health.Answered(err) || errors.Is(err, health.ErrExited) || errors.Is(err, syscall.ECONNREFUSED) {
			return err
		}
	}
	return cause
}

// readGreeting returns health.ErrRestarting if the supervisor of this incarnation greets on the worker's
// port, and health.ErrExited if its reaper does. It never returns nil.
func readGreeting(ctx context.Context, w *fsm.Worker) error {
	conn, err := resolve.Dial(ctx, wire.Address{Host: w.Host, Port: w.Port}.String())
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	const maxGreeting = 64
	got, err := bufio.NewReader(io.LimitReader(conn, maxGreeting)).ReadBytes('\n')
	switch {
	case err != nil:
		return err
	case bytes.Equal(got, rpc.RestartGreeting(w.Incarnation)):
		return health.ErrRestarting
	case bytes.Equal(got, rpc.ExitGreeting(w.Incarnation)):
		return health.ErrExited
	}
	return errors.New("unexpected greeting")
}
