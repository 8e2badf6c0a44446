package membership

import (
	"bytes"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestLoopbackKeySurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	want, err := loadOrCreateKey(disk.Path(".config"))
	scope.Must(t, err)
	disk.Cut()
	if got, err := loadOrCreateKey(disk.Path(".config")); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the key has changed (error: %v)", err)
	}
}
