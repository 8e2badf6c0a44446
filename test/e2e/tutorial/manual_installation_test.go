//go:build realspark

package tutorial

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const manualPage, recoveryPage = "docs/reference/installation.md", "docs/operations/disaster-recovery.md"

// manualPages are the pages of TestManualInstallation.
var manualPages = []string{manualPage, recoveryPage}

// TestManualInstallation installs three masters and a worker, and restores the masters from a backup and
// after a quorum loss.
func TestManualInstallation(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	r.site.AddWorkerHost("w1")
	for _, host := range append(slices.Clone(masters), "w1") {
		r.run(r.root(host), "sudo dpkg -i firesteel_*.deb")
	}
	printed := r.run(r.root("m1"), r.block(manualPage, "clusterd init").Text)
	for i, host := range masters {
		settings := fmt.Sprintf("FIRESTEEL_MASTER_ID=%s\nSPARK_MASTER_HOST=%[1]s.example\n", host)
		if i > 0 {
			settings += "FIRESTEEL_TOKEN=" + r.find(printed, `(fs-master-\S+)`) + "\n"
		}
		r.startService(host, "master", settings)
	}
	r.startService("w1", "worker", fmt.Sprintf(
		"MASTERS=spark://m1.example:7077,m2.example:7077,m3.example:7077\nSPARK_HOMES=%s\nFIRESTEEL_TOKEN=%s\n",
		r.site.Host("w1").SparkHome(r.release), r.find(printed, `(fs-worker-\S+)`)))
	r.admin = r.site.Host("w1").AddAccount("cluster-admin")
	r.run(r.admin, r.find(printed, `(clusterctl login .*)`))
	r.awaitCluster(1)
	r.unchanged("m2", "! clusterd setup", `has data that setup has not created`)
	r.restore()
	r.recoverQuorum()
	r.checkAllRun(func(page string) bool { return slices.Contains(manualPages, page) })
}

// startService edits the configuration of a master or worker, and starts it.
func (r *reader) startService(host, kind, settings string) {
	r.Helper()
	r.runWithInput(r.root(host), "cat >>/etc/firesteel/"+kind+".conf\n"+
		r.block(manualPage, "enable --now firesteel-"+kind).Text, settings)
}

// restore checks that a restored cluster has the users of the backup, and no later user.
func (r *reader) restore() {
	before := r.find(r.run(r.admin, "clusterctl users add ana"), userToken)
	r.run(r.admin, r.block(recoveryPage, "snapshot save").Text)
	after := r.find(r.run(r.admin, "clusterctl users add bob"), userToken)
	r.restoreFrom(filepath.Join(r.admin.Home(), "backup.snap"))
	r.expect(r.whoami(before), `^ana, submitter`)
	r.expect(r.whoami(after), `^$`)
}

// recoverQuorum checks that the state of the last master survives the loss of the other two disks.
func (r *reader) recoverQuorum() {
	token := r.find(r.run(r.admin, "clusterctl users add cy"), userToken)
	r.run(r.admin, "clusterctl schedule create nightly --cron '0 0 29 2 *' local:/etl.py")
	survivor := r.awaitCluster(1) // the leader has every change
	for _, host := range masters {
		if host != survivor {
			r.run(r.root(host), "sudo systemctl stop firesteel-master\n"+
				"find /var/lib/firesteel/master -mindepth 1 -delete")
		}
	}
	r.run(r.root(survivor), r.block(recoveryPage, "--keys --data-dir /var/lib/firesteel/master backup.snap").Text)
	r.expect(r.restoreFrom(r.site.Host(survivor).Outside("/root/backup.snap")), `/nightly +\(0 0 29 2 \*`)
	r.expect(r.whoami(token), `^cy, submitter`)
}

// restoreFrom restores all masters from a file, and returns what the commands have printed.
func (r *reader) restoreFrom(file string) (printed string) {
	backup, err := os.ReadFile(file)
	scope.Must(r, err)
	for _, host := range masters {
		r.site.Host(host).Write("/root/backup.snap", string(backup), 0o600)
	}
	// The page finishes each command on all hosts before the next one.
	for command := range strings.Lines(r.block(manualPage, "clusterd restore").Text) {
		for _, host := range masters {
			printed += r.run(r.root(host), command)
		}
	}
	r.awaitCluster(1)
	return printed
}
