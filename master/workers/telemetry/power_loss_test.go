package telemetry

import (
	"testing"

	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// New samples may be lost, but a compaction must not lose the older ones.
func TestQueueHistorySurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	f, _, err := openQueueFile(disk.Path("queues"))
	scope.Must(t, err)
	idle := new(utilization.QueueShares)
	samples := []utilization.Sample{{At: 60_000, Queues: idle}, {At: 120_000, Queues: idle}}
	scope.Must(t, f.write(samples[1:], samples))
	disk.Cut()
	if _, shares, err := openQueueFile(disk.Path("queues")); err != nil || len(shares) != len(samples) {
		t.Errorf("shares = %v, %v; want those of %d minutes", shares, err, len(samples))
	}
}
