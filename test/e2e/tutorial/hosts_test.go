//go:build realspark

package tutorial

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	setup       = "clusterd setup --no-canary "
	stopAll     = "systemctl stop firesteel-worker; systemctl stop firesteel-master"
	siteZone    = "Pacific/Chatham"
	siteStorage = "/mnt/shared/firesteel"
)

// TestHostsMatchTheCluster takes the hosts of a cluster through their changes, with setup alone. No file is edited,
// and a table and a setting of the first day are in effect after all hosts were lost.
func TestHostsMatchTheCluster(t *testing.T) {
	t.Parallel()
	r, sparkHome := newSetupReader(t)
	r.joinMasters(r.run(r.admin, setup+"m1 m2 m3 --worker"+sparkHome), "m2", "m3")
	r.run(r.admin, setup+"--storage "+siteStorage, `Reload the worker`, `on each other worker`)
	for _, name := range masters[1:] {
		r.run(r.root(name), setup, `Reload the worker`)
	}
	r.run(r.admin, "clusterctl settings set spark.sql.session.timeZone="+siteZone)
	token := r.find(r.run(r.admin, "clusterctl users add ana"), userToken)
	ana := r.addInstalledHost("laptop").AddAccount("ana")
	r.appendRows(ana, token, "m1", 100)

	r.readmitRemovedHost("m3")
	r.cloneHost("m2", "copy")
	r.readdressHost("m2", "moved")
	r.replaceMaster("m3", "successor")

	r.run(r.admin, r.block(recoveryPage, "snapshot save").Text)
	for _, name := range []string{"m1", "moved", "successor"} {
		r.run(r.root(name), stopAll)
	}
	r.restoreOnNewHosts()
	r.run(r.root("copy"), setup+"--masters n2", `Stop the worker`)
	r.run(r.root("m1"), setup+"--worker --join "+r.invite("master"), `restored from a backup without it`)
	r.appendRows(ana, "--switch", "n3", 200)
}

func (r *reader) addInstalledHost(name string) *reference.Host {
	h := r.site.AddMasterHost(name)
	r.run(h.Root(), "apt install ./firesteel_*.deb")
	return h
}

// joinMasters runs the command that the first master has printed.
func (r *reader) joinMasters(printed string, hosts ...string) {
	for _, name := range hosts {
		r.run(r.root(name), r.find(printed, `(clusterd setup --join '?fs-master.*)`)+" --no-canary")
	}
	r.awaitQuorum()
}

func (r *reader) awaitQuorum() {
	query(r, "status", func(s status) bool { return s.Healthy && s.FailureTolerance == 1 })
}

func (r *reader) invite(role string) string {
	return r.admin.Output("clusterctl tokens create --role "+role) + "@" + r.admin.Host.Name
}

// appendRows adds 100 rows to a table through one master, and checks the total and the site's time zone.
// login is the argument of clusterctl login.
func (r *reader) appendRows(user *reference.Account, login, master string, want int) {
	user.Write("append.py", `from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
spark.range(100).write.mode("append").saveAsTable("numbers")
print("RESULT", *spark.sql("SELECT count(*), current_timezone() FROM numbers").first())
`)
	r.run(user, "clusterctl login --address "+master+" "+login+`
eval "$(clusterctl env --connect)"; python3 append.py; clusterctl connect stop default`,
		fmt.Sprint("RESULT ", want, " ", siteZone))
}

func (r *reader) readmitRemovedHost(name string) {
	r.run(r.root(name), stopAll)
	r.run(r.admin, "clusterctl certs revoke worker "+r.site.Host(name).IP+"\n"+
		"until clusterctl masters remove --force "+name+"; do sleep 1; done")
	r.unchanged(name, "! "+setup, `master is not a member.*revoked`, `worker is not a member.*revoked`)
	r.run(r.root(name), setup+"--worker --join "+r.invite("master")+"\nls /var/lib/firesteel/master/before-rejoin-*",
		`raft\.db`)
	r.awaitCluster(3)
}

func (r *reader) copyFiles(original, name string) {
	r.addInstalledHost(name)
	r.run(r.root(original), "tar -cf /mnt/shared/image.tar --exclude=work --exclude=scratch --exclude='*reserve*' "+
		"/etc/firesteel /etc/systemd/system /var/lib/firesteel || [ $? = 1 ] # files have changed meanwhile")
	r.run(r.root(name), "tar -xf /mnt/shared/image.tar -C /")
}

// cloneHost turns a copy of a running host's files into a worker.
func (r *reader) cloneHost(original, name string) {
	r.copyFiles(original, name)
	r.unchanged(name, "! "+setup, `this host is a copy of `+r.site.Host(original).IP)
	r.run(r.root(name), setup+"--join "+r.invite("worker"), `Plan for a worker at `+r.site.Host(name).IP)
	r.awaitCluster(4)
	r.unchanged(original, setup, `Nothing to change`)
}

// readdressHost starts a stopped host's files at another address.
func (r *reader) readdressHost(original, name string) {
	r.run(r.root(original), stopAll)
	r.copyFiles(original, name)
	r.run(r.root(name), setup, `Plan for master `+original+` and a worker at `+r.site.Host(name).IP)
	r.awaitCluster(4)
}

// replaceMaster gives a lost master's name to a new host, and lets the lost host return.
func (r *reader) replaceMaster(lost, name string) {
	r.run(r.root(lost), stopAll)
	rename := fmt.Sprintf("hostname %[1]s; sed -i s/%[2]s/%[1]s/ /etc/hosts\n", lost, name)
	r.run(r.addInstalledHost(name).Root(), rename+setup+"--worker --join "+r.invite("master"),
		`Plan for master `+lost+` and`)
	r.awaitQuorum()
	r.unchanged(lost, "! "+setup, `master is not a member.*revoked`)
	if out := r.run(r.root(name), "clusterctl status; clusterctl settings", siteZone); strings.Contains(out, "differ") {
		r.Errorf("the masters differ:\n%s", out)
	}
}

func (r *reader) restoreOnNewHosts() {
	backup, err := os.ReadFile(r.admin.Host.Outside("/root/backup.snap"))
	scope.Must(r, err)
	for _, name := range []string{"n1", "n2", "n3"} {
		r.addInstalledHost(name)
	}
	r.admin = r.root("n1")
	r.admin.Host.Write("/root/backup.snap", string(backup), 0o600)
	restore := setup + "--restore backup.snap n1 n2 n3 --worker"
	r.joinMasters(r.run(r.admin, restore, `Repeat each of these commands`), "n2", "n3")
	r.unchanged("n1", restore, `Nothing to change`, `already been restored`)
}
