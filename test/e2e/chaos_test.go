//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/chaos/fault"
	"github.com/firesteel/firesteel/test/harness/released"
)

// TestChaos is a short run of scripts/chaos, with real jobs and an upgrade from the last release.
// FIRESTEEL_SEED selects other faults.
func TestChaos(t *testing.T) {
	released.Source(t, released.Latest()) // skips without the git history
	runChaos(t, fault.Config{ManagedUsers: true, Upgrade: true, Jobs: true, For: 20 * time.Second})
}

// TestChaosWithLeaderKills is the chaos run of the gate. Its applications are simulated, which keeps it short.
func TestChaosWithLeaderKills(t *testing.T) {
	runChaos(t, fault.Config{ManagedUsers: true, Rate: 3, For: 15 * time.Second, EachKind: true,
		Faults: []fault.Kind{fault.KillLeader, fault.Bounce, fault.KillAgentAndLeader}})
}

func TestGrayFailures(t *testing.T) {
	runChaos(t, fault.Config{ManagedUsers: true, Rate: 3, For: time.Second, EachKind: true, Faults: []fault.Kind{
		fault.SilentDNS, fault.BlockLog, fault.CloseLog, fault.BlackHole, fault.CutFromWorkers, fault.FirewallWorkers,
		fault.BlackHoleIn, fault.BlackHoleBoth, fault.FirewallRPC, fault.NoDescriptors, fault.ExpireCerts}})
}

func TestChaosWithStockWorkers(t *testing.T) {
	runChaos(t, fault.Config{Jobs: exhaustive, For: 20 * time.Second})
}

func runChaos(t *testing.T, c fault.Config) {
	const seedVariable = "FIRESTEEL_SEED"
	seed := uint64(1)
	if text := os.Getenv(seedVariable); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("%s: %v", seedVariable, err)
		}
	}
	c.Out, c.Seed, c.Network, c.Releases, c.Binary = t.Output(), seed, fault.Auto, oneRelease(1), suite.binary
	if c.Faults == nil { // a wrong date needs another build of every package
		c.Faults = slices.DeleteFunc(fault.Kinds(), func(k fault.Kind) bool { return k == fault.WrongDate })
	}
	c.ReportFile = filepath.Join(t.ArtifactDir(), "chaos.html")
	if _, err := fault.Run(t.Context(), c); err != nil {
		t.Error(err)
	}
}
