package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/chaos/gray"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// quorumRows run on the reference deployment, and need root.
func quorumRows() []Row {
	row := func(name, title, goal string, measure func(*siteBench)) Row {
		return Row{Name: "quorum-" + name, Title: title, Goal: goal, Limit: time.Hour,
			Run: func(ctx context.Context, b *Bench) ([]Line, error) { return b.onSite(ctx, measure) }}
	}
	return []Row{
		row("tail", "SIGKILL of the leader after random restarts and transfers -> the first registration accepted",
			"p99 <= 50 ms, max <= 250 ms", (*siteBench).failoverTail),
		row("alone", "quorum-tail without workers, whose reconnection competes with the election for this host's CPU",
			"p99 <= 50 ms, max <= 250 ms", (*siteBench).failoverTailWithoutWorkers),
		row("rolling", "restarts of all masters without pauses, under REST submissions",
			"no error, longest wait <= 0.5 s", (*siteBench).rollingRestart),
		row("far", "clusterctl over a round trip of 600 ms", "it works", (*siteBench).distantClient),
		row("gray", "a gray failure of the leader -> the slowest job that is submitted while it lasts",
			"<= 5 s, and no executor lost", (*siteBench).grayFailures),
		row("dns", "DNS down, with a SIGKILL and a restart of the leader halfway", "no effect", (*siteBench).dnsOutage),
		row("delay", "80 ms between the masters", "no election", (*siteBench).delayedMasters),
		row("busy", "more spinning processes than cores", "no election", (*siteBench).overload),
	}
}

// siteBench measures one row on the reference deployment.
type siteBench struct {
	*Bench
	t     scope.T
	site  *gray.Site
	lines []Line
}

func (b *Bench) onSite(ctx context.Context, measure func(*siteBench)) ([]Line, error) {
	if err := netns.Available(); err != nil {
		return nil, err
	}
	s := &siteBench{Bench: b}
	failures := scope.Run(ctx, func(line string) { b.Say("    %s", line) }, func(t scope.T) {
		config := reference.Config{Releases: []spark.Release{b.Release}, Cores: 8, Clusterd: b.Binary, Keep: b.Keep}
		s.t, s.site = t, gray.On(t, reference.Start(t, config))
		s.site.AwaitHealthy()
		measure(s)
	})
	return s.lines, errors.Join(failures...)
}

func (s *siteBench) must(err error)    { scope.Must(s.t, err) }
func (s *siteBench) add(lines ...Line) { s.lines = append(s.lines, lines...) }

// slowFailover is the duration above which a round's terms are printed, by which it can be found in the masters' logs.
const slowFailover = 100 * time.Millisecond

// failoverTail leaves the masters with connections to processes that have exited, before each kill.
func (s *siteBench) failoverTail() {
	ctx, rng, rounds := s.t.Context(), rand.New(rand.NewPCG(1, 1)), 10*s.Kills
	driver := client.AppConfig{Host: s.site.TestIP(), Auth: s.site.SparkAuth()}
	progress := s.progress(rounds)
	var all Samples
	for len(all) < rounds {
		for range rng.IntN(3) {
			switch m := s.site.Masters[rng.IntN(len(s.site.Masters))]; rng.IntN(3) {
			case 0:
				s.must(restart(m))
			case 1:
				s.must(errors.Join(m.Term(ctx), m.Start()))
			default:
				s.must(s.site.TransferLeadership(ctx, m))
			}
			s.site.AwaitHealthy()
		}
		before := s.site.AwaitHealthy()
		took, err := failoverOnce(ctx, s.site.Cluster, driver, killed)
		s.must(err)
		after := s.site.AwaitHealthy()
		if took > slowFailover {
			s.Say("    %.0f ms from %s in term %d to %s in term %d", ms(took), before.Leader, before.Term, after.Leader,
				after.Term)
		}
		all = append(all, took)
		progress(len(all))
	}
	s.add(all.Line(ours, Bounds{P99: 50 * time.Millisecond}),
		Most("the slowest round", "max_ms", "ms", ms(all.Percentile(100)), 250, rounds))
}

func (s *siteBench) failoverTailWithoutWorkers() {
	for _, w := range s.site.Workers {
		s.must(w.Term(s.t.Context()))
	}
	s.site.Workers = nil
	s.failoverTail()
}

// rollingRestart stops each master as soon as systemctl restart would have returned for the previous one.
func (s *siteBench) rollingRestart() {
	ctx, stop := context.WithCancel(s.t.Context())
	var submitting sync.WaitGroup
	var waits Samples
	failed := 0
	submitting.Go(func() {
		for n := 0; delay.For(ctx, 10*time.Millisecond); n++ {
			began := time.Now()
			if err := s.submitOnce(n); err != nil {
				s.Say("    %v", err)
				failed++
			}
			waits = append(waits, time.Since(began))
		}
	})
	for range s.Losses {
		for _, m := range s.site.Masters {
			s.site.Restart(m)
		}
	}
	stop()
	submitting.Wait()
	s.add(waits.Line(fmt.Sprintf("submissions during %d restarts", s.Losses*len(s.site.Masters)), Bounds{}),
		Most("the longest wait", "max_ms", "ms", ms(waits.Percentile(100)), 500, len(waits)),
		zero("errors", "errors", failed))
}

// submitOnce tries each master once, beginning with the n-th. Like spark-submit, it continues with the next
// only if a master's connection fails.
func (s *siteBench) submitOnce(n int) (err error) {
	servers := s.site.RESTServers(s.site.Ana.Token)
	for i := range servers {
		_, err = client.Submit(s.t.Context(), servers[(n+i)%len(servers)], s.site.PendingDriver(), "")
		if !errors.As(err, new(*url.Error)) {
			break
		}
	}
	return err
}

func (s *siteBench) distantClient() {
	network := s.site.Net()
	undo, err := network.Delay([]*netns.Host{s.site.Ana.Host.Link()}, network.Hosts(), 600*time.Millisecond)
	s.must(err)
	defer func() { s.must(undo()) }()
	for _, command := range []string{"worker list", "status", "env", "run -- true", "run --detach -- true"} {
		var all Samples
		for range s.Jobs {
			began := time.Now()
			s.site.Ana.Output("clusterctl " + command)
			all = append(all, time.Since(began))
		}
		s.add(all.Line("clusterctl "+command, Bounds{}))
	}
}
