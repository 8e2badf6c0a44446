package workers

import (
	"errors"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestOnlyAWorkerWithoutSharedStorageIsSkipped(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		storage.NotShared + ": each host has its own directory": true,
		"open " + storage.NotShared + ".txt: permission denied": false,
	} {
		err := storageError("w1", &clusterpb.StorageReply{Code: uint32(codes.FailedPrecondition), Error: text})
		if got := errors.As(err, new(notSharedError)); got != want {
			t.Errorf("%q is a notSharedError: %t, want %t", text, got, want)
		}
		if s := status.Convert(err); s.Code() != codes.FailedPrecondition || s.Message() != "worker w1: "+text {
			t.Errorf("status = %v, want the worker's code and text", s)
		}
	}
}
