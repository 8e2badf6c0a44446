package fault

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// errNoTarget means that a fault had no target, such as an executor while none runs.
var errNoTarget = errors.New("no target")

// leaderTimeout is how long the cluster may have no leader while there is a quorum. It detects a
// cluster that is stuck; scripts/bench measures how long a failover takes.
const leaderTimeout = 30 * time.Second

// inject injects one fault, undoes it after its duration, and describes it.
func (s *scenario) inject(ctx context.Context, f Fault) (string, error) {
	if kinds[f.Kind].gray != nil {
		return s.injectGray(ctx, f)
	}
	switch f.Kind {
	case KillLeader, StopLeader, TermLeader:
		return s.disturbLeader(ctx, f, actionFor(f.Kind))
	case KillFollower, StopFollower, TermFollower:
		v, err := s.cluster.WaitLeader(ctx, 0)
		if err != nil {
			return "", err
		}
		m := s.followers(v.Master)[f.Pick%2]
		return s.disturb(ctx, f, m.ID, m.Member, actionFor(f.Kind))
	case KillWorker, StopWorker, TermWorker:
		w := s.cluster.Workers[f.Pick%len(s.cluster.Workers)]
		s.recorder.WorkerFault(w.ID)
		return s.disturb(ctx, f, w.ID, w.Member, actionFor(f.Kind))
	case LoseWorker:
		w := s.cluster.Workers[f.Pick%len(s.cluster.Workers)]
		s.recorder.WorkerFault(w.ID)
		f.Duration += workerLossTime
		return s.disturb(ctx, f, w.ID, w.Member, actionFor(StopWorker))
	case KillAgent, KillAgentAndLeader, ReloadWorker:
		return s.replaceAgent(ctx, f)
	case KillSubmitted:
		p, ok, err := s.submissions.KillProcess(f.Pick)
		if !ok {
			return "", errNoTarget
		}
		return "SIGKILL " + p, err
	case KillTwo:
		return s.killMasters(ctx, f, 2)
	case KillAll:
		return s.killMasters(ctx, f, len(s.cluster.Masters))
	case Bounce:
		return s.bounce(ctx)
	case KillExecutor:
		return s.killExecutor(f)
	case KillDriver:
		return s.killDriver(f)
	}
	return s.cut(ctx, f)
}

// workerLossTime is how long a worker must be silent until its supervised drivers run elsewhere:
// until the leader, perhaps a new one, declares it lost, and until the drivers' leases have ended.
// Its unsupervised drivers keep it from being lost before the timeout.
var workerLossTime = workerTimeout + 7*time.Second + lease.Fence(driverLease+driverTerminateTimeout+time.Second)

// action is a fault of a process, and what undoes it.
type action struct {
	name     string
	do, undo func(context.Context, *proc.Member) error
}

func actionFor(k Kind) action {
	start := func(_ context.Context, m *proc.Member) error { return m.Start() }
	switch k {
	case StopLeader, StopFollower, StopWorker:
		return action{"SIGSTOP", func(_ context.Context, m *proc.Member) error { return m.Stop() },
			func(_ context.Context, m *proc.Member) error { return m.Cont() }}
	case TermLeader, TermFollower, TermWorker:
		return action{"SIGTERM", func(ctx context.Context, m *proc.Member) error { return m.Term(ctx) }, start}
	}
	return action{"SIGKILL", func(_ context.Context, m *proc.Member) error { return m.Kill() }, start}
}

// disturbLeader disturbs the leader and waits for the next one.
func (s *scenario) disturbLeader(ctx context.Context, f Fault, a action) (string, error) {
	v, err := s.cluster.WaitLeader(ctx, 0)
	if err != nil {
		return "", err
	}
	began := time.Now()
	// A leader hands over before it ends after SIGTERM, so the wait for the next leader begins now.
	done := make(chan error, 1)
	go func() { done <- a.do(ctx, v.Master.Member) }()
	next, took, waitErr := s.nextLeader(ctx, v.Term, began)
	did := fmt.Sprintf("%s %s (term %d)", a.name, v.Master.ID, v.Term)
	if err := errors.Join(<-done, waitErr); err != nil {
		return did, err
	}
	delay.For(ctx, f.Duration-time.Since(began))
	return fmt.Sprintf("%s: %s leads in term %d after %d ms", did, next.Leader, next.Term,
		took.Milliseconds()), a.undo(ctx, v.Master.Member)
}

// nextLeader waits for a leader of a later term. It asks the masters concurrently, since some may
// be stopped or cut off.
func (s *scenario) nextLeader(ctx context.Context, after uint64, since time.Time) (client.Cluster, time.Duration,
	error) {
	ctx, cancel := context.WithTimeoutCause(ctx, leaderTimeout, fmt.Errorf("no leader within %v", leaderTimeout))
	defer cancel()
	found := make(chan client.Cluster, len(s.cluster.Masters))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for _, m := range s.cluster.Masters {
		wg.Go(func() {
			_ = client.Poll(ctx, "a leader", func(ctx context.Context) error { // without one, ctx ends
				c, err := client.ReadCluster(ctx, m.Web())
				if err == nil && (c.Leader != m.ID || c.Term <= after) {
					err = errors.New("not a new leader")
				}
				if err == nil {
					found <- c
				}
				return err
			})
		})
	}
	select {
	case c := <-found:
		return c, time.Since(since), nil
	case <-ctx.Done():
		return client.Cluster{}, time.Since(since), context.Cause(ctx)
	}
}

// disturb disturbs a process without which the cluster still has a leader.
func (s *scenario) disturb(ctx context.Context, f Fault, who string, m *proc.Member, a action) (string, error) {
	if err := a.do(ctx, m); err != nil {
		return a.name + " " + who, err
	}
	delay.For(ctx, f.Duration)
	return fmt.Sprintf("%s %s for %d ms", a.name, who, f.Duration.Milliseconds()), a.undo(ctx, m)
}

func (s *scenario) followers(leader *cluster.Master) []*cluster.Master {
	var all []*cluster.Master
	for _, m := range s.cluster.Masters {
		if m != leader {
			all = append(all, m)
		}
	}
	return all
}

// killMasters kills n masters, the leader first, and starts them again. There is no quorum
// meanwhile.
func (s *scenario) killMasters(ctx context.Context, f Fault, n int) (string, error) {
	v, err := s.cluster.WaitLeader(ctx, 0)
	if err != nil {
		return "", err
	}
	killed := append([]*cluster.Master{v.Master}, s.followers(v.Master)...)[:n]
	for _, m := range killed {
		if err := m.Kill(); err != nil {
			return "", err
		}
	}
	delay.For(ctx, f.Duration)
	back := time.Now()
	for _, m := range killed {
		if err := m.Start(); err != nil {
			return "", err
		}
	}
	next, took, err := s.nextLeader(ctx, v.Term, back)
	return fmt.Sprintf("SIGKILL of %d masters for %d ms: %s leads in term %d, %d ms after their start", n,
		f.Duration.Milliseconds(), next.Leader, next.Term, took.Milliseconds()), err
}

// bounce kills three leaders in a row, each as soon as it leads, and starts each again at once.
func (s *scenario) bounce(ctx context.Context) (string, error) {
	did := "SIGKILL of"
	for range 3 {
		v, err := s.cluster.WaitLeader(ctx, 0)
		if err != nil {
			return did, err
		}
		began := time.Now()
		if err := v.Master.Kill(); err != nil {
			return did, err
		}
		if err := v.Master.Start(); err != nil {
			return did, err
		}
		_, took, err := s.nextLeader(ctx, v.Term, began)
		did += fmt.Sprintf(" %s (next after %d ms)", v.Master.ID, took.Milliseconds())
		if err != nil {
			return did, err
		}
	}
	return did, nil
}

var (
	appFlag  = regexp.MustCompile(`--app-id (\S+)`)
	execFlag = regexp.MustCompile(`--executor-id (\d+)`)
)

func (s *scenario) killExecutor(f Fault) (string, error) {
	all, err := s.cluster.Executors()
	if err != nil {
		return "", err
	}
	if len(all) == 0 {
		return "", errNoTarget
	}
	e := all[f.Pick%len(all)]
	app, id := appFlag.FindStringSubmatch(e.Command), execFlag.FindStringSubmatch(e.Command)
	if app == nil || id == nil {
		return "", fmt.Errorf("a command line without application and executor id: %v", e)
	}
	n, _ := strconv.Atoi(id[1]) // digits
	s.recorder.ExecutorMayEnd(app[1], n, "killed")
	if err := syscall.Kill(e.PID, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
		return "", fmt.Errorf("kill executor %d: %w", e.PID, err)
	}
	return fmt.Sprintf("SIGKILL executor %s/%d", app[1], n), nil
}

func (s *scenario) killDriver(f Fault) (string, error) {
	name, ok, err := s.jobs.KillDriver(f.Pick)
	if !ok {
		return "", errNoTarget
	}
	return "SIGKILL driver " + name, err
}

// cut injects a fault of the network.
func (s *scenario) cut(ctx context.Context, f Fault) (string, error) {
	v, err := s.cluster.WaitLeader(ctx, 0)
	if err != nil {
		return "", err
	}
	others := s.followers(v.Master)
	leader := []*netns.Host{v.Master.Host()}
	hosts := []*netns.Host{others[0].Host(), others[1].Host()}
	did, replaced := "", false
	switch f.Kind {
	case CutLeader:
		did, replaced, err = v.Master.ID+" cut off from the other masters", true, s.net.Cut(leader, hosts)
	case IsolateLeader:
		did, replaced, err = v.Master.ID+" cut off from all hosts", true, s.net.Isolate(leader[0])
	case LeaderCutIn:
		did, replaced = v.Master.ID+" receives nothing from the other masters", true
		err = errors.Join(s.net.Drop(hosts[0], leader[0]), s.net.Drop(hosts[1], leader[0]))
	case LeaderCutOut:
		did, replaced = v.Master.ID+" sends nothing to the other masters", true
		err = errors.Join(s.net.Drop(leader[0], hosts[0]), s.net.Drop(leader[0], hosts[1]))
	case CutFollower:
		i := f.Pick % 2
		did, err = others[i].ID+" cut off from the other masters", s.net.Cut(hosts[i:i+1],
			[]*netns.Host{leader[0], hosts[1-i]})
	case SplitFollowers:
		did, err = others[0].ID+" and "+others[1].ID+" cut off from each other", s.net.Cut(hosts[:1], hosts[1:])
	case CutWorker, PartWorker:
		if f.Kind == PartWorker {
			f.Duration += workerLossTime
		}
		w := s.cluster.Workers[f.Pick%len(s.cluster.Workers)]
		s.recorder.WorkerFault(w.ID)
		did, err = w.ID+" cut off from all masters", s.net.Cut([]*netns.Host{w.Host()}, append(leader, hosts...))
	default:
		return "", fmt.Errorf("unknown fault %s", f.Kind)
	}
	if err != nil {
		return did, err
	}
	began := time.Now()
	if replaced {
		next, took, err := s.nextLeader(ctx, v.Term, began)
		if err != nil {
			_, healErr := s.net.Heal()
			return did, errors.Join(err, healErr)
		}
		did += fmt.Sprintf(": %s leads in term %d after %d ms", next.Leader, next.Term, took.Milliseconds())
	}
	delay.For(ctx, f.Duration-time.Since(began))
	dropped, err := s.net.Heal()
	s.dropped += dropped
	return fmt.Sprintf("%s, %d ms, %d packets lost", did, time.Since(began).Milliseconds(), dropped), err
}
