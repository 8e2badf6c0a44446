package master

import (
	"bytes"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestTwoRestoresOfOneBackupShareNoUserNumber(t *testing.T) {
	t.Parallel()
	backup, used := openOne(t).fsm.State(), 3000 // more than a restore skips
	for range 2 {
		m := openOne(t)
		restoreInto(t, m, backup)
		side := workerSide(t)
		hello := helloOf(side, "w1")
		hello.HighestUserNumber = uint32(used)
		session(t, m, side, hello).welcome()
		filler := bytes.Repeat([]byte{1}, 32)
		if err := m.quorum.Propose(t.Context(), &fsm.AddUser{Name: "dave", Role: fsm.RoleSubmitter, At: now(),
			Secret: fsm.UserSecret{Salt: filler}, Token: fsm.Token{ID: "t", Hash: filler}}, nil); err != nil {
			t.Fatal(err)
		}
		used++
		if u, _ := m.fsm.State().User("dave"); u.Number != used {
			t.Errorf("number %d, want %d", u.Number, used)
		}
	}
}

func TestRestoreReusesNoApplicationID(t *testing.T) {
	t.Parallel()
	timeless := func(cfg *Config) { cfg.Spark.AppIDPattern = "app-%2$04d" }
	lost := openOne(t, timeless)
	backup := lost.fsm.State()
	_, _, first := startJob(t, lost, 1)
	seen := map[string]bool{first: true}
	for range 2 {
		m := openOne(t, timeless)
		restoreInto(t, m, backup)
		_, _, id := startJob(t, m, 1)
		if seen[id] {
			t.Errorf("%s is assigned again", id)
		}
		seen[id] = true
	}
	m := openOne(t)
	restoreInto(t, m, backup)
	if _, _, id := startJob(t, m, 1); !strings.HasSuffix(id, "-0000") {
		t.Errorf("an ID with the time skips numbers: %s", id)
	}
}

// restoreInto returns when a single master leads with the restored state.
func restoreInto(t *testing.T, m *Master, backup *fsm.State) {
	t.Helper()
	before := m.leader.Load()
	if _, _, err := m.admin.Restore(t.Context(), backup, &clusterpb.RestoreOptions{}); err != nil {
		t.Fatal(err)
	}
	eventually(t, m, "it leads again", func(*fsm.State) bool {
		l := m.leader.Load()
		return l != nil && l != before && m.Leading()
	})
}
