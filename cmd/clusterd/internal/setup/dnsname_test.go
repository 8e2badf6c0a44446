package setup

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
)

func TestAdministratorsDNSNameIsRetained(t *testing.T) {
	newMember(t, authority.Worker).rejects(Config{DNSName: ip9}, "this host has no master")
	for _, c := range []struct{ file, line string }{
		{file: "master.conf", line: connectHostVariable + "=" + ip3},
		{file: "connect.conf", line: connectHostVariable + "=" + ip3},
		{file: "master.conf", line: "MASTER_FLAGS=--connect-host=" + ip3},
	} {
		f, cfg := newJoiningHost(t, fsm.RoleMaster)
		f.edit("connect.conf", connectPortVariable+"=15002")
		f.edit(c.file, c.line)
		f.cluster.DnsName = ip9
		f.notes(cfg, "is not applied: you have set")
		cfg.DNSName = ip9
		f.rejects(cfg, c.file)
	}
}

func TestJoiningMasterGetsTheClustersDNSName(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleMaster)
	f.edit("connect.conf", connectPortVariable+"=15002")
	f.cluster.DnsName = ip9
	f.notes(cfg, ip9+" does not resolve to this host")
	f.plans(cfg, dnsNameStep, "configure master", startMaster, "save CA", "quorum")(2)
	f.hasVariable("master.conf", connectHostVariable, ip9)
}

func TestDNSNameIsResumedAndReplaced(t *testing.T) {
	f := newMember(t, authority.Master)
	f.edit("connect.conf", connectPortVariable+"=15002")
	f.plans(Config{DNSName: ip2}, dnsNameStep, "restart master")(0)
	f.must(f.notes(Config{}).storeDNSName()) // setup is killed before it records the step
	f.plans(Config{}, dnsNameStep, "restart master")(2)
	f.hasVariable("master.conf", connectHostVariable, ip2)
	f.aliases = []string{ip9}
	f.plans(Config{DNSName: ip9, Host: ip9}, dnsNameStep, "configure master", startMaster)(3)
	f.hasVariable("master.conf", connectHostVariable, ip9)
}
