package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// View is what one master answers to GET /v1/cluster.
type View struct {
	Master *Master
	client.Cluster
	Err error
}

// Views returns the answers of all masters that run and are not frozen.
func (c *Cluster) Views(ctx context.Context) []View {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var views []View
	for _, m := range c.Masters {
		if m.Answering() {
			views = append(views, View{Master: m})
		}
	}
	var wg sync.WaitGroup
	for i := range views {
		wg.Go(func() { views[i].Cluster, views[i].Err = client.ReadCluster(ctx, views[i].Master.Web()) })
	}
	wg.Wait()
	return views
}

// WaitLeader waits for a master that reports itself as the leader of minTerm or a later term.
func (c *Cluster) WaitLeader(ctx context.Context, minTerm uint64) (View, error) {
	var leader View
	err := client.Poll(ctx, "a leader", func(ctx context.Context) error {
		if err := c.died(); err != nil {
			return err
		}
		errs := []error{errors.New("no master says that it leads")}
		for _, v := range c.Views(ctx) {
			if v.Err == nil && v.Leader == v.Master.ID && v.Term >= minTerm {
				if leader.Master == nil || v.Term > leader.Term {
					leader = v
				}
				continue
			}
			errs = append(errs, fmt.Errorf("%s: %v %w", v.Master.ID, v.Cluster, orNil(v.Err)))
		}
		if leader.Master != nil {
			return nil
		}
		return errors.Join(errs...)
	})
	return leader, err
}

var errNone = errors.New("(no error)")

func orNil(err error) error {
	if err == nil {
		return errNone
	}
	return err
}

// died returns an error with the end of the log if a master or worker has ended by itself.
func (c *Cluster) died() error {
	for _, m := range c.members() {
		if p := m.Process(); p != nil && !p.Running() && !m.WasKilled() {
			return fmt.Errorf("%w: %s has ended by itself; its log %s ends with\n%s", client.ErrImpossible, m.Name,
				p.LogPath, p.Tail(10))
		}
	}
	return nil
}

// WaitCluster waits until that many masters run and agree on the leader, the term and that all of
// them are alive, and the leader has that many alive workers.
func (c *Cluster) WaitCluster(ctx context.Context, masters, aliveWorkers int) (View, error) {
	var leader View
	err := client.Poll(ctx, fmt.Sprintf("%d masters in agreement and %d workers", masters, aliveWorkers),
		func(ctx context.Context) error {
			if err := c.died(); err != nil {
				return err
			}
			var err error
			if leader, err = agreement(c.Views(ctx), masters); err != nil {
				return err
			}
			// Masters that have joined by a token get their votes later.
			if c.Secrets.Admin != "" && masters == len(c.Masters) && leader.FailureTolerance < masters/2 {
				return fmt.Errorf("not all masters vote: %v", leader.Cluster)
			}
			b, err := client.ReadMaster(ctx, leader.Master.Web())
			if err != nil {
				return err
			}
			if b.Status != "ALIVE" || b.AliveWorkers != aliveWorkers {
				return fmt.Errorf("the leader has %v", b)
			}
			return nil
		})
	return leader, err
}

// WaitWhole is WaitCluster for all masters and workers.
func (c *Cluster) WaitWhole(ctx context.Context) (View, error) {
	return c.WaitCluster(ctx, len(c.Masters), len(c.Workers))
}

// agreement returns the leader's view if there are enough views and all agree.
func agreement(views []View, masters int) (View, error) {
	var leader View
	if len(views) != masters {
		return leader, fmt.Errorf("%d masters run, not %d", len(views), masters)
	}
	for _, v := range views {
		if v.Err != nil {
			return leader, v.Err
		}
		if v.Leader == "" || v.Leader != views[0].Leader || v.Term != views[0].Term || v.Cluster.Alive() != masters {
			return leader, fmt.Errorf("%s says %v; %s says %v", v.Master.ID, v.Cluster, views[0].Master.ID,
				views[0].Cluster)
		}
		if v.Master.ID == v.Leader {
			leader = v
		}
	}
	if leader.Master == nil {
		return leader, fmt.Errorf("the leader is %s, which does not run", views[0].Leader)
	}
	return leader, nil
}

// State returns the leader's state.
func (c *Cluster) State(ctx context.Context) (client.MasterState, error) {
	leader, err := c.WaitLeader(ctx, 0)
	if err != nil {
		return client.MasterState{}, err
	}
	return client.ReadMaster(ctx, leader.Master.Web())
}

// WaitState waits until want returns nil for the leader's state. what describes the condition in
// errors.
func (c *Cluster) WaitState(ctx context.Context, what string,
	want func(client.MasterState) error) (client.MasterState, error) {
	var b client.MasterState
	err := client.Poll(ctx, what, func(ctx context.Context) error {
		var err error
		if b, err = c.State(ctx); err != nil {
			return err
		}
		if err := b.Check(); err != nil {
			return err
		}
		if err := want(b); err != nil {
			return fmt.Errorf("%w: %v", err, b)
		}
		return nil
	})
	return b, err
}

// WaitQuiet waits until the cluster is idle: no master that answers has an active application or
// driver, or cores or memory in use, and only the masters and workers run.
func (c *Cluster) WaitQuiet(ctx context.Context) error {
	for _, m := range c.Masters {
		if !m.Answering() {
			continue
		}
		err := client.Poll(ctx, m.ID+" to be idle", func(ctx context.Context) error {
			b, err := client.ReadMaster(ctx, m.Web())
			if err != nil {
				return err
			}
			if b.CoresUsed != 0 || b.MemoryUsed != 0 || len(b.ActiveApps) != 0 || len(b.ActiveDrivers) != 0 {
				return fmt.Errorf("%v", b)
			}
			return b.Check()
		})
		if err != nil {
			return err
		}
	}
	return c.Run.WaitGone(ctx, nil, c.Processes()...)
}

// Executors returns the running processes of executors.
func (c *Cluster) Executors() ([]proc.Info, error) {
	all, err := c.Run.Alive()
	var found []proc.Info
	for _, i := range all {
		if IsExecutor(i) {
			found = append(found, i)
		}
	}
	return found, err
}

// WaitSameState waits until all masters are at one index of the log. It fails at once if two have
// different states at the same index.
func (c *Cluster) WaitSameState(ctx context.Context) error {
	return client.Poll(ctx, "all masters at one index", func(ctx context.Context) error {
		seen := map[uint64]string{}
		for _, m := range c.Masters {
			d, err := client.ReadDigest(ctx, m.Web())
			if err != nil {
				return err
			}
			if before, ok := seen[d.Index]; ok && before != d.Digest {
				return fmt.Errorf("%w: at index %d master %s has another state than the ones before it",
					client.ErrImpossible, d.Index, m.ID)
			}
			seen[d.Index] = d.Digest
		}
		if len(seen) > 1 {
			return fmt.Errorf("they are at %d different indexes", len(seen))
		}
		return nil
	})
}

// WaitWorkersAgree waits until the leader has the same cores and memory in use on each worker as
// the worker itself.
func (c *Cluster) WaitWorkersAgree(ctx context.Context) error {
	_, err := c.WaitState(ctx, "the leader to agree with the workers", func(s client.MasterState) error {
		var errs []error
		for _, w := range c.Workers {
			own, err := client.ReadWorker(ctx, c.WorkerWeb(w))
			if err == nil {
				err = s.CompareWorker(own)
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	})
	return err
}
