package pinning

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func TestRestoreListsOnlyWhatApplies(t *testing.T) {
	t.Parallel()
	saved := newCluster(t, formerFormat, config.MasterFlags{}, nil)
	saved.putSchedule("file:/job.py", nil, &fsm.FixedCatalog{})
	saved.Do(&fsm.CreateToken{Token: fsm.Token{ID: "t", Hash: make([]byte, 32), User: "alice",
		Role: fsm.RoleSubmitter, Created: 1}}, nil)
	running := newCluster(t, fsm.NewestFormat(), config.MasterFlags{}, nil)
	for _, hasSchedule := range []bool{false, true} {
		if hasSchedule {
			running.putSchedule("file:/job.py", nil, &fsm.FixedCatalog{})
		}
		restored, changes := Backup(saved.State(), &saved.master, TargetOf(running.State()), 5)
		texts := textsOf(changes)
		if strings.Contains(texts, "Schedule ana/etl") == hasSchedule || !strings.Contains(texts, "Submitter alice") {
			t.Errorf("if the cluster has the schedule (%t), changes = %q", hasSchedule, texts)
		}
		if stored := textsOf(restored.LastUpgrade()); stored != texts {
			t.Errorf("stored changes = %q, want %q", stored, texts)
		}
	}
}
