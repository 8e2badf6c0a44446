package setup

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var errRevoked = status.Error(codes.Unauthenticated, "the certificate of this host was revoked")

// newFirstHost returns a host without a cluster, and the command that creates one.
func newFirstHost(t *testing.T) (*fixture, Config) {
	f := newHost(t)
	f.listening = nil
	f.edit("master.conf", "FIRESTEEL_MASTER_ID=m2")
	return f, Config{Masters: []string{ip2, ip1, ip3}}
}

func TestFirstHostKeepsItsSecretsPrivate(t *testing.T) {
	f, cfg := newFirstHost(t)
	f.must(f.host(cfg).run())
	f.hasMode(recordFile, 0o600)
	f.hasMode(confDir+"/master.conf", 0o600)
	f.hasMode(caFile, 0o644)
	f.lacks(f.read(caFile), "PRIVATE")
	f.contains(f.read("/commands"), "install -d -m 700 -o firesteel", "queues enable", "sparkVersions=4.3.0")
	f.contains(f.out.String(), "fs-user-", "for-masters@"+ip2, "for-workers@"+ip2, "Storage for tables")

	f.out.Reset()
	f.listening = []string{ip2}
	f.must(f.host(cfg).run())
	f.contains(f.out.String(), "Nothing to change")
	f.lacks(f.out.String(), "fs-user-")
}

func TestNoSecondClusterIsCreated(t *testing.T) {
	f, cfg := newFirstHost(t)
	f.rejects(Config{}, "no cluster specified")
	f.rejects(Config{Masters: []string{ip1}}, "not among the masters")
	f.rejects(Config{Masters: []string{ip1, ip2, ip3}}, "not the first in the list")
	f.listening = []string{ip3}
	f.rejects(cfg, ip3+" already serves")
	f.write(masterDir+"/raft.db", "")
	f.rejects(cfg, "has data that setup has not created")

	f = newMember(t, authority.Master)
	f.rejects(cfg, "already belongs to a cluster")
	f.rejects(Config{Join: newHost(t).invitation(fsm.RoleMaster)}, "another cluster")
	f.must(os.RemoveAll(f.root + masterDir))
	f.rejects(cfg, "master's data not found")
}

func TestDryRunChangesNothing(t *testing.T) {
	f, cfg := newFirstHost(t)
	cfg.DryRun, cfg.Worker, cfg.Storage = true, true, "files:/srv"
	before := f.files()
	f.must(f.host(cfg).run())
	if after := f.files(); after != before {
		t.Errorf("files:\n%s\nwant:\n%s", after, before)
	}
	f.lacks(f.read("/commands"), "systemctl")
}

func TestCAFileOfTheSiteIsRetained(t *testing.T) {
	f, cfg := newFirstHost(t)
	f.write(caFile, "site CA")
	f.must(f.host(cfg).run())
	if got := f.read(caFile); got != "site CA" {
		t.Errorf("%s = %q, want the site's", caFile, got)
	}
}

func TestNewWorker(t *testing.T) {
	f := newHost(t)
	cfg := Config{Join: f.invitation(fsm.RoleWorker)}
	f.cluster.WorkerHosts = []string{ip2}
	f.rejects(cfg, "duplicate worker")
	f.cluster.WorkerHosts, f.listening = nil, []string{ip1}
	f.rejects(cfg, "master m3 is unreachable")
	f.listening = []string{ip1, ip3}
	f.plans(cfg, "privileges", configureWorker, startWorker)(3)
	f.hasMode(confDir+"/worker.conf", 0o600)
	f.hasVariable("worker.conf", "FIRESTEEL_TOKEN", cfg.Join)
	f.hasVariable("worker.conf", "MASTERS", "spark://"+ip1+":7077,"+ip3+":7077")
	f.hasVariable("worker.conf", "PATH", "/bin") // the administrator's
	f.contains(f.read(privilegesFile)+f.read(defaultsFile), "CAP_SETUID", "runAs  nobody")
}

func TestOnlyAWorkingMemberSucceeds(t *testing.T) {
	for want, breakIt := range map[string]func(*fixture){
		"not connected to the leader": func(f *fixture) { f.cluster.Worker = nil },
		"it is not connected":         func(f *fixture) { f.cluster.Worker.Silent = true },
		"java not found":              func(f *fixture) { f.cluster.Worker.Problem = "java not found" },
		"has not applied":             func(f *fixture) { f.cluster.Worker.Outdated = true },
		"no leader responds":          func(f *fixture) { f.listening = nil },
		"knows no leader":             func(f *fixture) { f.status.Stale = true },
		"has not added it":            func(f *fixture) { f.status.Masters[0].Member = false },
		"is not healthy":              func(f *fixture) { f.status.Masters[0].Healthy = false },
	} {
		t.Run(want, func(t *testing.T) {
			f := newMember(t, authority.Master, authority.Worker)
			f.must(f.host(Config{}).run())
			f.lacks(f.read("/commands"), "systemctl")
			breakIt(f)
			f.fails(Config{}, want)
		})
	}
}

func TestSilenceIsNoReasonToRejoin(t *testing.T) {
	f := newMember(t, authority.Master, authority.Worker)
	f.listening = []string{ip2}
	f.memberErrors = map[authority.Role]error{authority.Master: errors.New("no leader"),
		authority.Worker: errors.New("no leader")}
	f.plans(Config{Join: f.invitation(fsm.RoleMaster), Worker: true}, startWorker)
}

func TestRevokedWorkerRejoinsOnlyWithAToken(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.memberErrors[authority.Worker] = errRevoked
	f.rejects(Config{Worker: true}, "worker is not a member")
	cfg := Config{Join: f.invitation(fsm.RoleWorker)}
	f.tokenError = errors.New("token expired")
	f.rejects(cfg, "token expired")
	f.tokenError = nil
	keys := f.read(workerDir + "/security/*")
	f.plans(cfg, "set aside worker", "privileges", configureWorker, startWorker)(1)
	f.plans(cfg, "privileges", configureWorker, startWorker)(3)
	f.contains(f.read(workerDir+"/before-rejoin-*/security/*"), keys)
	f.contains(f.read(workerDir+"/worker-id")+f.read(workerDir+"/work/app/stdout"), "w2", "output")
	f.hasVariable("worker.conf", "FIRESTEEL_TOKEN", cfg.Join)
}

func TestRemovedMasterKeepsItsDataAndItsWorker(t *testing.T) {
	f := newMember(t, authority.Master, authority.Worker)
	f.memberErrors[authority.Master] = errRevoked
	f.rejects(Config{}, "master is not a member")
	f.must(os.Remove(f.root + unitDir + "/multi-user.target.wants/firesteel-master.service"))
	f.must(f.host(Config{}).run()) // it is retired
	f.cluster.Worker.Outdated = true
	f.plans(Config{}, "reload worker")(0)
	f.cluster.Worker.Outdated = false
	f.must(f.host(Config{}).run()) // also after an interruption
	f.write("/commands", "")
	f.plans(Config{Join: f.invitation(fsm.RoleMaster)},
		"set aside master", "configure master", startMaster, "save CA", "quorum")(3)
	f.contains(f.read(masterDir+"/before-rejoin-*/raft.db"), "log")
	f.lacks(f.read(masterDir+"/raft.db"), "log")
	f.lacks(f.read("/commands"), workerUnit)
}

func TestCloneGetsItsOwnIdentity(t *testing.T) {
	for name, hideOneOriginal := range map[string]func(*fixture){
		"by its master": func(f *fixture) { f.cluster.Worker = nil },
		"by its worker": func(f *fixture) { f.cluster.Masters[2] = &clusterpb.MasterAddress{Id: "m2"} },
	} {
		t.Run(name, func(t *testing.T) {
			f := newMember(t, authority.Master, authority.Worker)
			f.address = ip9
			hideOneOriginal(f)
			f.rejects(Config{Worker: true}, "this host is a copy of "+ip2)
			f.must(f.host(Config{Join: f.invitation(fsm.RoleWorker), DryRun: true}).run())
			f.contains(f.out.String(), "the cluster's keys remain")
			f.plans(Config{Join: f.invitation(fsm.RoleWorker)},
				"set aside master", "set aside worker", "privileges", configureWorker, startWorker)(5)
			f.contains(f.read(workerDir+"/before-rejoin-*/worker-id"), "w2")
			f.contains(f.read("/commands"), "disable --now "+masterUnit)
			f.hasVariable("worker.conf", "SPARK_LOCAL_HOSTNAME", ip9)
		})
	}
}

func TestReaddressedHostKeepsItsIdentity(t *testing.T) {
	f := newMember(t, authority.Master, authority.Worker)
	f.address, f.listening, f.cluster.Worker.Silent = ip9, []string{ip1, ip3}, true
	f.status.FailureTolerance = 0
	f.plans(Config{}, "configure master", startMaster, configureWorker, startWorker)(2)
	f.listening = append(f.listening, ip9)
	f.plans(Config{}, configureWorker, startWorker)(2)
	f.hasVariable("master.conf", "FIRESTEEL_MASTER_ID", "m2")
	f.hasVariable("master.conf", "SPARK_MASTER_HOST", ip9)
	f.hasVariable("master.conf", SeedsVariable, ip1+":7946,"+ip3+":7946")
	f.hasVariable("worker.conf", "SPARK_LOCAL_HOSTNAME", ip9)
}

func TestWorkerThatRunsAtALostAddressIsNoClone(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.address, f.boundTo, f.listening = ip9, ip2, []string{ip1, ip2}
	f.plans(Config{Join: f.invitation(fsm.RoleWorker)}, configureWorker, startWorker)
}

func TestUnreachableMasterIsNotStopped(t *testing.T) {
	f := newMember(t, authority.Master)
	f.listening = nil
	f.plans(Config{}, startMaster)(1)
	f.lacks(f.read("/commands"), "stop")
}

func TestEditedAddressIsNotReplaced(t *testing.T) {
	f := newMember(t, authority.Master)
	f.edit("master.conf", "SPARK_MASTER_HOST="+ip9)
	f.rejects(Config{}, "correct or remove it")
}

func TestWorkerFollowsMastersToNewAddresses(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.listening, f.cluster.Worker = []string{ip9}, nil
	f.cluster.Masters = []*clusterpb.MasterAddress{masterAt("m1", ip9)}
	f.fails(Config{}, "--masters")
	f.plans(Config{CurrentMasters: []string{ip9}}, configureWorker, startWorker)(2)
	f.hasVariable("worker.conf", "MASTERS", "spark://"+ip9+":7077")
}

func TestDNSNameWaitsForFailureTolerance(t *testing.T) {
	f := newMember(t, authority.Master)
	cfg := Config{DNSName: "localhost"}
	f.rejects(cfg, "Spark Connect is off")
	f.edit("connect.conf", connectPortVariable+"=15002")
	f.status.FailureTolerance = 0
	f.fails(cfg, "master not restarted")
	f.lacks(f.read("/commands"), "restart")
	f.status.FailureTolerance = 1
	f.plans(cfg, "restart master")(1)
	f.hasVariable("master.conf", connectHostVariable, "localhost")
	f.contains(f.read("/commands"), "try-restart")
}

func (f *fixture) saveBackup() string {
	var file bytes.Buffer
	state := fsm.New(fsm.Config{}).State()
	f.must(snapfile.WriteWith(&file, snapfile.Meta{}, state,
		backup.Files(f.TempDir(), state, f.credentials(authority.Master, f.cluster.Setup), "192.0.2.7:7946")))
	f.write("/backup.snap", file.String())
	return f.root + "/backup.snap"
}

func TestRestore(t *testing.T) {
	cfg := Config{Masters: []string{ip2, ip3, ip9}, Restore: newHost(t).saveBackup()}
	f := newMember(t, authority.Master)
	f.rejects(cfg, "different clusters")
	cfg.Restore = f.saveBackup()
	f.rejects(cfg, "the cluster is running")
	f.memberErrors[authority.Master], f.listening = errors.New("no leader"), []string{ip1, ip2}
	f.rejects(cfg, "a master is running on "+ip1)
	f.listening = []string{"192.0.2.7"} // a master that was added later
	f.rejects(cfg, "a master is running on 192.0.2.7")
	f.listening = []string{ip2}
	f.write("/backup.snap", f.read("/backup.snap")[:100])
	f.rejects(cfg, "corrupt")

	f.saveBackup()
	f.plans(cfg, "configure master", restoreStep, startMaster, "save CA", inviteStep)(2)
	f.contains(f.read(masterDir+"/before-restore-*/raft.db"), "log")
	f.rejects(Config{Masters: cfg.Masters}, "repeat clusterd setup with --restore")
	pending, err := backup.ReadPending(f.root + masterDir)
	f.must(err)
	f.contains(pending.Keys.Setup, ip9)

	f.must(errors.Join(pending.IssueCredentials("m2"), pending.Remove())) // as the master does
	clear(f.memberErrors)
	f.plans(cfg, startMaster, "save CA", inviteStep)(3)
	f.plans(cfg) // a repetition does not return to the backup
}
