package cluster

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/client"
)

// AgentPID waits until the worker has exactly one agent, and returns its PID.
func (w *Worker) AgentPID(ctx context.Context) (pid int, err error) {
	err = client.Poll(ctx, "the agent of "+w.ID, func(context.Context) error {
		if !w.Running() {
			return fmt.Errorf("%w: the worker is not running", client.ErrImpossible)
		}
		all := w.Process().Agents()
		if len(all) != 1 {
			return fmt.Errorf("it has the agents %v", all)
		}
		pid = all[0]
		return nil
	})
	return pid, err
}

// KillAgent kills the worker's agent by SIGKILL.
func (w *Worker) KillAgent(ctx context.Context) error {
	pid, err := w.AgentPID(ctx)
	if err != nil {
		return err
	}
	return w.Process().KillAgent(pid)
}

// Reload sends the signal of systemctl reload.
func (w *Worker) Reload() error { return w.Process().Signal(syscall.SIGUSR1) }

// Agent is the agent of a worker, as the leader has it.
type Agent struct {
	Generation uint32
	Registered int64 // when the worker became ALIVE; it changes if the worker is lost and returns
}

// WaitAgent waits until the leader has a session with an agent of the worker that is newer than a
// generation, so that it can place work there.
func (c *Cluster) WaitAgent(ctx context.Context, w *Worker, after uint32) (a Agent, err error) {
	err = client.Poll(ctx, "a new agent of "+w.ID, func(ctx context.Context) error {
		var errs []error
		for _, m := range c.Masters {
			if !m.Answering() {
				continue
			}
			found, err := c.readAgent(ctx, m, w.ID)
			if err == nil && found.Generation > after {
				a = found
				return nil
			} else if err == nil {
				return fmt.Errorf("it has generation %d", found.Generation)
			}
			errs = append(errs, err)
		}
		return errors.Join(append(errs, errors.New("no master has it"))...)
	})
	return a, err
}

func (c *Cluster) readAgent(ctx context.Context, m *Master, worker string) (Agent, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	open, err := userlogin.WithToken(c.Secrets.Admin)
	if err != nil {
		return Agent{}, err
	}
	conn, err := open(m.RPC())
	if err != nil {
		return Agent{}, err
	}
	defer conn.Close()
	admin := clusterpb.NewAdminClient(conn)
	r, err := admin.ReloadWorker(ctx, &clusterpb.ReloadWorkerRequest{Id: worker}) // only checks
	if err != nil {
		return Agent{}, err
	}
	if r.GetState() != clusterpb.ReloadWorkerReply_STATE_READY {
		return Agent{}, fmt.Errorf("%s %s", r.GetState(), r.GetProblem())
	}
	list, err := admin.ListWorkers(ctx, &clusterpb.ListWorkersRequest{})
	a := Agent{Generation: r.GetGeneration()}
	for _, w := range list.GetWorkers() {
		if w.GetId() == worker {
			a.Registered = w.GetSinceMs()
		}
	}
	return a, err
}
