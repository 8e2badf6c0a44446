package jobs

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestJobQuotaOfEachUser(t *testing.T) {
	deps := alone(t)
	deps.Limits.JobQuota = 2*maxChunk + 100
	s := New(deps)
	upload := func(user, name string, want codes.Code) {
		t.Helper()
		ctx := history.WithOrigin(t.Context(), &history.Origin{User: user, Checked: true})
		_, err := s.UploadRequest(ctx, &clusterpb.UploadRequestChunk{Upload: name, Data: make([]byte, maxChunk)})
		if status.Code(err) != want {
			t.Fatalf("%s of %s: %v, want %s", name, user, err, want)
		}
	}
	upload("ana", "first", codes.OK)
	upload("ana", "unsubmitted", codes.OK)
	upload("ana", "third", codes.FailedPrecondition)
	upload("ben", "first", codes.OK)

	job := record{Driver: &fsm.Driver{ID: "d", Owner: "ana", Ended: time.Now().UnixMilli(),
		Job: &fsm.Job{Folder: folderOf("ana", "first"), RequestChunks: 1}}}
	if err := s.remember(job); err != nil {
		t.Fatal(err)
	}
	s.maintain(t.Context(), time.Now())
	upload("ana", "third", codes.FailedPrecondition)

	job.Removed = true
	if err := s.remember(job); err != nil {
		t.Fatal(err)
	}
	s.maintain(t.Context(), time.Now())
	upload("ana", "third", codes.OK)
}
