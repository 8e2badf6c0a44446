package worker

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"github.com/firesteel/firesteel/worker/uplink/session"
)

// followLeader keeps a session open with the leading master until the worker stops. Unlike Spark's
// Worker, which gives up after 16 attempts, it tries permanently: what runs here does not need a
// master.
func (w *Worker) followLeader() {
	w.warnOfHosts()
	var next newCluster
	s := discovery.NewLeaderSearch(func(ctx context.Context) ([]string, error) {
		view, err := w.findMasters(ctx)
		next.id = view.ClusterID
		return discovery.LeaderFirst(view), err
	}, w.log)
	for {
		addr, ok := s.Next(w.ctx)
		if !ok {
			return
		}
		w.journals.DeliverAll(w.ctx)
		opened, err := w.runSession(addr)
		if opened && !w.leader.leaving.Load() && !join.IsRevoked(err) {
			w.leader.awaitingTurn.Store(true)
			w.session.AwaitReconnect(w.ctx)
			w.leader.awaitingTurn.Store(false)
		}
		if w.leader.leaving.Load() {
			return
		}
		if join.IsRevoked(err) {
			w.revoked(err)
			return
		}
		if errors.Is(err, session.ErrRefused) && !opened {
			w.refused(err)
		}
		if opened {
			next.since = time.Time{}
		} else {
			w.considerNewCluster(&next, err)
		}
		s.Result(addr, opened, err)
	}
}

// warnOfHosts logs the configured hostnames that Spark cannot parse.
func (w *Worker) warnOfHosts() {
	w.cfg.Spark.Listener.Warn(w.log, w.cfg.Spark.Host)
	for _, addr := range w.cfg.Masters {
		host, _, _ := net.SplitHostPort(addr)
		if err := config.CheckSparkHost(host); err != nil {
			w.log.Warn("Spark applications cannot use this master URL", "master", addr, "error", err)
		}
	}
}

// runSession runs a session with one master to its end.
func (w *Worker) runSession(addr string) (opened bool, err error) {
	ended := make(chan struct{})
	defer close(ended)
	err = w.session.Run(w.ctx, addr, func(welcome *clusterpb.Welcome, term uint64) {
		opened = true
		w.leader.opened(openSession{welcome: welcome, addr: addr, ended: ended}, w.drain.welcomed)
		if err := w.masters.Restored(welcome.GetClusterId(), welcome.GetRestoredFrom()); err != nil {
			w.log.Warn("learned masters not saved", "error", err)
		}
		commands{w}.LearnMasters(welcome.GetMasters())
		w.journals.Abandon()
		if w.cfg.Spark.Shuffle.Enabled { // the last session may have ended before these reports were sent
			go func() {
				for _, app := range w.executors.Applications() {
					w.reportShuffleFiles(app)
				}
			}()
		}
		w.log.Info("session open", "leader", welcome.GetLeaderId(), "master", welcome.GetMasterUrl(), "term", term)
	})
	w.leader.closed()
	if opened {
		w.data.SaveLogMark()
	}
	if opened && w.ctx.Err() == nil && !w.leader.leaving.Load() {
		w.log.Info("session ended", "error", err)
	}
	return opened, err
}

// refused ends a worker that runs nothing, as Spark's Worker does if its first registration fails.
// A worker with running processes keeps them and tries again.
func (w *Worker) refused(err error) {
	if w.running() > 0 {
		w.log.Error("refused by the master, running processes are kept", "error", err)
		return
	}
	w.fail(err)
}

// findMasters asks all known masters for a view of the cluster.
func (w *Worker) findMasters(ctx context.Context) (discovery.ClusterView, error) {
	if w.gossip != nil {
		if err := w.masters.Add(w.gossip.Masters()); err != nil {
			w.log.Warn("learned masters not saved", "error", err)
		}
	}
	configured, learned, cluster := w.masters.Addresses()
	view, err := w.masters.Routes.RequestView(ctx, configured, learned, cluster)
	if err = cmp.Or(err, w.masters.CheckCluster(view.ClusterID)); err != nil {
		return discovery.ClusterView{}, err
	}
	w.joinGossip(view)
	return view, nil
}

// leaderTerm implements session.Session.LeaderTerm.
func (w *Worker) leaderTerm(ctx context.Context) uint64 {
	configured, learned, cluster := w.masters.Addresses()
	return highestTerm(ctx, slices.Concat(configured, learned), cluster, w.terms.Highest(), laterTermWait)
}

// highestTerm returns the highest term for which a master of the cluster reports a leader, or 0. It
// returns at the first term above seen, and at most wait after the first response.
func highestTerm(ctx context.Context, masters []string, cluster string, seen uint64, wait time.Duration) uint64 {
	var highest uint64
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	terms := make(chan uint64, len(masters))
	for _, addr := range masters {
		go func() {
			view, err := discovery.RequestView(ctx, nil, []string{addr}, cluster)
			if err == nil {
				time.AfterFunc(wait, cancel)
			}
			if err != nil || view.Leader == "" {
				view.Term = 0
			}
			terms <- view.Term
		}()
	}
	for range masters {
		if highest = max(highest, <-terms); highest > seen {
			break
		}
	}
	return highest
}

// laterTermWait is how long highestTerm waits for other masters after a response. The caller repeats
// the request, and must not wait for a hung leader during the election.
const laterTermWait = 250 * time.Millisecond

// LearnMasters takes the leader's list of masters and settings, at the start of a session and after each change.
func (w commands) LearnMasters(list *clusterpb.MasterList) {
	w.learnSettings(list.GetSettings())
	if len(list.GetMasters()) == 0 {
		return
	}
	if err := w.masters.Replace(w.leader.cluster(), list.GetMasters()); err != nil {
		w.log.Warn("learned masters not saved", "error", err)
	}
	for _, m := range list.GetMasters() {
		resolve.Prefetch(m.GetRpc()) // DNS may be down when that master becomes the leader
	}
	if w.gossip == nil {
		return
	}
	var seeds []string
	for _, m := range list.GetMasters() {
		if m.GetGossip() != "" {
			seeds = append(seeds, m.GetGossip())
		}
	}
	if len(seeds) > 0 {
		w.gossip.Join(seeds)
	}
}
