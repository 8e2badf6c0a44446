package bench

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/chaos/gray"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/probe"
	"github.com/firesteel/firesteel/test/harness/proc"
)

const (
	grayGoal     = 5 * time.Second
	grayDuration = 8 * time.Second // during which jobs are submitted; the fault lasts until they complete
	probeTimeout = 30 * time.Second
)

// impact is what users see of a fault.
type impact struct {
	jobs                        Samples
	failed, lost, leaderChanges int
}

// measureImpact submits jobs during a function. Another job holds an executor on each worker meanwhile.
func (s *siteBench) measureImpact(into *impact, interval time.Duration, inject func() (undo func()), during func()) {
	ctx, before := s.t.Context(), s.site.AwaitHealthy()
	holder, held := s.holdExecutors()
	undo := inject()
	series := probe.Job(s.site.Bob.Account, probeTimeout).Repeat(ctx, interval, 4)
	during()
	for _, r := range series.Stop() {
		if into.jobs = append(into.jobs, r.Took()); r.Err != nil {
			s.Say("    %v", r.Err)
			into.failed++
		}
	}
	undo()
	after := s.site.AwaitHealthy()
	running, err := client.ReadExecutorsLinearizable(ctx, after.Master.Web())
	s.must(err)
	into.lost += len(slices.DeleteFunc(held, func(e client.Executor) bool { return slices.Contains(running, e) }))
	into.leaderChanges += int(after.Term - before.Term)
	s.must(holder.Signal(syscall.SIGINT))
	s.awaitExecutors(0)
}

func (s *siteBench) holdExecutors() (*proc.Process, []client.Executor) {
	holder, err := s.site.Ana.Start(s.Release, "exec clusterctl run --memory 5g --each 1..2 -- sleep {}d")
	s.must(err)
	return holder, s.awaitExecutors(len(s.site.Workers))
}

func (s *siteBench) awaitExecutors(count int) (all []client.Executor) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	s.must(client.Poll(ctx, fmt.Sprint(count, " running executors"), func(ctx context.Context) (err error) {
		all, err = client.ReadExecutorsLinearizable(ctx, s.site.Masters[0].Web())
		if len(all) != count || slices.ContainsFunc(all, func(e client.Executor) bool { return e.State != "RUNNING" }) {
			return fmt.Errorf("the executors are %v", all)
		}
		return err
	}))
	return all
}

func (i impact) line(subject string) Line {
	l := Most(subject, "max_ms", "ms", ms(i.jobs.Percentile(100)), ms(grayGoal), len(i.jobs))
	l.Figure += fmt.Sprintf("; %d jobs failed, %d executors lost, %d elections", i.failed, i.lost, i.leaderChanges)
	l.Rating = rating(l.Rating == Reached && i.failed+i.lost == 0)
	return l
}

func (s *siteBench) wait(d time.Duration) func() { return func() { s.must(sleep(s.t.Context(), d)) } }

func (s *siteBench) grayFailures() {
	s.site.PrepareWrongDate(".")
	for _, f := range []struct {
		name   string
		inject gray.Fault
	}{
		{"one DNS server silent", (*gray.Site).SilenceDNSServer},
		{"log pipe blocked", (*gray.Site).BlockLog},
		{"log pipe closed", (*gray.Site).CloseLog},
		{"MTU black hole", (*gray.Site).BlackHole},
		{"inbound MTU black hole", (*gray.Site).InboundBlackHole},
		{"two-way MTU black hole", (*gray.Site).TwoWayBlackHole},
		{"partitioned from the workers", (*gray.Site).CutFromWorkers},
		{"firewall against the workers", (*gray.Site).FirewallWorkers},
		{"firewall before port 7078", (*gray.Site).FirewallRPC},
		{"no file descriptors", (*gray.Site).ExhaustDescriptors},
		{"date 21 days ahead", (*gray.Site).WrongDate},
	} {
		var sum impact
		for range s.Jobs {
			s.measureImpact(&sum, time.Second, func() func() { return f.inject(s.site, s.site.AwaitHealthy().Master) },
				s.wait(grayDuration))
		}
		s.add(sum.line(f.name))
	}
}

// lastingInterval is the time between two jobs during a fault that lasts for minutes.
const lastingInterval = 3 * time.Second

func (s *siteBench) dnsOutage() {
	var sum impact
	s.measureImpact(&sum, lastingInterval, func() func() {
		s.site.SetSilentDNSServers(2)
		return func() { s.site.SetSilentDNSServers(0) }
	}, func() {
		s.wait(s.Busy / 2)()
		s.must(restart(s.site.AwaitHealthy().Master))
		s.wait(s.Busy / 2)()
		s.site.AwaitHealthy()
	})
	s.add(sum.line(fmt.Sprint("the slowest job in ", s.Busy)))
}

func (s *siteBench) delayedMasters() {
	s.countElections(func() func() { return s.site.DelayMasters(nil) })
}

func (s *siteBench) overload() {
	s.countElections(func() func() {
		stop, err := spin(s.site.Run)
		s.must(err)
		return stop
	})
}

func (s *siteBench) countElections(inject func() (undo func())) {
	var sum impact
	s.measureImpact(&sum, lastingInterval, inject, s.wait(s.Busy))
	s.add(zero(fmt.Sprint("elections in ", s.Busy), "changes", sum.leaderChanges),
		zero("jobs failed and executors lost", "lost", sum.failed+sum.lost), sum.jobs.Line("jobs", Bounds{}))
}
