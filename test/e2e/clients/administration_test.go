//go:build realspark

package clients

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
)

// TestNoMasterIsSpecial starts no Spark application.
func TestNoMasterIsSpecial(t *testing.T) {
	c := start(t, "")
	c.administerWithoutTheFirstMaster()
	c.expireLogin()
	c.addDNSName()
	c.replaceAllMasters()
}

func (c cluster) administerWithoutTheFirstMaster() {
	m1, m2, m3 := c.Hosts[0], c.Hosts[1], c.Hosts[2]
	repair := reference.Kill.Inject(m1)
	c.run(m2.Root(), "sudo clusterctl users add bob; touch job.py\n"+
		"clusterctl schedule create yearly --cron '0 0 29 2 *' job.py")
	c.run(m3.Root(), "clusterctl whoami; clusterctl -a m2 schedule list; clusterctl -a m3 schedule remove yearly\n"+
		"clusterctl run -- id -un; clusterctl audit", `admin, administrator`, `admin/yearly +ACTIVE`, `(?m)^nobody$`,
		`admin +users add +bob.* m2 +clusterctl`, `admin +schedule remove .* m3 +clusterctl`)
	c.run(m2.AddAccount("guest"), "! clusterctl users list", `not logged in`)
	repair()
	c.AwaitHealthy()

	repair = reference.Kill.Inject(m2)
	c.run(m2.Root(), "clusterctl users remove bob; clusterctl audit", `admin +users remove +bob.* m2 +clusterctl`)
	repair()
	c.run(m3.Root(), "clusterd token reset --data-dir "+reference.MasterDataDir)
	c.run(m1.Root(), "! clusterctl users list", `revoked`, `clusterctl logout`)
	c.run(m1.Root(), "clusterctl logout; clusterctl users list", `(?m)^ana `)
}

func (c cluster) expireLogin() {
	const remedy = `.*clusterctl users rotate ana`
	root := c.Hosts[1].Root()
	login := root.Output("clusterctl users rotate ana --ttl 335h")
	c.run(c.Ana, strings.TrimSuffix(login, "login")+"run -- true", `warning: your login expires on `+remedy)
	c.run(c.Ana, login)
	for _, command := range []string{"whoami", "status", "run -- true", "env"} {
		c.run(c.Ana, "clusterctl "+command, `warning: your login expires on `+remedy)
	}
	for _, command := range []string{"status", "users list", "doctor --no-canary || true"} {
		c.run(root, "clusterctl "+command, `logins expire soon: ana \(`)
	}
	token := c.find(root.Output("clusterctl users rotate ana --ttl 1s"), `(FIRESTEEL_TOKEN=\S+)`)
	c.run(c.Ana, "while "+token+" clusterctl whoami; do sleep 0.2; done", `the token has expired`+remedy)
	out := c.run(c.Ana, root.Output("clusterctl users rotate ana --ttl 337h")) + c.run(root, "clusterctl status")
	if strings.Contains(out, "expire") {
		c.Errorf("a login with more than two weeks left has caused a warning:\n%s", out)
	}
}

func (c cluster) addDNSName() {
	const oneHost, doctor = `(?s)(JDBC clients.*depend on one host)`, "clusterctl doctor --no-canary || true"
	c.find(c.Printed, oneHost)
	c.run(c.Ana, "clusterctl env >/dev/null", oneHost)
	c.run(c.Ana, doctor, oneHost)
	c.run(c.Hosts[0].Root(), "! clusterd setup --dns-name https://"+dnsName, `invalid --dns-name`)

	repair := reference.Kill.Inject(c.Hosts[2])
	c.run(c.Hosts[0].Root(), "until clusterctl -o json status | grep 'failureTolerance.: 0'; do sleep 0.2; done\n"+
		"! clusterd setup --dns-name mistyped.example", `master not restarted`)
	repair()

	c.SetDNSName(dnsName, c.Hosts[:2]...)
	for i, want := range []string{`different DNS names`, `m3 has none`,
		`(?s)does not resolve.*lacks the address of m3`} {
		c.run(c.Hosts[i].Root(), "clusterd setup --no-canary --dns-name "+dnsName, want)
	}
	c.SetDNSName(dnsName, c.Hosts...)
	c.run(c.Hosts[2].Root(), "clusterd setup --dns-name "+dnsName, `Nothing to change`, `addresses of all masters`)
	if out := c.run(c.Ana, "clusterctl env", `sc://`+dnsName); strings.Contains(out, "one host") {
		c.Errorf("env still reports one host:\n%s", out)
	}
}

// replaceAllMasters keeps two logins: one is used after each replacement, and the other only after the last.
func (c cluster) replaceAllMasters() {
	c.Ana.Output("cp -r .config unused")
	c.SetDNSName(dnsName) // the first login must not need it
	for i, name := range []string{"m4", "m5", "m6"} {
		old, next, added := c.Hosts[i], c.Hosts[(i+1)%3], c.AddMasterHost(name)
		c.AwaitHealthy()
		c.run(added.Root(), "apt install ./firesteel_*.deb; clusterd setup --join "+
			next.Root().Output("clusterctl tokens create --role master")+"@"+next.Name)
		c.run(old.Root(), "systemctl stop firesteel-worker; systemctl stop firesteel-master")
		c.Hosts[i] = added
		c.run(added.Root(), "until clusterctl masters remove "+old.Name+"; do sleep 1; done")
		c.run(c.Ana, "clusterctl whoami", `ana, submitter`)
	}
	c.SetDNSName(dnsName, c.Hosts...)
	c.run(c.Ana, "export XDG_CONFIG_HOME=~/unused; clusterctl whoami; cat unused/firesteel/login.json",
		`ana, submitter`, `"id": "m6"`)
	for _, h := range c.Hosts { // new masters get the name from the cluster
		c.run(h.Root(), "curl -fsS --cacert /etc/firesteel/ca.crt --connect-to ::"+h.IP+": https://"+dnsName+
			":8080/healthz")
	}
}
