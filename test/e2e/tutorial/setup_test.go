//go:build realspark

package tutorial

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/raftnode/storage"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	productionPage = "docs/operations/production.md"
	masterToken    = `--join '?(fs-master-[^\s']+)`
	// hostState prints all that setup can change, except for the files of running services.
	hostState = "find /etc/firesteel /etc/systemd/system /var/lib/firesteel/setup.json -printf '%p %T@\n' 2>&1; " +
		"find /var/lib/firesteel -name security; true"
)

// newSetupReader installs the package on three hosts. They have no internet access, and so need the returned flag.
func newSetupReader(t *testing.T) (r *reader, sparkHome string) {
	r = newReader(t)
	for _, host := range masters {
		r.run(r.root(host), r.block(productionPage, "apt install").Text)
	}
	r.admin = r.root("m1")
	return r, " --spark-home " + r.site.Host("m1").SparkHome(r.release)
}

// unchanged runs a script as root, which must leave its host as it is.
func (r *reader) unchanged(host, script string, want ...string) {
	r.Helper()
	state := func() string { return r.root(host).Output("set +e; " + hostState) }
	before := state()
	r.run(r.root(host), script, want...)
	if after := state(); after != before {
		r.Errorf("%s has changed %s from:\n%s\nto:\n%s", script, host, before, after)
	}
}

// TestSetup follows the production page to a Python function from a laptop. Each host has Debian's 127.0.1.1.
func TestSetup(t *testing.T) {
	t.Parallel()
	r, sparkHome := newSetupReader(t)
	first := strings.TrimSpace(r.block(productionPage, "setup m1 m2 m3").Text) + sparkHome
	r.unchanged("m1", first+" --dry-run", `Plan for master m1 and a worker at `+r.site.Host("m1").IP, `share this host`)
	r.unchanged("m1", "ip address add 192.0.2.7/32 dev lo; clusterd setup m1 --dry-run; ip address del 192.0.2.7/32 "+
		"dev lo", `192\.0\.2\.7`, r.site.Host("m1").IP, `also has .*--host`)
	r.run(r.root("m1"), "mkdir -m 700 /opt/private; ln -s /opt/spark-* /opt/private/spark")
	for args, want := range map[string]string{
		"m1 m2 m9":          `unknown host m9`,
		"m1 m2 m2.example":  `m2 and m2.example are the same host`,
		"m1 m1.example m2":  `the same host`,
		"m1 --host 0.0.0.0": `invalid address`,
		"m1 --worker --spark-home /opt/private/spark":  `other accounts cannot read`,
		"m1 --worker --from /mnt --libraries postgres": `postgresql-.*jar not found`,
		"m2":              `not among the masters`,
		"localhost m2 m3": `cannot reach localhost`,
		"m1 --libraries comet --spark-version 4.3": `not available for Spark`,
		"m1 --worker --from /mnt":                  `not found in /mnt`,
		"m1 --worker --spark-home /mnt":            `invalid Spark home`,
	} {
		r.unchanged("m1", "! clusterd setup "+args, want)
	}
	r.unchanged("m2", "! clusterd setup m1 m2 m3", `not the first in the list: run this command on m1`)
	printed := r.run(r.root("m1"), first, `(?m)^canary +ok`, `separate accounts`, `(?m)^storage +ok`)
	token := r.find(printed, masterToken)
	join := "TOKEN=" + token + "\n" + strings.TrimSpace(r.block(productionPage, "setup --join").Text) + " --no-canary"
	r.rejectMistakes("clusterd setup --join " + token)

	// The token has two uses, so no failed attempt has spent one.
	r.run(r.root("m2"), "cd /etc/firesteel; echo FIRESTEEL_MASTER_ID=second >>master.conf; echo site CA >ca.crt\n"+
		join+"\ncat ca.crt", `Your /etc/firesteel/ca.crt is retained`, `(?m)^site CA$`)
	r.run(r.root("m3"), join, `(?m)^masters +ok`)
	r.run(r.admin, "env -u HOME clusterctl whoami", `administrator`) // as under cloud-init
	r.awaitCluster(3)
	r.run(r.admin, "clusterctl masters list; clusterctl queues list", `(?m)^second `, `(?m)^m3 `, `(?m)^default `)
	r.unchanged("m1", first, `Nothing to change`)
	r.unchanged("m3", join, `Nothing to change: .*\nWarning`)
	if repeated := r.run(r.admin, first); strings.Contains(repeated, "fs-user-") {
		r.Errorf("a repetition has printed the administrator's token:\n%s", repeated)
	}
	r.run(r.root("m3"), "rm /etc/systemd/system/multi-user.target.wants/firesteel-worker.service") // as apt remove does
	r.unchanged("m3", join, `firesteel-worker is disabled`)
	r.checkWebCertificate(r.site.Host("m3"))
	r.run(r.admin, "curl -sS --cacert /etc/firesteel/ca.crt --oauth2-bearer "+r.find(printed, `(fs-user-\S+)`)+
		" https://m2:8080/metrics/targets", `^\[{"targets":\[.*:8080",.*:8081"\]}\]`)

	ana := r.site.AddHostWithoutJava("laptop").AddAccount("ana")
	r.run(r.root("laptop"), "apt install ./firesteel_*.deb") // for clusterctl; TestOwnPython installs the wheel
	r.run(ana, r.find(r.run(r.admin, r.block(productionPage, "users add").Text), `(FIRESTEEL_TOKEN=.*)`))
	r.run(ana, "clusterctl whoami --address spark://m2:7077", `ana, submitter`)
	ana.Write("udf.py", `import os
from pyspark.sql import SparkSession, functions
spark = SparkSession.builder.getOrCreate()
reads = functions.udf(lambda _: str(os.access("/var/lib/firesteel/worker/security", os.R_OK)))
print("READS KEYS", spark.range(0, 1, 1, 1).select(reads("id")).first()[0])
`)
	r.run(ana, `eval "$(clusterctl env --connect)"; python3 udf.py`, `READS KEYS False`)
	r.run(r.admin, "clusterctl run -- id -un", `(?m)^nobody$`)
	r.checkAllRun(func(page string) bool { return page == productionPage })
}

// rejectMistakes tries those of an administrator on the second host.
func (r *reader) rejectMistakes(join string) {
	r.unchanged("m2", "! clusterd setup m1 m2 m3", `m1 already serves port 7078`)
	r.unchanged("m2", `! python3 -c 'import socket, subprocess, sys
with socket.create_server(("", 8080)):
    sys.exit(subprocess.call(sys.argv[1:]))' `+join, `port 8080 is not available.*SPARK_MASTER_WEBUI_PORT`)
	withData := func(size, prepare string) string {
		return fmt.Sprintf("! unshare --mount sh -c 'mount -t tmpfs -o size=%s none %s; cd %[2]s; %s; %s'", size,
			reference.MasterDataDir, prepare, join)
	}
	r.unchanged("m2", withData("10m", "true"), `insufficient disk space`)
	r.unchanged("m2", withData("2g", "touch "+storage.LogFile), `has data that setup has not created`)
	expired := r.admin.Output("clusterctl tokens create --role master --ttl 1ms")
	r.unchanged("m2", "! clusterd setup --join "+expired+"@m1", `join token rejected.*expired`)
}

// checkWebCertificate checks that the cluster CA has issued it, and that a browser's exception would last.
func (r *reader) checkWebCertificate(h *reference.Host) {
	ca, err := os.ReadFile(h.Outside("/etc/firesteel/ca.crt"))
	scope.Must(r, err)
	trusted, serials := x509.NewCertPool(), map[string]bool{}
	trusted.AppendCertsFromPEM(ca)
	for _, name := range []string{h.IP, h.Name} {
		conn, err := tls.Dial("tcp", h.IP+":8080", &tls.Config{RootCAs: trusted, ServerName: name})
		scope.Must(r, err)
		serials[conn.ConnectionState().PeerCertificates[0].SerialNumber.String()] = true
		conn.Close()
	}
	if len(serials) != 1 {
		r.Errorf("the web UI has shown %d certificates, want 1", len(serials))
	}
}

// TestSetupGrows kills setup in each of its steps, while a cluster of one host grows to three.
func TestSetupGrows(t *testing.T) {
	t.Parallel()
	r, sparkHome := newSetupReader(t)
	r.setUpWithKills("m1", "m1.example --worker"+sparkHome, 9)
	r.run(r.admin, "clusterctl run -- echo alone; clusterctl queues disable", `alone`)
	join := "--join " + r.admin.Output("clusterctl tokens create --role master --uses 2") + "@m1.example"
	r.setUpWithKills("m2", join+" --worker", 7)
	r.run(r.root("m3"), "echo FIRESTEEL_MASTER_ID=m2 >>/etc/firesteel/master.conf")
	r.unchanged("m3", "! clusterd setup "+join, `duplicate master ID: m2`)
	r.run(r.root("m3"), "sed -i '$d' /etc/firesteel/master.conf; echo MASTERS=spark://m1.example:1 "+
		">>/etc/firesteel/worker.conf")
	r.unchanged("m3", "! clusterd setup --join "+r.admin.Output("clusterctl tokens create --role worker")+
		"@m1.example", `no master is reachable at MASTERS`)
	// The administrator interrupts setup after its warning, and repeats it without the worker.
	r.run(r.root("m3"), "sed -i '$d' /etc/firesteel/worker.conf")
	r.killAt("m3", "clusterd setup --worker "+join, "Start firesteel-master")
	r.run(r.root("m3"), "clusterd setup "+join, `Plan for master m3 at`)
	r.awaitCluster(2)
	r.unchanged("m3", "! unshare --mount sh -c 'mount -t tmpfs none "+reference.MasterDataDir+"; clusterd setup m3'",
		`master's data not found`)
	r.run(r.root("m3"), "clusterd setup --worker --no-canary", `\[3/3\] Start firesteel-worker`)
	r.awaitCluster(3)
	r.unchanged("m1", "clusterd setup m1.example --worker", `Nothing to change`)
	r.run(r.admin, "clusterctl queues list || true", `disabled`)
}

// setUpWithKills runs setup once for each step of its plan, and kills it when it reports that step. A last run must
// succeed.
func (r *reader) setUpWithKills(host, args string, steps int) {
	command := "clusterd setup --no-canary " + args
	titles := regexp.MustCompile(`(?m)^ +\d+\. (.*)`).FindAllStringSubmatch(r.run(r.root(host), command+" --dry-run"),
		-1)
	if len(titles) != steps {
		r.Fatalf("the plan has the steps %q, want %d", titles, steps)
	}
	for _, title := range titles {
		r.killAt(host, command, title[1])
	}
	r.run(r.root(host), command, `This host is set up`)
}

// killAt runs setup, and kills it when it reports a step.
func (r *reader) killAt(host, command, title string) {
	r.run(r.root(host), fmt.Sprintf(`exec 5< <(exec %s); ! grep -qF -- %s <&5 || kill -KILL $!; cat <&5`, command,
		reference.Quote("] "+title)))
}

// TestSetupAfterARestore restores a cluster of one master on three hosts, of which two are new, and adds workers.
func TestSetupAfterARestore(t *testing.T) {
	t.Parallel()
	r, sparkHome := newSetupReader(t)
	r.run(r.admin, "clusterd setup m1.example"+sparkHome+"\n"+r.block(recoveryPage, "snapshot save").Text)
	backup, err := os.ReadFile(r.site.Host("m1").Outside("/root/backup.snap"))
	scope.Must(r, err)
	for _, name := range masters[1:] {
		r.site.Host(name).Write("/root/backup.snap", string(backup), 0o600)
		r.runWithInput(r.root(name), "cat >>/etc/firesteel/master.conf",
			fmt.Sprintf("FIRESTEEL_MASTER_ID=%s\nSPARK_MASTER_HOST=%s\n", name, r.site.Host(name).IP))
	}
	for command := range strings.Lines(r.block(manualPage, "clusterd restore").Text) {
		for _, name := range masters {
			r.run(r.root(name), command)
		}
		if strings.Contains(command, "clusterd restore") {
			r.unchanged("m2", "! clusterd setup m1 m2 m3", `restore in progress`)
		}
	}
	r.awaitCluster(0)
	for _, name := range []string{"m1", "m2"} {
		r.run(r.root(name), "clusterd setup --worker --no-canary", `Plan for master `+name+` and a worker`)
		r.run(r.root(name), "grep ^MASTERS= /etc/firesteel/worker.conf", r.site.Host("m3").IP+`:7077`)
	}
	r.awaitCluster(2)
	r.run(r.admin, "clusterctl run -- echo restored", `(?m)^restored$`)
	r.run(r.root("m3"), "clusterd setup; curl -fsS --cacert /etc/firesteel/ca.crt https://m1.example:8080/readyz")
	r.unchanged("m2", "clusterd setup --worker", `Nothing to change`)
}
