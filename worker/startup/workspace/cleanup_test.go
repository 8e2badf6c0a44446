package workspace

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/worker/disk/workdir"
)

// A new agent does not know drivers whose end the leader has acknowledged. It must still upload their
// event logs, whether or not the cleanup has released their directories.
func TestEarlierRunsOfAnEarlierAgent(t *testing.T) {
	t.Parallel()
	work, log := t.TempDir(), slog.New(slog.DiscardHandler)
	before, err := workdir.Open(work, "w1", log)
	if err != nil {
		t.Fatal(err)
	}
	defer before.Close()
	for name, kind := range map[string]workdir.Kind{
		"app-1": workdir.Application, "driver-claimed": workdir.Driver, "driver-released": workdir.Driver,
	} {
		if _, err := before.Claim(kind, name); err != nil {
			t.Fatal(err)
		}
	}
	if err := before.Release("driver-released", time.Now()); err != nil {
		t.Fatal(err)
	}
	s := New(Deps{Log: log})
	if s.Records, err = workdir.Resume(work, before.Incarnation(), before.Lock(), log); err != nil {
		t.Fatal(err)
	}
	if got := s.EarlierRuns(); !slices.Equal(got, []string{"driver-released", "driver-claimed"}) {
		t.Errorf("earlier runs: %v", got)
	}
}
