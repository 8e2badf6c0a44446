package setup

import (
	"context"
	"testing"

	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestSetupWaitsForCopies(t *testing.T) {
	f := newMember(t, authority.Master)
	h := f.accepts(Config{})
	own := &clusterpb.MasterFiles{Id: h.record.ID, Checked: true, Missing: 4}
	f.status.StoredFiles = &clusterpb.StoredFilesStatus{Needed: 4, Masters: []*clusterpb.MasterFiles{own}}
	h.askStatus = func(context.Context, *authority.Credentials, string) (*clusterpb.ClusterStatusReply, error) {
		own.Missing--
		return f.status, nil
	}
	f.must(h.awaitCopies())
	if own.Missing != 0 {
		t.Errorf("setup has continued with %d missing files", own.Missing)
	}
	f.contains(f.out.String(), "Waiting for the master to copy 3 stored files")

	own.Missing, own.Problem = 1, "cannot copy 1 stored file: disk full"
	f.fails(Config{}, "do not remove or replace another master: cannot copy 1 stored file: disk full")
}

func TestMissingFilesDoNotPreventARestart(t *testing.T) {
	f := newMember(t, authority.Master)
	h := f.accepts(Config{})
	f.status.FailureTolerance, f.status.StoredFiles = 0, &clusterpb.StoredFilesStatus{QuorumTolerance: 1}
	f.must(h.awaitSpareMaster(h.record.Address))
}
