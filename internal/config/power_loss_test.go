package config

import (
	"maps"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestStoredSettingsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, want := powerloss.Mount(t), map[string]string{"spark.worker.timeout": "90"}
	scope.Must(t, SaveStored(disk.Path("."), want))
	disk.Cut()
	if got, err := ReadStored(disk.Path(".")); err != nil || !maps.Equal(got, want) {
		t.Errorf("settings = %v, %v; want %v", got, err, want)
	}
}
