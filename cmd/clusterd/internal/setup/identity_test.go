package setup

import (
	"errors"
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestInvalidMasters(t *testing.T) {
	f, _ := newFirstHost(t)
	f.aliases = []string{ip9}
	for want, masters := range map[string][]string{
		"unknown host " + unknownName:              {ip2, unknownName},
		"duplicate master: " + ip1:                 {ip2, ip1, ip1},
		"duplicate master: " + ip2 + " and " + ip9: {ip2, ip1, ip9},
		"other hosts cannot reach 127.0.0.1":       {"127.0.0.1", ip1, ip3},
	} {
		f.rejects(Config{Masters: masters}, want)
	}
	f.notes(Config{Masters: []string{"127.0.0.1"}}, "Only this host can reach")
}

func TestInvalidInvitations(t *testing.T) {
	f := newHost(t)
	for _, text := range []string{"word@" + ip1, f.token(fsm.RoleWorker), f.invitation(fsm.RoleAdministrator)} {
		f.rejects(Config{Join: text}, "--join: ")
	}
}

func TestTokensOfTheFirstAndOfARotatedCABelongToTheCluster(t *testing.T) {
	f, beforeRotation := newMember(t, authority.Worker), newHost(t)
	f.changeRecord(func(r *record) { r.Fingerprint = beforeRotation.ca.Fingerprint() })
	f.tokenError = errors.New("token expired") // a member does not use it
	f.plans(Config{Join: f.invitation(fsm.RoleWorker)})
	f.plans(Config{Join: beforeRotation.invitation(fsm.RoleWorker)})
}

func TestAddressOfANewHost(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.address, f.aliases = ip9, []string{ip2, "2001:db8::2"}
	for _, c := range []struct{ flag, edited, want, wantError string }{
		{want: ip2}, // as in the list of masters
		{flag: ip9, want: ip9},
		{edited: ip9, want: ip9},
		{flag: ip9, edited: ip9, want: ip9},
		{flag: "2001:db8::2", want: "[2001:db8::2]"},
		{flag: loopbackAlias, want: ip9},
		{flag: ip2, edited: ip9, wantError: "conflicting settings"},
		{flag: "0.0.0.0", wantError: "other hosts need one name"},
		{flag: ip3, wantError: "does not resolve to a network interface"},
		{edited: ip3, wantError: "worker.conf: this host does not have it"},
		{edited: loopbackAlias, wantError: "correct /etc/hosts"},
		{flag: "127.0.0.1", wantError: "other hosts cannot reach"},
	} {
		cfg.Host = c.flag
		f.edit("worker.conf", "SPARK_LOCAL_IP="+c.edited)
		if c.wantError != "" {
			f.rejects(cfg, c.wantError)
			continue
		}
		f.equal(fmt.Sprintf("address for %+v", c), f.accepts(cfg).record.Address, c.want)
	}
}

func TestNameThatResolvesToLoopbackIsNotAdvertised(t *testing.T) {
	f, cfg := newFirstHost(t)
	cfg.Host = loopbackAlias
	f.notes(cfg, "so this host uses "+ip2)
	f.write(defaultsFile+"/unreadable", "")
	f.fails(cfg, "is a directory")
	f.remove(defaultsFile)
	f.succeeds(cfg)
	f.hasVariable("master.conf", "SPARK_MASTER_HOST", ip2)
	f.contains(f.read(defaultsFile), "spark.firesteel.ui.hosts  "+loopbackAlias)
	f.address, f.aliases = ip9, []string{ip2} // a new route does not move the host
	f.plans(cfg)
}

func TestIDOfAJoiningMaster(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleMaster)
	f.edit("master.conf", "FIRESTEEL_MASTER_ID=../m2")
	f.rejects(cfg, "invalid FIRESTEEL_MASTER_ID")
	f.edit("master.conf", "FIRESTEEL_MASTER_ID=m3")
	f.rejects(cfg, "duplicate master ID: m3")
	f.equal("ID on a worker", f.accepts(Config{Join: f.invitation(fsm.RoleWorker)}).record.ID, "")
	f.cluster.Masters[1], f.listening = masterAt("m3", ip2), []string{ip1, ip2}
	f.rejects(cfg, "duplicate master ID: m3")
	f.cluster.Masters[1] = &clusterpb.MasterAddress{Id: "m3"}
	f.equal("ID", f.notes(cfg, "takes the place of the master m3").record.ID, "m3")

	f = newMember(t, authority.Master)
	f.memberErrors[authority.Master], cfg.Join = errRevoked, f.invitation(fsm.RoleMaster)
	f.changeRecord(func(r *record) { r.Written = nil })
	f.notes(cfg, "master on this host is not a member", "takes the place of the master m2")
	f.edit("master.conf", "FIRESTEEL_MASTER_ID=m3")
	f.rejects(cfg, "duplicate master ID: m3")
}

func TestSharedHostnameReplacesNoMaster(t *testing.T) {
	f := newHost(t)
	h := f.accepts(Config{Join: f.invitation(fsm.RoleWorker)})
	for other, want := range map[string]string{"m1": "debian", "m-192-0-2-1": "m-192-0-2-2"} {
		f.must(h.chooseID("debian.example", nil, []*clusterpb.MasterAddress{masterAt(other, ip1), {Id: "debian"}}))
		f.equal("ID beside "+other, h.record.ID, want)
	}
	f.equal("ID of an unlisted host", deriveID("", "rack2", ip2, nil), "rack2")
	f.equal("ID for an invalid hostname", deriveID("", "(none)", "[2001:db8::2]", nil), "m-2001-db8--2")
}

func (f *fixture) givesWorker(cfg Config, masters ...string) {
	f.Helper()
	f.equal("masters of the worker", f.accepts(cfg).record.SparkAddresses, atPort(masters, "7077"))
}

func TestMastersOfAJoiningWorker(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.cluster.Masters = f.cluster.Masters[:1] // the others have yet to join
	f.givesWorker(cfg, ip1, ip3)
	f.givesWorker(Config{Join: f.invitation(fsm.RoleMaster), Worker: true}, ip1, ip2, ip3)
	f.cluster.Masters = []*clusterpb.MasterAddress{masterAt("m1", ip1), masterAt("m9", ip9), {Id: "down"}}
	f.listening = []string{ip1, ip9}
	f.givesWorker(cfg, ip1, ip9)
	f.address = ip1
	f.cluster.Masters = f.cluster.Masters[1:]
	f.givesWorker(cfg, ip2, ip3, ip9)
}

func TestMastersOfAWorkerBesideAMaster(t *testing.T) {
	f := newMember(t, authority.Master)
	f.changeRecord(func(r *record) { r.SparkAddresses = []string{ip1 + ":7077", ip9 + ":7077"} })
	f.givesWorker(Config{}, ip1, ip9)
	f.cluster.Masters = []*clusterpb.MasterAddress{masterAt("m3", ip3)}
	f.givesWorker(Config{Worker: true}, ip2, ip3)
	f.cluster.Masters = nil // absent masters may return
	f.givesWorker(Config{Worker: true}, ip1, ip2, ip9)
}

func TestAddedMasterDoesNotDisturbTheWorker(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.edit("master.conf", "FIRESTEEL_MASTER_ID=m2")
	f.setSite(site{Masters: []string{ip1}, Pins: pinned})
	f.address, f.aliases, f.cluster.WorkerHosts = ip9, []string{ip2}, []string{ip2}
	cfg := Config{Join: f.invitation(fsm.RoleMaster)}
	f.plans(cfg, "configure master", startMaster, "save CA", "quorum")
	r := f.accepts(cfg).record
	f.equal("address", r.Address, ip2)
	f.equal("has a worker", r.Worker, true)
	f.aliases, f.cluster.Worker = nil, nil
	f.equal("address after its loss", f.accepts(cfg).record.Address, ip9)
}

func TestHostFlagOnAMember(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.address, f.aliases = ip9, []string{ip2}
	f.plans(Config{})
	f.plans(Config{Host: ip9}, configureWorker, startWorker)
	f.edit("worker.conf", "SPARK_LOCAL_IP="+ip9)
	f.notes(Config{Host: ip9})
	f.equal("address", f.notes(Config{Host: ip2}, "--host is not applied").record.Address, ip9)
}

func TestDNSFailureMovesNoHost(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.changeRecord(func(r *record) { r.Address = unknownName })
	f.cluster.Worker.Host = unknownName
	f.plans(Config{Join: f.invitation(fsm.RoleWorker)})
}

func TestWorkerIsRedirectedOnlyIfItKnowsNoMaster(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.cluster.Worker = nil
	f.plans(Config{}, startWorker)
	f.listening = nil
	f.plans(Config{CurrentMasters: []string{ip1}}, startWorker)
	f.givesWorker(Config{CurrentMasters: []string{ip9}}, ip9)
	f.listening = []string{ip3}
	f.plans(Config{}, configureWorker, startWorker)
	f.write(workerDir+"/"+learnedMastersFile, `{"configured": ["`+ip1+`:7077"], "learned": {"m3": "`+ip3+`:7077"}}`)
	f.plans(Config{}, startWorker)
}
