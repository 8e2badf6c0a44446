// Package machines examines the machines of a cluster for operators: this master's own, and through
// the others those of all masters and workers. It also has workers connect to the drivers of
// applications that wait.
package machines

import (
	"context"
	"errors"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/master/workers"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Deps is what an Examiner needs of its master.
type Deps struct {
	MasterID  string
	Machine   machine.Config // of this master
	State     func() *fsm.State
	Leader    func() *workers.Manager // nil while this master does not lead
	LeaderID  func() string
	NotLeader func() error
	Master    func(id string) (clusterpb.AdminClient, error) // of another master
}

// Examiner answers clusterpb.ExamineMachineRequest.
type Examiner struct{ Deps }

// ExamineMachine examines the machine of a master or worker. A request for another machine is passed
// on once: to the master that is meant, or to the leader, which has the connections of the workers.
func (x *Examiner) ExamineMachine(ctx context.Context, r *clusterpb.ExamineMachineRequest) (*clusterpb.MachineReport,
	error) {
	if err := machine.CheckDials(r.GetExamine().GetDial()); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	asked := time.Now()
	switch id := r.GetMasterId(); {
	case r.GetWorkerId() != "":
		return x.worker(ctx, r, asked)
	case id == "" || id == x.MasterID:
		return x.Machine.Examine(ctx, r.GetExamine()), nil
	case r.GetHere():
		return nil, status.Errorf(codes.FailedPrecondition, "this is master %s, not %s", x.MasterID, id)
	default:
		return x.passOn(ctx, id, r, asked)
	}
}

func (x *Examiner) worker(ctx context.Context, r *clusterpb.ExamineMachineRequest, asked time.Time) (
	*clusterpb.MachineReport, error) {
	m := x.Leader()
	if m == nil {
		leader := x.LeaderID()
		if r.GetHere() || leader == "" || leader == x.MasterID {
			return nil, x.NotLeader()
		}
		return x.passOn(ctx, leader, r, asked)
	}
	if _, ok := x.State().Worker(r.GetWorkerId()); !ok {
		return nil, status.Errorf(codes.NotFound, "worker %s not found", r.GetWorkerId())
	}
	report, err := m.Examine(ctx, r.GetWorkerId(), r.GetExamine())
	switch {
	case err == nil:
		return machine.PassOn(report, asked), nil
	case errors.Is(err, context.Canceled):
		return nil, status.FromContextError(err).Err()
	}
	return nil, status.Errorf(codes.FailedPrecondition, "worker %s: %v", r.GetWorkerId(), err)
}

func (x *Examiner) passOn(ctx context.Context, id string, r *clusterpb.ExamineMachineRequest, asked time.Time) (
	*clusterpb.MachineReport, error) {
	other, err := x.Master(id)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	sent := time.Now()
	report, err := other.ExamineMachine(ctx, &clusterpb.ExamineMachineRequest{
		MasterId: r.GetMasterId(), WorkerId: r.GetWorkerId(), Examine: r.GetExamine(), Here: true,
	})
	if err != nil {
		return nil, err
	}
	machine.Compare(report, sent)
	return machine.PassOn(report, asked), nil
}
