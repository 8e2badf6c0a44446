package master

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	pb "github.com/firesteel/firesteel/rpc/clusterpb"
)

// A job counts in the status and in the removal of masters after other drivers have displaced it from the state.
func TestRollingReplacementKeepsOldJobs(t *testing.T) {
	t.Parallel()
	c := growWithSchedule(t)
	c.propose(&fsm.RemoveSchedule{Key: fsm.ScheduleKey{Name: "nightly"}}, nil)
	jobs := pb.NewJobsClient(c.client(patience))
	_, err := jobs.UploadRequest(t.Context(), &pb.UploadRequestChunk{Upload: "u", Data: []byte("request")})
	c.check(err)
	job, err := jobs.SubmitJob(t.Context(), &pb.SubmitJobRequest{Upload: "u", Chunks: 1})
	c.check(err)
	c.propose(&fsm.KillDriver{ID: job.GetId(), At: now(), Retained: 1}, nil)
	var other fsm.DriverSubmittedResult
	c.propose(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "other-", Width: 4},
		Driver: fsm.Driver{Cores: 1, MemoryMB: 1}}, &other)
	c.propose(&fsm.KillDriver{ID: other.DriverID, At: now(), Retained: 1}, nil)
	if _, retained := leaderOf(t, c.all()).fsm.State().CompletedDriver(job.GetId()); retained {
		t.Fatal("the state still has the job")
	}
	c.awaitAllCopies() // the job is the only needed file

	for i, old := range []string{"m1", "m2", "m3"} {
		c.remove(old, false)
		c.join([]string{"m4", "m5", "m6"}[i], false)
	}
	chunk, err := pb.NewJobsClient(c.client(patience, "m6")).ReadChunk(t.Context(),
		&pb.JobChunk{Job: &pb.JobRef{Id: job.GetId()}})
	if string(chunk.GetData()) != "request" {
		t.Errorf("ReadChunk = %q, %v, want the job's request", chunk.GetData(), err)
	}
}
