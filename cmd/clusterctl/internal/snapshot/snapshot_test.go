package snapshot

import (
	"testing"

	"github.com/firesteel/firesteel/cmd/internal/location"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/test/harness/powerloss"
)

// TestSnapshotSurvivesPowerLoss: a snapshot that was reported as written is there after its machine
// has lost power.
func TestSnapshotSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	m := fsm.New(fsm.Config{})
	m.Apply(7, 3, [][]byte{fsm.Encode(&fsm.SetCluster{ID: "c"}, "")})
	path := disk.Path("saved")
	written, err := writeSnapshot(path, snapfile.Meta{ClusterID: "c", Index: 7, Term: 3}, m.State(), nil)
	if err != nil {
		t.Fatal(err)
	}
	disk.Cut()
	if read, err := Read(&location.File{Path: path}); err != nil || read.SHA256 != written.SHA256 {
		t.Errorf("after the power loss: %+v, %v", read, err)
	}
}
