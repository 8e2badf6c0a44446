package account

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestGroupIDsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	parent := disk.Path("groups")
	gid := join(t, newWorker(t), 1, parent, "sales").Groups[0]
	disk.Cut()
	if name, err := os.Readlink(filepath.Join(parent, groupRegistry, fmt.Sprint(gid))); name != "sales" {
		t.Errorf("GID %d belongs to %q, %v; want sales", gid, name, err)
	}
	if _, err := os.Stat(filepath.Join(parent, "sales")); err != nil {
		t.Error(err)
	}
}

func TestPreparedGroupDirectoriesSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, owner := powerloss.Mount(t), &Account{}
	for _, step := range []struct {
		name   string
		create func(dir string) error
	}{
		{"groups", func(dir string) error { return makeProtectedDir(dir, 0o755, owner) }},
		{"groups/sales", func(dir string) error { return makeGroupDir(dir, firstGroupID, owner) }},
	} {
		scope.Must(t, step.create(disk.Path(step.name)))
		disk.Cut()
		_, err := os.Stat(disk.Path(step.name))
		scope.Must(t, err)
	}
}

func TestUserRecordIsWholeAfterPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	db := &userDB{dropIns: disk.Path(".")}
	scope.Must(t, db.writeDropIn("ana", 70001, ".user", map[string]any{"userName": "ana"}))
	disk.Cut()
	disk.Holds("ana.user", `{"userName":"ana"}`)
}
