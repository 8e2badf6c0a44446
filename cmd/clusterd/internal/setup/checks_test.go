package setup

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestPortsOfANewMaster(t *testing.T) {
	f, cfg := newFirstHost(t)
	f.edit("connect.conf", connectPortVariable+"=15002")
	for _, c := range []struct{ network, port, remedy string }{
		{network: "tcp", port: "7077", remedy: ", or set SPARK_MASTER_PORT"},
		{network: "tcp", port: "8080", remedy: ", or set SPARK_MASTER_WEBUI_PORT"},
		{network: "tcp", port: "15002", remedy: ", or set " + connectPortVariable},
		{network: "tcp", port: "7078", remedy: "\n"},
		{network: "tcp", port: "7946", remedy: "\n"},
		{network: "udp", port: "7946", remedy: "\n"},
	} {
		f.usedPorts = []string{c.network + " " + ip2 + ":" + c.port}
		f.rejects(cfg, "port "+c.port+" is not available")
		f.rejects(cfg, "shows for it"+c.remedy)
	}
	f.usedPorts = []string{"tcp " + ip2 + ":7077", "tcp " + ip2 + ":8080", "tcp " + ip2 + ":15002"}
	f.edit("master.conf", "SPARK_MASTER_PORT=7000\nSPARK_MASTER_WEBUI_PORT=8000\n"+connectPortVariable+"=off")
	f.equal("masters", f.accepts(cfg).record.SparkAddresses, []string{ip2 + ":7000", ip1 + ":7077", ip3 + ":7077"})
}

func TestPortsOfTheHostsOwnMasterAreNoObstacle(t *testing.T) {
	f := newMember(t, authority.Master)
	f.usedPorts = []string{"tcp " + ip2 + ":7078"}
	f.plans(Config{})
	f.memberErrors[authority.Master] = errRevoked
	f.accepts(Config{Join: f.invitation(fsm.RoleMaster)})
	f.listening = nil
	f.accepts(Config{Masters: []string{ip2}, Restore: f.saveBackup()})
}

func TestJoiningNeedsEachPortOfTheRunningMasters(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	for _, port := range []string{"7077", "7078", "7946"} {
		f.refusing = []string{ip3 + ":" + port}
		f.rejects(cfg, "master m3 is unreachable")
	}
	f.contains(f.out.String(), "Contacting "+ip1+":7078")
	f.cluster.Masters[1] = &clusterpb.MasterAddress{Id: "m3"}
	f.accepts(cfg)
}

func TestJoiningNeedsASynchronizedClock(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	h, now := f.host(cfg), time.Now()
	h.checkJoin = func(join.Invitation, context.Context) (*clusterpb.CheckJoinReply, error) {
		return &clusterpb.CheckJoinReply{TimeMs: now.Add(-time.Hour).UnixMilli()}, nil
	}
	f.isError(h.run(), "clocks differ by 1h")
	f.must(checkClock(now, now.Add(time.Minute)))
}

func TestOverridingFlagsAreRejectedOnlyForNewServices(t *testing.T) {
	for role, flags := range map[string][]string{
		"master": {"--data-dir", "--id", "--host", "--bind", "--port", "--rpc-port", "--bootstrap-expect", "--token"},
		"worker": {"--data-dir", "--spark-home", "--token"},
	} {
		f, cfg := newFirstHost(t)
		cfg.Worker = true
		variable := strings.ToUpper(role) + "_FLAGS="
		for _, flag := range flags {
			f.edit(role+".conf", variable+flag+"=x")
			f.rejects(cfg, "setup does not support "+flag+" in "+f.root+confDir+"/"+role+".conf")
		}
		f = newMember(t, authority.Role(role))
		f.edit(role+".conf", variable+"--token=x")
		f.plans(Config{})
	}
}

func TestEditedMastersMustBeReachable(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	for _, masters := range []string{"spark://" + ip1, "spark://" + ip9 + ":7077," + ip3 + ":7077"} {
		f.edit("worker.conf", "MASTERS="+masters)
		f.notes(cfg, "Your MASTERS", "Your PATH")
	}
	const unreachable = "MASTERS=spark://" + ip9 + ":7077"
	f.edit("worker.conf", unreachable)
	f.rejects(cfg, "correct or remove it (no route to host)")
	f.accepts(Config{Join: f.invitation(fsm.RoleMaster), Worker: true}) // it may be the master that has yet to start

	f = newMember(t, authority.Worker)
	f.edit("worker.conf", unreachable)
	f.plans(Config{}) // it is connected
	f.cluster.Worker = nil
	f.rejects(Config{}, "no master is reachable at MASTERS")
}

func TestSpaceOfADirectoryThatDoesNotExistYet(t *testing.T) {
	f := newHost(t)
	f.must(checkSpace(f.root+"/new/dir", 1))
	f.isError(checkSpace(f.root+"/new/dir", 1<<62), "insufficient disk space: "+f.root+"/new/dir needs")
}
