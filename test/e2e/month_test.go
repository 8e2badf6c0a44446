//go:build realspark

package e2e

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/test/chaos/month"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// TestOrdinaryMonth is a short run of scripts/chaos --month.
func TestOrdinaryMonth(t *testing.T) {
	t.Parallel()
	next, err := cluster.BuildNext(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	c := month.Config{Out: t.Output(), Clusterd: suite.binary, Next: next, Clusterctl: suite.control,
		Releases: oneRelease(0), Short: true}
	if only := os.Getenv("FIRESTEEL_MONTH"); only != "" {
		c.Only = []string{only}
	}
	if err := month.Run(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}
