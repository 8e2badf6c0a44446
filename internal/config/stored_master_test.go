package config

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
)

func TestPrecedenceOfDefaultsForDriversAndServers(t *testing.T) {
	t.Parallel()
	// Each source sets one property fewer than the one below it.
	const a, b, c, d, onlyFile = "spark.sql.a", "spark.sql.b", "spark.sql.c", "spark.sql.d", "spark.sql.e"
	stored := map[string]string{a: "stored", b: "stored", c: "stored", d: "stored", coresKey: "7",
		ConnectDefaultPrefix + c: "stored for servers", ConnectDefaultPrefix + d: "stored for servers"}
	own := []string{b + " file", c + " file", d + " file", onlyFile + " file",
		ConnectDefaultPrefix + d + " file for servers"}
	env, dir := hostWith(t, strings.Join(own, "\n"), "", stored)
	m := siteOf(t, MasterFlags{DataDir: dir}, env)
	check := func(name string, got, want map[string]string) {
		t.Helper()
		if !maps.Equal(got, want) {
			t.Errorf("%s = %v, want %v", name, got, want)
		}
	}
	check("DriverDefaults", m.DriverDefaults(stored, false),
		map[string]string{a: "stored", b: "file", c: "file", d: "file"})
	check("DriverDefaults with all files", m.DriverDefaults(stored, true),
		map[string]string{a: "stored", b: "file", c: "file", d: "file", onlyFile: "file"})
	check("ConnectDefaults", m.ConnectDefaults(stored),
		map[string]string{c: "stored for servers", d: "file for servers"})
	check("ServerDefaults", m.ServerDefaults(stored),
		map[string]string{a: "stored", b: "file", c: "stored for servers", d: "file for servers", onlyFile: "file"})
	for name, want := range map[string]bool{a: false, b: true, coresKey: false, ConnectDefaultPrefix + c: false,
		ConnectDefaultPrefix + d: true} {
		if got := m.Overrides(name); got != want {
			t.Errorf("Overrides(%s) = %t, want %t", name, got, want)
		}
	}
}

// docs/operations/settings.md states the limit.
func TestStoredNamesAndValuesHaveALimitOf64KiB(t *testing.T) {
	t.Parallel()
	for size, accepted := range map[int]bool{65_536: true, 65_537: false} {
		stored := map[string]string{"spark.a": strings.Repeat("x", 40_000)}
		stored["spark.b"] = strings.Repeat("x", size-40_000-2*len("spark.a"))
		if err := CheckAllStored(stored); (err == nil) != accepted {
			t.Errorf("with %d bytes, error = %v, want acceptance: %t", size, err, accepted)
		}
	}
}

func TestStoredSettingsMustSuitBothDaemons(t *testing.T) {
	t.Parallel()
	for _, name := range []string{coresKey, "spark.worker.cleanup.interval"} {
		if err := CheckAllStored(map[string]string{name: "soon"}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("with an invalid %s, error = %v, want one that names it", name, err)
		}
	}
}

func TestEachDaemonNoticesOnlyItsOwnSettings(t *testing.T) {
	t.Parallel()
	const ofWorkers = "spark.worker.cleanup.interval"
	started := map[string]string{coresKey: "7", ofWorkers: "60", zoneKey: "UTC"}
	env, dir := hostWith(t, "", "", started)
	m := siteOf(t, MasterFlags{DataDir: dir}, env)
	for name, want := range map[string]struct{ master, worker bool }{
		coresKey: {master: true}, ofWorkers: {worker: true}, zoneKey: {},
	} {
		changed, removed := maps.Clone(started), maps.Clone(started)
		changed[name] = "8"
		delete(removed, name)
		for _, stored := range []map[string]string{changed, removed} {
			master := slices.Equal(m.AwaitingRestart(stored), []string{name})
			worker := WorkerDigest(stored) != WorkerDigest(started)
			if master != want.master || worker != want.worker {
				t.Errorf("with %v, a master restarts: %t, a worker: %t; want %+v", stored, master, worker, want)
			}
		}
	}
}

func TestCopyOfTheStoredSettingsIsReplacedAndPrivate(t *testing.T) {
	t.Parallel()
	env, dir := hostWith(t, KeyLibraries+" delta", "", map[string]string{storage.Setting: "/srv/old"})
	if err := SaveStored(dir, map[string]string{storage.Setting: "/srv/new", KeyLibraries: "iceberg"}); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(filepath.Join(dir, storedFile)); err != nil || info.Mode() != 0o600 {
		t.Errorf("copy = %v, %v; want mode 0600", info, err)
	}
	w, err := LoadWorker(WorkerFlags{DataDir: dir}, env)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{storage.Setting: "/srv/new", KeyLibraries: ""} {
		if got := w.Conf.FromCluster(name); got != want {
			t.Errorf("FromCluster(%s) = %q, want %q", name, got, want)
		}
	}
}
