package worker

import (
	"context"
	"errors"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/discovery"
	"github.com/firesteel/firesteel/worker/session"
)

// followLeader keeps a session open with the leading master until the worker stops. Unlike Spark's
// Worker, which gives up after 16 attempts, it tries permanently: what runs here does not need a
// master.
func (w *Worker) followLeader() {
	s := discovery.NewLeaderSearch(w.findMasters, w.log)
	for {
		addr, ok := s.Next(w.ctx)
		if !ok {
			return
		}
		opened, err := w.runSession(addr)
		if w.leaving.Load() {
			return
		}
		if errors.Is(err, session.ErrRefused) && !opened {
			w.refused(err)
		}
		s.Result(addr, opened, err)
	}
}

// runSession runs a session with one master to its end.
func (w *Worker) runSession(addr string) (opened bool, err error) {
	ended := make(chan struct{})
	defer close(ended)
	err = w.session.Run(w.ctx, addr, func(welcome *clusterpb.Welcome, term uint64) {
		opened = true
		w.mu.Lock()
		w.welcome, w.ended, w.cluster = welcome, ended, welcome.GetClusterId()
		w.drain.welcomed()
		w.mu.Unlock()
		commands{w}.LearnMasters(welcome.GetMasters())
		w.log.Info("session open", "leader", welcome.GetLeaderId(), "master", welcome.GetMasterUrl(), "term", term)
	})
	w.mu.Lock()
	w.welcome = nil
	w.mu.Unlock()
	if opened && w.ctx.Err() == nil && !w.leaving.Load() {
		w.log.Info("session ended", "error", err)
	}
	return opened, err
}

// refused ends a worker that runs nothing, as Spark's Worker does if its first registration fails.
// A worker with running processes keeps them and tries again.
func (w *Worker) refused(err error) {
	if len(w.executors.Running())+len(w.drivers.Running()) > 0 {
		w.log.Error("refused by the master, running processes are kept", "error", err)
		return
	}
	select {
	case w.failed <- err:
	default:
	}
}

// findMasters asks all known masters for a view of the cluster. It returns the masters' gRPC
// addresses, the leader's first.
func (w *Worker) findMasters(ctx context.Context) ([]string, error) {
	if w.gossip != nil {
		if err := w.masters.Add(w.gossip.Masters()); err != nil {
			w.log.Warn("learned masters not saved", "error", err)
		}
	}
	configured, learned, cluster := w.masters.Addresses()
	view, err := discovery.RequestView(ctx, configured, learned, cluster)
	if err != nil {
		return nil, err
	}
	w.joinGossip(view)
	return discovery.LeaderFirst(view), nil
}

// LearnMasters takes the leader's list of masters, at the start of a session and after each change.
func (w commands) LearnMasters(list *clusterpb.MasterList) {
	if len(list.GetMasters()) == 0 {
		return
	}
	w.mu.Lock()
	cluster := w.cluster
	w.mu.Unlock()
	if err := w.masters.Replace(cluster, list.GetMasters()); err != nil {
		w.log.Warn("learned masters not saved", "error", err)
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
