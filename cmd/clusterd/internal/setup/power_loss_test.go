package setup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// hostOn returns the first host of a new cluster, with its root directory on a disk.
func hostOn(t *testing.T, disk *powerloss.Disk) *host {
	f, cfg := newFirstHost(t)
	h := f.accepts(cfg)
	h.root = disk.Path(".")
	disk.Prepare(func() error { return os.MkdirAll(filepath.Dir(h.path(dataDir)), 0o755) })
	h.Create = func(dir, _ string, _ []string, site string) (Tokens, error) {
		return Tokens{Admin: f.token(fsm.RoleAdministrator)}, errors.Join(token.WriteFirst(dir, fsm.Token{ID: "admin"}),
			f.credentials(authority.Master, site).Store(filepath.Join(dir, backup.CredentialsDir)))
	}
	return h
}

func TestCreatedClusterSurvivesPowerLoss(t *testing.T) {
	disk := powerloss.Mount(t)
	h := hostOn(t, disk)
	scope.Must(t, h.createCluster())
	disk.Cut()
	_, err := authority.Load(h.path(masterDir, backup.CredentialsDir))
	scope.Must(t, err)
	if records, err := token.ReadFirst(h.path(masterDir)); err != nil || len(records) != 1 {
		t.Errorf("first tokens = %v, %v; want one", records, err)
	}
	if text, err := os.ReadFile(h.path(recordFile)); !strings.Contains(string(text), h.record.Tokens.Admin) {
		t.Errorf("the record lacks the administrator's token (error: %v)", err)
	}
}

func TestIdentityStaysAsideAfterPowerLoss(t *testing.T) {
	disk := powerloss.Mount(t)
	h := hostOn(t, disk)
	disk.Prepare(func() error {
		return errors.Join(os.MkdirAll(h.path(masterDir), 0o700),
			os.WriteFile(h.path(masterDir, "raft.db"), []byte("log"), 0o600))
	})
	scope.Must(t, h.setAside(&h.master))
	disk.Cut()
	disk.Lacks(masterDir + "/raft.db")
	if kept, _ := filepath.Glob(h.path(masterDir, backup.RejoinPrefix+"*", "raft.db")); len(kept) != 1 {
		t.Errorf("logs that were set aside = %v, want one", kept)
	}
}

func TestConfigurationSurvivesPowerLoss(t *testing.T) {
	disk := powerloss.Mount(t)
	for _, text := range []string{"created", "replaced"} {
		scope.Must(t, replaceFile(disk.Path("master.conf"), text))
		disk.Cut()
		disk.Holds("master.conf", text)
	}
}
