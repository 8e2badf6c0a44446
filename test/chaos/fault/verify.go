package fault

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// settle undoes all faults, ends the traffic, and waits until the cluster is complete and idle.
func (s *scenario) settle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	if s.net != nil {
		if _, err := s.net.Heal(); err != nil {
			return err
		}
	}
	if err := s.cluster.Start(); err != nil {
		return err
	}
	s.say("no more faults; waiting for all masters and workers")
	for _, series := range s.probes {
		series.Stop()
		series.Once(ctx) // no fault excuses this run
	}
	if err := s.awaitMembers(ctx); err != nil {
		return err
	}
	// Here while applications still run, and in verify when none does.
	if err := s.cluster.WaitWorkersAgree(ctx); err != nil {
		return err
	}
	s.say("complete, and the leader agrees with the workers; stopping the traffic")
	s.drivers.Stop()
	s.submissions.Stop()
	if err := s.finishSchedule(ctx); err != nil {
		return fmt.Errorf("the schedule: %w", err)
	}
	rounds, err := s.jobs.Finish(ctx)
	s.rounds = rounds
	if err != nil {
		return fmt.Errorf("the real jobs: %w", err)
	}
	if err := s.finishConnect(ctx); err != nil {
		return fmt.Errorf("the Spark Connect client: %w", err)
	}
	if err := s.pool.Signal(syscall.SIGKILL); err != nil { // an instance that remains is a leftover
		return err
	}
	return s.cluster.WaitQuiet(ctx)
}

// verify checks an idle cluster.
func (s *scenario) verify(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	if err := s.cluster.WaitWorkersAgree(ctx); err != nil {
		return err
	}
	for _, o := range s.submissions.Overlaps() {
		s.problem("two processes of one driver ran at the same time: %s", o)
	}
	for _, d := range s.submissions.Disruptions() {
		s.checkCause("driver "+d.Description, d.Supervised, d.From, d.To)
	}
	for _, w := range s.workers {
		if n, cores := w.Running(); n > 0 {
			s.problem("worker %s still runs %d executors on %d cores, which the masters do not have", w.ID, n, cores)
		}
	}
	if err := s.cluster.WaitSameState(ctx); err != nil {
		return err
	}
	// The leader runs the pool's provider periodically, so one look at the processes is not enough.
	brief, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err := s.run.WaitGone(brief, nil, s.cluster.Processes()...); err != nil {
		s.problem("processes were left behind: %v", err)
	}
	return s.observer.checkGrowth(ctx)
}

// checkAmount reports a run with so little traffic that it proves nothing.
func (s *scenario) checkAmount() {
	c := s.recorder.Counts()
	withQuorum := s.For
	for _, e := range s.history {
		if kinds[e.kind].noQuorum {
			withQuorum -= e.end.Sub(e.start)
		}
	}
	least := int(withQuorum.Seconds()) // a tenth of the usual rate of simulated drivers
	launches := least
	if s.ManagedUsers { // few simulated applications request executors
		launches /= 4
	}
	if c.Submitted < least/3 || c.Registered < least || c.Launches < launches || c.AppReads < least ||
		c.ExecReads < least {
		s.problem("too little traffic to prove anything: %+v", c)
	}
}

// finish stops everything, and then checks the histories.
func (s *scenario) finish() {
	s.checkLiveness()
	if err := s.close(); err != nil {
		s.problem("stop the cluster: %v", err)
	}
	if s.jobs != nil && s.jobs.RecordLogs() == 0 && s.rounds > 0 {
		s.problem("real jobs ran, but no log of a worker has a start of an executor: has the text changed?")
	}
	if !s.t.Failed() {
		s.checkAmount()
	}
	s.checked = s.recorder.Check(context.Background(), historyTimeout)
	for _, v := range s.checked.Violations {
		s.problem("not linearizable: %s", v)
	}
	for _, v := range s.checked.Undecided {
		s.problem("undecided: %s", v)
	}
	if len(s.checked.Violations) > 0 && s.submissions != nil { // a history lacks the reason for a driver's end
		for _, d := range s.submissions.Disruptions() {
			s.problem("possibly related: driver %s", d.Description)
		}
	}
}

// close stops everything, however far the run came.
func (s *scenario) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var errs []error
	if s.net != nil {
		_, err := s.net.Heal()
		errs = append(errs, err)
	}
	if s.drivers != nil {
		s.drivers.Stop()
	}
	if s.submissions != nil {
		s.submissions.Stop()
	}
	if s.readers != nil {
		s.readers.Stop()
	}
	if s.jobs != nil {
		errs = append(errs, s.jobs.Close())
	}
	for _, w := range s.workers {
		w.Close()
	}
	if s.observer != nil {
		s.observer.stop()
	}
	for _, p := range []*proc.Process{s.connect, s.pool} {
		if p != nil && p.Running() {
			errs = append(errs, p.SignalGroup(syscall.SIGTERM))
		}
	}
	for _, m := range s.cluster.Masters {
		errs = append(errs, m.Cont()) // a stopped process cannot end
	}
	for _, w := range s.cluster.Workers {
		errs = append(errs, w.Cont())
	}
	errs = append(errs, s.cluster.Stop(ctx))
	if s.submissions != nil {
		errs = append(errs, s.submissions.Close())
	}
	if s.minutely != nil {
		errs = append(errs, s.minutely.close())
	}
	return errors.Join(errs...)
}
