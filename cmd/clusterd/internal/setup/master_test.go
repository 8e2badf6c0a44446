package setup

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
)

func TestCreationOfACluster(t *testing.T) {
	f, cfg := newFirstHost(t)
	f.program("clusterctl", `[ "$1" != login ] || cat >"$0.input"`)
	f.write(masterDir+"/.setup/incomplete", "")
	f.notes(cfg)
	out, r := f.succeeds(cfg), f.record()
	f.lacks(f.read("/commands"), r.Tokens.Admin) // other users can see arguments
	f.equal("input of the login", f.read("/bin/clusterctl.input"), r.Tokens.Admin+"\n")
	f.ran("stop "+masterUnit, "install -d -m 700 -o firesteel -g firesteel "+masterDir, "daemon-reload",
		"enable --now "+masterUnit, "--credentials "+masterDir+"/security --address "+ip2+":7078 queues enable",
		"login --address "+ip2+":7078", "settings set", "doctor --no-canary")
	entries, err := os.ReadDir(f.root + masterDir)
	f.must(err)
	f.equal("data directory", entries, "[d security/ - tokens]")
	f.equal("fingerprint", r.Fingerprint, f.ca.Fingerprint())
	f.equal("pending steps", len(r.Pending), 0)
	f.contains(out, "Plan for master m2 at "+ip2, "[1/7] Configure the master", "users add NAME",
		"On "+ip1+" and "+ip3+", run this before", "for-masters@"+ip2+"\n", "for-workers@"+ip2+" --worker\n")
	f.lacks(out, "No leader has responded", "Warning", "masters remove")

	before := f.files()
	f.succeeds(cfg)
	f.equal("files after a repetition", f.files(), before)
}

func TestInterruptedCreationKeepsItsKeys(t *testing.T) {
	f, cfg := newFirstHost(t)
	h := f.host(cfg)
	h.Create = func(string, string, []string, string) (Tokens, error) { return Tokens{}, syscall.ENOSPC }
	f.isError(h.run(), "no space left")
	f.write(masterDir+"/tokens/obstacle", "")
	f.fails(cfg, "the same command continues it")
	f.equal("keys of a cluster without tokens", f.read(masterDir+"/security/*"), "")

	f.remove(masterDir + "/tokens")
	f.must(f.accepts(cfg).createCluster()) // setup is killed before it records the step
	keys, tokens := f.read(masterDir+"/security/*"), f.record().Tokens
	f.contains(f.succeeds(cfg), tokens.Admin)
	f.equal("keys", f.read(masterDir+"/security/*"), keys)
}

func TestNoStepRunsUnrecorded(t *testing.T) {
	f, cfg := newFirstHost(t)
	h := f.accepts(cfg)
	conf := f.read(confDir + "/master.conf")
	f.write(recordFile+"/obstacle", "")
	f.isError(h.apply(h.masterSteps()), "setup.json")
	f.ran()
	h.record.DNSName = ip9
	for _, change := range []func() error{h.configureMaster, h.storeDNSName, h.createCluster} {
		f.isError(change(), "setup.json")
	}
	f.equal("master.conf", f.read(confDir+"/master.conf"), conf)
	f.equal("keys", f.read(masterDir+"/security/*"), "")
}

func TestJoiningMaster(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleMaster)
	f.wrote("master.conf", SeedsVariable+"="+ip9+":7946")
	f.refusing = []string{ip2}
	f.admit(authority.Master)
	out := f.succeeds(cfg)
	f.ran("stop "+masterUnit, "daemon-reload", "enable --now "+masterUnit, "doctor --no-canary")
	f.hasVariable("master.conf", token.Variable, cfg.Join)
	f.hasVariable("master.conf", SeedsVariable, "")
	f.hasMode(confDir+"/master.conf", 0o600)
	f.equal("fingerprint", f.record().Fingerprint, f.ca.Fingerprint())
	f.contains(out, "masters remove ID", "--join TOKEN@"+ip2+"\n")
	f.lacks(out, cfg.Join, "run this before")
	f.lacks(f.succeeds(cfg), "masters remove ID")
}

func (f *fixture) setMembers(ids ...string) {
	f.status.Masters = nil
	for _, id := range ids {
		f.status.Masters = append(f.status.Masters,
			&clusterpb.MasterView{Id: id, Member: true, Alive: true, Healthy: true, Web: "https://" + id})
	}
}

func TestThirdMasterMakesAllOfThemVoters(t *testing.T) {
	f := newMember(t, authority.Master)
	h := f.accepts(Config{})
	f.status.Voters = 1
	f.setMembers("m1", "m3")
	f.isError(h.joinQuorum(), "m2 has not joined the quorum")
	f.setMembers("m1", "m2")
	f.must(h.joinQuorum())
	f.ran()
	f.setMembers("m1", "m2", "m3")
	f.must(h.joinQuorum())
	f.ran("masters voters 3")
	f.status.Voters = 5
	f.must(h.joinQuorum())
	f.ran()
	f.status.Stale = true
	f.isError(h.joinQuorum(), "m2 has not joined the quorum")
}

func TestMasterIsRestartedUnlessTheQuorumDependsOnIt(t *testing.T) {
	f := newMember(t, authority.Master)
	f.aliases, f.status.FailureTolerance = []string{ip9}, 0
	h := f.accepts(Config{})
	f.fails(Config{Host: ip9}, "master not restarted")
	f.ran()
	for _, s := range []*clusterpb.ClusterStatusReply{{LeaderId: "m2", Voters: 1}, {Voters: 3}, nil} {
		f.status = s
		f.must(h.restartMaster())
		f.ran("try-restart " + masterUnit)
	}
}

func TestMasterThatRefusesConnectionsIsRestarted(t *testing.T) {
	f := newMember(t, authority.Master)
	f.refusing = []string{ip2}
	f.plans(Config{}, startMaster)(1)
	f.ran("stop "+masterUnit, "daemon-reload", "enable --now "+masterUnit)
	f.breaks("systemctl", "stop")
	f.fails(Config{}, "broken")
	f.edit("master.conf", "MASTER_FLAGS=--rpc-port=9000") // it is not stopped
	f.succeeds(Config{})
}

func TestOnlyAMasterWithoutALeaderGetsNewSeeds(t *testing.T) {
	f := newMember(t, authority.Master)
	f.edit("master.conf", token.Variable+"=first")
	cfg := Config{CurrentMasters: []string{ip2, ip9}}
	f.plans(cfg)
	f.status.LeaderId, f.memberErrors[authority.Master] = "", errors.New("no leader")
	f.plans(Config{})
	f.plans(cfg, "configure master", startMaster)(2)
	f.hasVariable("master.conf", SeedsVariable, ip9+":7946")
	f.hasVariable("master.conf", token.Variable, "first")
	f.plans(cfg)

	f.address = ip9
	f.equal("seeds after an exchange of addresses", f.accepts(cfg).seeds(), ip2+":7946")
	f.equal("seeds without a leader", f.accepts(Config{}).seeds(), ip1+":7946,"+ip3+":7946")
	clear(f.memberErrors)
	f.cluster.Masters = []*clusterpb.MasterAddress{masterAt("m3", ip3), {Id: "m1"}}
	f.equal("seeds from the leader", f.accepts(Config{}).seeds(), ip3+":7946")
}

func TestErrorHasTheLogOfTheService(t *testing.T) {
	f := newMember(t, authority.Master)
	f.statusError = errors.New("timeout")
	f.fails(Config{}, "does not respond at "+ip2+":7078: timeout\nsetup is incomplete")
	f.program("journalctl", `echo "$2 has crashed"`)
	f.fails(Config{}, masterUnit+" has crashed")
}
