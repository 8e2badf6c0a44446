package health

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestOutcomes(t *testing.T) {
	t.Parallel()
	for want, err := range map[outcome]error{
		responded: nil, notProbed: ErrNoPing, betweenAgents: ErrRestarting, reaped: ErrExited, refused: errRefused,
		timedOut: syscall.EHOSTUNREACH, notSent: &net.DNSError{}, outOfResources: syscall.EMFILE,
	} {
		if got := outcomeOf(err, promptResponse); got != want {
			t.Errorf("%v: outcome = %d, want %d", err, got, want)
		}
		if running := want == responded || want == betweenAgents; Answered(err) != running {
			t.Errorf("Answered(%v) = %t, want %t", err, !running, running)
		}
	}
	if got := outcomeOf(nil, promptResponse+1); got != respondedLate {
		t.Errorf("slow response: outcome = %d, want %d", got, respondedLate)
	}
}

func TestProbeOnce(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.freeze("w1")
		if err := c.monitor.ProbeOnce(c.ctx, c.worker("w1")); fmt.Sprint(err) != "no response within 1s" {
			t.Errorf("error = %v, want no response within 1s", err)
		}
		for _, want := range []error{nil, errRefused, &net.DNSError{UnwrapErr: context.DeadlineExceeded}} {
			c.answer = func() error { return want }
			if err := c.monitor.ProbeOnce(c.ctx, c.worker("w2")); !errors.Is(err, want) {
				t.Errorf("error = %v, want %v", err, want)
			}
		}
		c.pass()
		c.checkAvoids("after the probes")
	})
}

func TestProbesThatProveNothingAreIgnored(t *testing.T) {
	for name, x := range map[string]struct {
		heartbeat, stall, termEnds bool // during the probe
		result                     error
		want                       outcome
	}{
		"timeout":                {result: errTimeout, want: timedOut},
		"heartbeat":              {heartbeat: true, result: errTimeout},
		"end of the term":        {termEnds: true, result: errTimeout},
		"timeout during a stall": {stall: true, result: errTimeout},
		"refusal during a stall": {stall: true, result: errRefused, want: refused},
	} {
		t.Run(name, func(t *testing.T) {
			stepwise(t, func(t *testing.T, c *testCluster) {
				ctx, cancel := context.WithCancel(c.ctx)
				defer cancel()
				if x.stall {
					c.monitor.clock.tick() // and no other tick follows
				}
				w := c.monitor.workers["w1"]
				c.monitor.examine(ctx, w, probeTimeout, func(context.Context) error {
					time.Sleep(probeTimeout)
					if x.heartbeat {
						c.monitor.Heard("w1")
					}
					if x.termEnds {
						cancel()
					}
					return x.result
				})
				if w.probe.outcome != x.want {
					t.Errorf("outcome = %d, want %d", w.probe.outcome, x.want)
				}
			})
		})
	}
}

func TestFrequentHints(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		logged := c.watchLog()
		c.answer = func() error { return syscall.EMFILE }
		for range 7 {
			c.monitor.Hint(c.ctx, "w1")
			time.Sleep(recheckDelay / 3)
		}
		if got := c.probeCount(); got != 3 {
			t.Errorf("%d probes, want 3", got)
		}
		logged("this master cannot send probes to a worker")
	})
}

func TestSilentWorkerIsProbedWithPauses(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.makeUnreachable()
		for _, want := range []int{1, 2} {
			time.Sleep(recheckDelay / 2)
			c.pass()
			if got := c.probeCount(); got != want {
				t.Errorf("%d probes, want %d", got, want)
			}
		}
	})
}

func TestResponseToAPingIsAMessage(t *testing.T) {
	stepwise(t, func(t *testing.T, c *testCluster) {
		c.reregister("w1", func(w *fsm.Worker) { w.Incarnation, w.Kind = "2", fsm.WorkerJVM })
		c.monitor.deps.Ping, c.latency = c.probe, 1400*time.Millisecond
		c.pass()
		if got := c.monitor.LastHeard("w1"); !got.Equal(time.Now()) {
			t.Errorf("last heard %s ago, want now", time.Since(got))
		}
	})
}

func TestLargeClustersAreCheckedLessOften(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]string{1: "1s 300ms", 500: "5s 500ms", 2000: "15s 2s"} {
		m := &Monitor{workers: map[string]*tracked{}, census: census{silent: n}}
		for _, id := range workerIDs(n) {
			m.workers[id] = nil
		}
		if got := fmt.Sprint(m.checkPause(sendPing), m.checkPause(sendProbe)); got != want {
			t.Errorf("%d silent workers: pauses between pings and between probes = %s, want %s", n, got, want)
		}
	}
}
