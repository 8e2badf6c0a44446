package token

import (
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestFirstTokensSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	want := []fsm.Token{{ID: "admin", Role: fsm.RoleAdministrator}}
	scope.Must(t, WriteFirst(disk.Path("."), want...))
	disk.Cut()
	if got, err := ReadFirst(disk.Path(".")); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("tokens = %+v, %v; want %+v", got, err, want)
	}
	scope.Must(t, RemoveFirst(disk.Path(".")))
	disk.Cut()
	disk.Lacks(firstFile)
}
