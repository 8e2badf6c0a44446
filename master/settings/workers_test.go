package settings

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func reportOf(storageDir, spark string, sets map[string]string) *clusterpb.MachineReport {
	home := &clusterpb.InstalledSpark{Version: spark, Scala: "2.13"}
	return &clusterpb.MachineReport{Storage: &clusterpb.StorageReport{Dir: storageDir, Shared: true},
		Homes:     []*clusterpb.InstalledSpark{home},
		Libraries: &clusterpb.LibraryReport{Homes: []*clusterpb.HomeLibraries{{Spark: home, Versions: sets}}}}
}

func TestAffectedWorkers(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	m.Do(&fsm.ChangeSettings{Set: map[string]string{storage.Setting: "/mnt/a", config.KeyNFSExport: "nfs:/a"}}, nil)
	builds := []string{"4.1/2.13"}
	for i, id := range []string{"bare", "broken", "own", "silent"} {
		m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: id, Host: id, Port: 7000 + i, Cores: 4, MemoryMB: 4096,
			Kind: fsm.WorkerFiresteel, Releases: builds, Incarnation: "i"}}, nil)
	}
	m.Do(&fsm.SetInstallations{ID: "broken", Incarnation: "i", Releases: builds, BrokenReleases: builds, Reason: "x"},
		nil)
	reports := map[string]*clusterpb.MachineReport{"bare": reportOf("/mnt/a", "4.1.4", nil),
		"own": reportOf("/data", "4.0.1", map[string]string{"delta": "4.0.0"})}
	d := Deps{Examine: func(_ context.Context, id string) (*clusterpb.MachineReport, error) {
		if reports[id] == nil {
			return nil, errors.New("no response")
		}
		return reports[id], nil
	}}
	const unknown = "is unknown"
	for setting, want := range map[string]map[string]string{
		"spark.sql.ansi.enabled=true":    {},
		storage.Setting + "=/mnt/a":      {},
		storage.Setting + "=/mnt/typo":   {"bare": "new storage directory", "silent": "new storage directory"},
		config.KeyNFSExport + "=nfs:/b":  {"bare": "new export", "silent": "new export"},
		config.KeyLibraries + "=delta":   {"bare": "Spark homes: delta", "silent": unknown},
		config.KeySparkVersions + "=4.1": {"own": "lack the cluster's Spark 4.1", "silent": unknown},
	} {
		key, value, _ := strings.Cut(setting, "=")
		change := &fsm.ChangeSettings{IfRevision: 1, Set: map[string]string{key: value}}
		got := map[string]string{}
		for _, effect := range d.Of(t.Context(), m.State(), change).GetEffects() {
			for _, w := range effect.GetDependents() {
				got[w.GetId()] += effect.GetText()
			}
		}
		for id, text := range want {
			if !strings.Contains(got[id], text) {
				t.Errorf("effect of %s on %s = %q, want %q", setting, id, got[id], text)
			}
		}
		if len(got) != len(want) {
			t.Errorf("effects of %s = %q, want %q", setting, got, want)
		}
	}
}

func TestWorkThatIsNotCheckedInTimeIsReported(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	effects := Deps{}.Of(ctx, fsmtest.New(t).State(), &fsm.ChangeSettings{}).GetEffects()
	if len(effects) != 1 || !strings.Contains(effects[0].GetText(), "unknown") {
		t.Errorf("effects = %v, want an unknown one", effects)
	}
}
