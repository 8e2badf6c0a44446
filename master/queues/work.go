package queues

import (
	"cmp"
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/requests"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// queuedWork is a live application or driver.
type queuedWork struct {
	id        string
	driver    string // its cluster-mode driver, which may be itself
	user      string // whose share it counts against
	admission fsm.Admission
	owners    []string
}

func findWork(s *fsm.State, id string) (queuedWork, bool) {
	if a, ok := s.App(id); ok {
		return queuedWork{a.ID, a.DriverID, a.QueueUser(), a.Admission, access.OwnersOfApp(s, a)}, true
	}
	if d, ok := s.Driver(id); ok {
		return queuedWork{d.ID, d.ID, d.QueueUser(), d.Admission, access.OwnersOfDriver(d)}, true
	}
	return queuedWork{}, false
}

func workNotFound(id string) error {
	return status.Errorf(codes.NotFound, "application or driver %.300s not found, or it has completed", id)
}

// changeWork proposes the command that build returns for work that the caller may change.
func (q Server) changeWork(ctx context.Context, id string, build func(*fsm.State, queuedWork) (fsm.Command, error)) (
	*clusterpb.AppQueueReply, error) {
	s, err := q.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	w, ok := findWork(s, id)
	switch {
	case !ok:
		return nil, workNotFound(id)
	case access.CheckEnd(ctx, w.owners...) != nil:
		return nil, status.Errorf(codes.PermissionDenied,
			"permission denied: only the owner or an operator can move, hold or resume %s (you are %s)", w.id,
			access.CallerOf(ctx))
	case s.QueueConfig() == nil:
		return nil, errQueuesDisabled
	}
	command, err := build(s, w)
	if err != nil {
		return nil, err
	}
	switch err := q.Propose(ctx, command, nil); {
	case requests.RefusedWith(err, fsm.RefusalHeldByOperator):
		return nil, status.Errorf(codes.PermissionDenied,
			"permission denied: an operator has put %s on hold, and only an operator can resume it", w.id)
	case requests.RefusedWith(err, fsm.RefusalUnknownWork):
		return nil, workNotFound(id)
	case requests.RefusedWith(err, fsm.RefusalQueuesDisabled), requests.RefusedWith(err, fsm.RefusalUnknownQueue):
		return nil, status.Error(codes.FailedPrecondition, "the queue configuration has just changed: try again")
	case err != nil:
		return nil, q.Status(err)
	}
	if s, err = q.Read(ctx, false); err != nil {
		return nil, err
	}
	if w, ok = findWork(s, id); !ok {
		return nil, workNotFound(id)
	}
	return q.ViewsOf(ctx, s).AppQueue(w.id, w.admission), nil
}

// operates reports whether the caller is exempt from the access rules of queues.
func operates(ctx context.Context) bool {
	c := access.CallerOf(ctx)
	return c == nil || c.Unrestricted || c.Operates() || c.Role == fsm.RoleMaster
}

// MoveApp implements clusterpb.QueuesServer.
func (q Server) MoveApp(ctx context.Context, r *clusterpb.MoveAppRequest) (*clusterpb.AppQueueReply, error) {
	return q.changeWork(ctx, r.GetId(), func(s *fsm.State, w queuedWork) (fsm.Command, error) {
		move := &fsm.MoveWork{ID: w.id, Queue: r.GetQueue(), At: time.Now().UnixMilli()}
		next := w.admission
		next.Principal, next.Queue = w.user, cmp.Or(move.Queue, next.Queue)
		if r.Priority != nil {
			next.Priority, move.Priority = int(r.GetPriority()), &next.Priority
		}
		switch {
		case move.Queue == "" && move.Priority == nil:
			return nil, status.Error(codes.InvalidArgument, "nothing to change: specify a queue or a priority")
		case next.Priority < fsm.LowestPriority || next.Priority > fsm.HighestPriority:
			return nil, status.Errorf(codes.InvalidArgument, "invalid priority %d: must be between %d and %d",
				next.Priority, fsm.LowestPriority, fsm.HighestPriority)
		case s.Queue(next.Queue) == nil:
			return nil, queueNotFound(s, next.Queue)
		case operates(ctx):
			return move, nil
		}
		if c := access.CallerOf(ctx); c.User == w.user {
			next.Groups = c.Groups // they may have changed since the submission
		}
		if _, err := s.Admit(next); err != nil {
			return nil, status.Error(codes.PermissionDenied, err.Error())
		}
		if next.Queue == w.admission.Queue {
			return move, nil
		}
		return move, checkLimits(s, w, s.Queue(next.Queue))
	})
}

// limitKeys names the limits as the queue file does.
var limitKeys = map[fsm.Limit]string{fsm.LimitQueueMax: "max", fsm.LimitUserMax: "maxPerUser",
	fsm.LimitUserApps: "maxAppsPerUser", fsm.LimitDriverShare: "driverShare"}

// checkLimits returns an error if what some work holds does not fit into another queue. Otherwise its
// owner could take the whole cluster into a queue that is not preemptible.
func checkLimits(s *fsm.State, w queuedWork, to *fsm.QueueSpec) error {
	var held fsm.Holdings
	if d, ok := s.Driver(w.driver); ok {
		if !d.Waiting() {
			held = d.Holdings()
		}
		for a := range s.AppsOfDriver(d) {
			held = held.Plus(1, a.Holdings())
		}
	} else if a, ok := s.App(w.id); ok {
		held = a.Holdings()
	}
	limit := to.Exceeded(&fsm.Standing{Capacity: s.MaxCapacity(), All: s.AllHoldings().Plus(-1, held),
		Queue: s.QueueHoldings(to.Name), User: s.UserHoldings(to.Name, w.user)}, held)
	if limit == fsm.WithinLimits {
		return nil
	}
	return status.Errorf(codes.FailedPrecondition, "queue limit exceeded: %s does not fit within %s of queue %s; "+
		"hold it first to release its executors, or ask an operator to move it", w.id, limitKeys[limit], to.Name)
}

// HoldApp implements clusterpb.QueuesServer.
func (q Server) HoldApp(ctx context.Context, r *clusterpb.HoldAppRequest) (*clusterpb.AppQueueReply, error) {
	return q.hold(ctx, r.GetId(), false)
}

// ResumeApp implements clusterpb.QueuesServer.
func (q Server) ResumeApp(ctx context.Context, r *clusterpb.ResumeAppRequest) (*clusterpb.AppQueueReply, error) {
	return q.hold(ctx, r.GetId(), true)
}

func (q Server) hold(ctx context.Context, id string, resume bool) (*clusterpb.AppQueueReply, error) {
	return q.changeWork(ctx, id, func(_ *fsm.State, w queuedWork) (fsm.Command, error) {
		return &fsm.HoldWork{ID: w.id, Resume: resume, Operator: operates(ctx), At: time.Now().UnixMilli()}, nil
	})
}
