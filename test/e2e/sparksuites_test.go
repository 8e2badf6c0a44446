//go:build realspark

package e2e

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/e2e/sparksuites"
)

// TestSparkSuite runs a few tests of Spark's own DistributedSuite on Firesteel while the leader is
// killed every 2 s. ./scripts/chaos --spark-suites runs all.
func TestSparkSuite(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	var out strings.Builder
	err := sparksuites.Run(ctx, sparksuites.Config{
		Out: &out, Binary: suite.binary, Releases: suite.releases[:1], KillEvery: 2 * time.Second,
		Suites: []string{"DistributedSuite"}, Tests: []string{"accumulators", "recover from node failures"},
	})
	if errors.Is(err, sparksuites.ErrNoTests) {
		t.Skip(err)
	}
	t.Log(out.String())
	if err != nil {
		t.Error(err)
	}
}
