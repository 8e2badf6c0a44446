package raftnode

import (
	"log/slog"
	"os"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/hashicorp/raft"
)

func TestCommittedCommandsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	g := newGroup(t, 1, func(c *Config) {
		c.DataDir, c.Reserve = disk.Path("new/m1"), -1
		c.Fatal = func(error) {} // its disk fails when the power is cut
	})
	g.propose(g.leader(), "in the snapshot")
	scope.Must(t, g.leader().Snapshot(t.Context()))
	g.propose(g.leader(), "in the log")
	disk.Cut(func() error { g.kill("m1"); return nil })
	want := []string{"in the snapshot", "in the log"}
	if got := storedCommands(t, disk.Path("new/m1"), false); !slices.Equal(got, want) {
		t.Errorf("commands = %q, want %q", got, want)
	}
	if id := ClusterIDOf(disk.Path("new/m1")); id != "c1" {
		t.Errorf("cluster ID = %q, want c1", id)
	}
}

func TestIdentitySurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	dir := disk.Path(".")
	var own identity
	for i, change := range []func() error{
		func() (err error) { own, err = claimIdentity(dir, "m1", true); return err },
		func() error { return own.startForming(dir, "c0") },
		func() error { return own.cancelForming(dir) },
		func() error { return own.setCluster(dir, "c1") },
		func() error { return own.setFormat(dir, 9) },
		func() error { return own.setJoining(dir, false, false) },
	} {
		scope.Must(t, change())
		disk.Cut()
		if got, err := readIdentity(dir); err != nil || got.sum() != own.sum() {
			t.Fatalf("identity after change %d = %+v, %v; want %+v", i, got, err, own)
		}
	}
}

func TestMemberProgressSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk, log := powerloss.Mount(t), slog.New(slog.DiscardHandler)
	want := Progress{Term: 3, Index: 17}
	openMemberProgress(disk.Path("."), log).record(map[string]Progress{"m2": want}, func(string) bool { return true })
	disk.Cut()
	if got := openMemberProgress(disk.Path("."), log).newest(); got != want {
		t.Errorf("progress = %+v, want %+v", got, want)
	}
}

// The identity gets a checksum in the upgrade, after which only legacyFile marks the directory.
func TestPowerLossDuringALegacyUpgrade(t *testing.T) {
	t.Parallel()
	powerloss.AtEachSync(t, func(disk *powerloss.Disk) (func() error, func()) {
		cfg := &Config{DataDir: disk.Path("."), Logger: slog.New(slog.DiscardHandler)}
		disk.Prepare(func() error { return os.WriteFile(disk.Path(identityFile), []byte(`{"node_id": "m1"}`), 0o600) })
		write := func() error {
			_, err := upgradeLegacyDir(cfg, &identity{NodeID: "m1"}, raft.NewInmemStore())
			return err
		}
		return write, func() {
			if own, err := readIdentity(cfg.DataDir); err != nil || !isLegacyDir(cfg.DataDir, own) {
				t.Errorf("the directory has lost its legacy mark: %+v, %v", own, err)
			}
		}
	})
}

func TestEndOfALegacyUpgradeSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	disk.Prepare(func() error { return os.WriteFile(disk.Path(legacyFile), nil, 0o600) })
	log := &upgradedLog{LogStore: raft.NewInmemStore(), dir: disk.Path(".")}
	scope.Must(t, log.StoreLog(&raft.Log{Index: 1}))
	disk.Cut()
	disk.Lacks(legacyFile)
}
