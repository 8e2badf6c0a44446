package health

import (
	"context"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestOwnFailureDoesNotCountAgainstWorkers(t *testing.T) {
	for name, fault := range map[string]struct {
		err    error
		silent fsm.WorkerState // after spark.worker.timeout
	}{
		"no descriptors": {os.NewSyscallError("socket", syscall.EMFILE), fsm.WorkerAlive},
		"no ports":       {os.NewSyscallError("connect", syscall.EADDRNOTAVAIL), fsm.WorkerDead},
		"failed look-up": {&net.DNSError{IsTemporary: true}, fsm.WorkerDead},
		"slow look-up":   {&net.DNSError{UnwrapErr: context.DeadlineExceeded}, fsm.WorkerDead},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := newTestCluster(t, "healthy", "silent")
				defer c.stop()
				c.answer, c.latency = func() error { return fault.err }, promptResponse
				c.heartbeat("healthy")
				time.Sleep(10 * time.Second)
				c.monitor.CheckID(c.ctx, "healthy")
				time.Sleep(45 * time.Second)
				if c.monitor.Avoided("healthy") || !c.monitor.Avoided("silent") || len(c.allLosses()) > 0 ||
					c.record("silent").SuspectedSince != 0 {
					t.Errorf("losses %v, healthy worker avoided: %t", c.allLosses(), c.monitor.Avoided("healthy"))
				}
				time.Sleep(10 * time.Second)
				if c.state("healthy") != fsm.WorkerAlive || c.state("silent") != fault.silent {
					t.Errorf("losses %v", c.allLosses())
				}
			})
		})
	}
}
