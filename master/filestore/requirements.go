package filestore

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// maxTaskResources limits the kinds of custom resources that a job's record has.
const maxTaskResources = 64

// requirementsOf returns what one task of a job needs; nil if the request does not state that.
func requirementsOf(r *clusterpb.SubmitJobRequest) ([]fsm.Requirement, error) {
	task := fsm.Requirement{Cores: int(r.GetTaskCores()), HeapMB: int(r.GetTaskMemoryMb())}
	isValid := task.Cores >= 0 && len(r.GetTaskResources()) <= maxTaskResources
	for name, amount := range r.GetTaskResources() {
		isValid = isValid && amount >= 0 && len(name) <= maxID
	}
	switch {
	case !isValid:
		return nil, status.Errorf(codes.InvalidArgument, "invalid job: a task needs a negative amount, more than %d "+
			"kinds of resources, or a resource whose name exceeds %d bytes", maxTaskResources, maxID)
	case task.Cores == 0:
		return nil, nil
	}
	task.Resources = convert.FromProtoAmounts(r.GetTaskResources())
	return []fsm.Requirement{task}, nil
}
