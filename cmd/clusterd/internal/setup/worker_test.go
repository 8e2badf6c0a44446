package setup

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
)

func TestJoiningWorkerKeepsTheAdministratorsFiles(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.write(privilegesFile, "own")
	f.write(defaultsFile, "spark.firesteel.worker.runAs spark")
	f.admit(authority.Worker)
	out := f.succeeds(cfg)
	f.ran("stop "+workerUnit, "daemon-reload", "enable --now "+workerUnit)
	f.equal("privileges", f.read(privilegesFile), "own")
	f.equal("defaults", f.read(defaultsFile), "spark.firesteel.worker.runAs spark")
	f.contains(out, "Plan for a worker at "+ip2, "This host is set up", "sudo clusterctl doctor", "Storage for tables")
	f.lacks(out, cfg.Join, "Warning", "No leader has responded")
}

func TestWorkerNeverGetsTheTokenOfAMaster(t *testing.T) {
	f := newMember(t, authority.Master)
	f.admit(authority.Worker)
	out := f.succeeds(Config{Join: f.invitation(fsm.RoleMaster), Worker: true})
	f.ran("tokens create --role worker --ttl 1h", "stop "+workerUnit, "daemon-reload", "enable --now", "doctor\n")
	f.hasVariable("worker.conf", token.Variable, "minted@"+ip2+":7078")
	f.contains(out, "Plan for master m2 and a worker", sharedHostRisk)
	f.lacks(out, "No leader has responded")
}

func TestWorkerIsNotStartedWithoutIsolation(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.write(filepath.Dir(privilegesFile), "obstacle")
	f.fails(cfg, "not a directory")
	f.ran()
}

func TestEditsDuringARunAreRetained(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	apply := f.plans(cfg, "privileges", configureWorker, startWorker)
	f.edit("worker.conf", "SPARK_HOMES=/srv/spark")
	f.write(defaultsFile, "spark.a b")
	apply(3)
	f.hasVariable("worker.conf", homesVariable, "/srv/spark")
	f.contains(f.read(defaultsFile), "spark.a b\n", "runAs  nobody")
}

func TestVariablesOfAWorker(t *testing.T) {
	const index, bin = "https://mirror.example/simple", softwareDir + "/python/bin"
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.wrote("worker.conf", "PYSPARK_PYTHON=python3")
	cfg.IndexURL = index
	f.notes(cfg, "Setup would have set it to "+f.root+bin+":"+servicePath)
	f.plans(cfg, "privileges", configureWorker, startWorker)(2)
	for name, want := range map[string]string{"PIP_INDEX_URL": index, "UV_DEFAULT_INDEX": index,
		"UV_SYSTEM_CERTS": "true", "PYSPARK_PYTHON": bin + "/python3", homesVariable: spark43} {
		f.hasVariable("worker.conf", name, want)
	}
	f.lacks(fmt.Sprint(f.accepts(Config{Join: cfg.Join}).workerVariables(software{})), "INDEX")

	f.issue(authority.Worker)
	other := Config{IndexURL: "https://other.example"}
	f.notes(other) // the worker has never run
	f.write(workerDir+"/"+workerIDFile, "w2")
	f.notes(Config{})
	f.notes(cfg)
	h := f.notes(other, "--index-url applies only to this run")
	f.equal("new index", h.workerVariables(software{})["PIP_INDEX_URL"], "")
}

func TestWorkerGetsAnAddressOnlyIfItNeedsOne(t *testing.T) {
	const earlier = "SPARK_LOCAL_HOSTNAME=" + ip9
	usual := config.LocalHost(nil)
	for _, c := range []struct{ flag, address, conf, want string }{
		{address: usual},
		{address: usual, flag: usual, want: usual},
		{address: usual, conf: earlier, want: usual},
		{address: ip9, want: ip9},
		{address: ip9, conf: "SPARK_LOCAL_IP=" + ip9},
	} {
		h := &host{Config: Config{Host: c.flag}, ctx: t.Context(), record: record{Address: c.address},
			workerConf: &envFile{text: c.conf, written: []string{earlier}}}
		if got := h.workerVariables(software{})["SPARK_LOCAL_HOSTNAME"]; got != c.want {
			t.Errorf("%+v: SPARK_LOCAL_HOSTNAME = %q", c, got)
		}
	}
}

func TestWorkerIsStoppedOnlyIfNoWorkCanBeLost(t *testing.T) {
	f := newMember(t, authority.Worker)
	h := f.accepts(Config{})
	f.cluster.Worker.Busy = true
	f.isError(h.awaitIdleWorker(), "it is running applications")
	f.cluster.Worker.Silent = true
	f.must(h.awaitIdleWorker())
	f.listening = nil
	f.isError(h.awaitIdleWorker(), "no leader reports whether it is idle")
	f.address = ip9
	f.must(h.awaitIdleWorker())
	f.address = ip2
	f.remove(workerDir + "/" + workerIDFile)
	f.must(h.awaitIdleWorker())
}

func TestRunningWorkerIsNotReconfigured(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.aliases, f.cluster.Worker.Outdated = []string{ip9}, true
	f.plans(Config{Host: ip9}, configureWorker, startWorker) // a restart needs no reload
	f.breaks("systemctl", "stop")
	f.fails(Config{Host: ip9}, "broken")
	f.hasVariable("worker.conf", "SPARK_LOCAL_HOSTNAME", "")
}

func TestReloadWaitsForTheSettings(t *testing.T) {
	f := newMember(t, authority.Worker)
	h := f.accepts(Config{})
	h.settings[storage.Setting] = "/srv/tables"
	f.isError(h.reloadWorker(), "has not received")
	f.ran()
	f.write(workerDir+"/cluster-settings.json", "{}")
	f.isError(h.reloadWorker(), "has not received")
	f.ran()
	f.must(config.SaveStored(h.path(workerDir), h.settings))
	f.breaks("systemctl", "reload")
	f.isError(h.reloadWorker(), "broken")
	f.ran("reload " + workerUnit)
	f.write(workerDir+"/cluster-settings.json", "{")
	f.isError(h.reloadWorker(), "cluster-settings.json")
}

func TestRejoiningWorkerIsCheckedLikeANewOne(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.memberErrors[authority.Worker] = errRevoked
	f.program("java", "exit 1")
	f.rejects(Config{Join: f.invitation(fsm.RoleWorker)}, "unusable Java")
}
