package filestore

import (
	"bytes"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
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
		Job: &fsm.DetachedJob{Folder: folderOf("ana", "first"), RequestChunks: 1}}}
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

func TestReaddedUserInheritsNoJobQuota(t *testing.T) {
	m := fsmtest.New(t)
	add := func(token string, at int64) {
		m.Do(&fsm.AddUser{Name: "ana", Role: fsm.RoleSubmitter, At: at,
			Secret: fsm.UserSecret{Salt: make([]byte, 16), KeyID: "key"},
			Token:  fsm.Token{ID: token, Hash: bytes.Repeat([]byte(token[1:]), 32)}}, nil)
	}
	add("t1", 10)
	m.Do(&fsm.RemoveUser{Name: "ana", At: 30}, nil)
	add("t2", 40)
	var q jobQuota
	jobs := map[string]*fsm.Driver{"earlier": {Owner: "ana", Submitted: 20}, "own": {Owner: "ana", Submitted: 50}}
	q.update(m.State(), jobs, map[string]int64{"earlier": 100, "own": 7}, time.Now())
	if got := q.stored[access.UniqueName(m.State(), "ana")]; got != 7 {
		t.Errorf("the new user is charged %d bytes, want 7", got)
	}
}

func TestJobSizeIsCheckedWithoutACharge(t *testing.T) {
	deps := alone(t)
	deps.Limits.JobQuota = 100
	s := New(deps)
	for size, want := range map[int64]codes.Code{99: codes.OK, 100: codes.OK, 101: codes.FailedPrecondition} {
		_, err := s.CheckJobSize(t.Context(), &clusterpb.CheckJobSizeRequest{Bytes: size})
		if status.Code(err) != want {
			t.Errorf("%d bytes: %v, want %s", size, err, want)
		}
	}
}
