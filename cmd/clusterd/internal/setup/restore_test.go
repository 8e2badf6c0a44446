package setup

import (
	"bytes"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/rpc/authority"
)

func TestUnusableBackups(t *testing.T) {
	f, cfg := newFirstHost(t)
	cfg.Restore = f.root + "/backup.snap"
	f.rejects(cfg, "read the backup")
	var file bytes.Buffer
	state := fsm.New(fsm.Config{}).State()
	f.must(snapfile.WriteWith(&file, snapfile.Meta{}, state, backup.Files(t.TempDir(), state, nil)))
	f.write("/backup.snap", file.String())
	f.rejects(cfg, "without authentication")
	f.saveBackup()
	newMember(t, authority.Worker).rejects(cfg, "another cluster than that of the backup")
}

func TestRestoredMasterInvitesTheOthers(t *testing.T) {
	for _, c := range []struct{ masters, commands []string }{
		{masters: []string{ip2}, commands: []string{"voters 1", "--role worker --uses 0 --ttl 24h", "doctor"}},
		{masters: []string{ip2, ip1, ip3},
			commands: []string{"voters 3", "--role worker", "--role master --uses 2 --ttl 24h", "doctor"}},
	} {
		f, _ := newFirstHost(t)
		f.write(masterDir+"/raft.db", "log") // its certificate is lost
		cfg := Config{Masters: c.masters, Restore: f.saveBackup()}
		f.plans(cfg, "configure master", restoreStep, startMaster, "save CA", inviteStep)(3)
		f.contains(f.out.String(), "Later changes are not restored", "The previous data is in "+f.root+masterDir)
		f.rejects(Config{Masters: c.masters}, "restore in progress: when clusterd restore")
		pending, err := backup.ReadPending(f.root + masterDir)
		f.must(err)
		f.must(pending.IssueCredentials("m2")) // as the master does
		f.fails(Config{}, "has not restored the backup yet")
		f.must(pending.Remove())

		working := f.read("/bin/clusterctl")
		for _, command := range []string{"voters", "--role worker"} {
			f.breaks("clusterctl", command)
			f.fails(cfg, "broken")
		}
		f.write("/bin/clusterctl", working)
		f.remove("/commands")
		out := f.succeeds(cfg)
		f.ran(c.commands...)
		f.contains(out, "keeps its current state", "marked DEAD", "Repeat later changes.", "login --switch",
			"minted@"+ip2+" --worker")
		f.lacks(out, "users add", "clusterctl login --address")
	}
}

func TestHostThatJoinsARestoredClusterStartsItsWorker(t *testing.T) {
	f := newMember(t, authority.Master, authority.Worker)
	f.remove(masterDir)
	f.cluster.Masters = f.cluster.Masters[:len(f.cluster.Masters)-1]
	f.plans(Config{Join: f.invitation(fsm.RoleMaster)},
		"configure master", startMaster, "save CA", "quorum", startWorker)
}

func TestRestoreNeedsAStoppedMaster(t *testing.T) {
	f := newMember(t, authority.Master, authority.Worker)
	f.listening = nil
	cfg := Config{Masters: []string{ip2}, Restore: f.saveBackup()}
	f.plans(cfg, "configure master", restoreStep, startMaster, "save CA", inviteStep, startWorker)(1)
	f.lacks(f.out.String(), "No leader has responded")
	f.rejects(Config{}, "repeat clusterd setup with --restore")
	h := f.notes(cfg, "Later changes are not restored")
	f.breaks("systemctl", "stop")
	f.isError(h.restore(), "broken")
	f.equal("log", f.read(masterDir+"/raft.db"), "log")

	f.changeRecord(func(r *record) { r.Pending = nil })
	f.remove(masterDir) // to return to the same backup
	f.notes(cfg, "Later changes are not restored")
}
