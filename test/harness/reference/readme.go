package reference

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// ThreeHosts is the cluster that the README's commands build: three hosts with a master and a worker each, and a
// laptop. The commands differ only by --spark-home, for lack of internet access, and by --no-canary.
type ThreeHosts struct {
	*Site
	Hosts   []*Host
	Release spark.Release
	// Ana has logged in on the laptop. Her Python environment, ~/venv, has pyspark-client and the wheel.
	Ana *Account
	// Printed is the output of the first host's setup.
	Printed string
}

// Names are the administrator's choices beyond the README.
type Names struct {
	// Cluster is a DNS name for all three hosts, which setup is given.
	Cluster string
	// Master returns what setup is given instead of a host's short name. It is also called for the laptop, so that
	// it can configure the network of every host.
	Master func(*Host) string
}

// StartThreeHosts follows the README.
func StartThreeHosts(t scope.T, names Names) *ThreeHosts {
	t.Helper()
	client, err := spark.FindConnectClient()
	scope.Must(t, err)
	c := &ThreeHosts{Site: NewSite(t, []spark.Release{client.Server}), Release: client.Server}
	first := c.readmeCommand("clusterd setup m1")
	for _, name := range []string{"m1", "m2", "m3"} {
		c.Hosts = append(c.Hosts, c.AddMasterHost(name))
		c.Run(c.Host(name).Root(), c.readmeCommand("apt install"), "")
		if names.Master != nil {
			first = strings.Replace(first, name, names.Master(c.Host(name)), 1)
		}
	}
	flags := " --no-canary --spark-home " + c.Hosts[0].SparkHome(c.Release)
	if names.Cluster != "" {
		c.SetDNSName(names.Cluster, c.Hosts...)
		flags += " --dns-name " + names.Cluster
	}
	c.Printed = c.Run(c.Hosts[0].Root(), first+flags, "")
	join := regexp.MustCompile(`sudo clusterd setup --join '?fs-master.*`).FindString(c.Printed)
	for _, h := range c.Hosts[1:] {
		c.Run(h.Root(), join+" --no-canary", "")
	}
	c.AwaitHealthy()
	c.Ana = c.AddHost("laptop").AddAccount("ana")
	if names.Master != nil {
		names.Master(c.Ana.Host)
	}
	c.LogIn(c.Ana)
	return c
}

// LogIn adds the user of a laptop's account to the group analytics, installs the wheel, and logs in.
func (c *ThreeHosts) LogIn(a *Account) {
	c.InstallWheel(a)
	a.Output(InVenv + c.Hosts[0].Root().Output("clusterctl users add "+a.Name+" --group "+Group))
}

// InVenv begins a script that uses the programs of ~/venv.
const InVenv = "PATH=~/venv/bin:$PATH\n"

func (c *ThreeHosts) readmeCommand(start string) string {
	m := regexp.MustCompile(`(?m)^(sudo ` + start + `.*?) +#`).FindStringSubmatch(c.deployment.readSource("README.md"))
	if m == nil {
		c.t.Fatalf("the README has no command %q", start)
	}
	return m[1]
}

// InstallWheel creates ~/venv, which shares the packages of the test's own client.
func (s *Site) InstallWheel(a *Account) {
	const printPackages = "import site; print(site.getsitepackages()[0])"
	clusterctl := s.program("clusterctl")
	wheel := s.output("go", "-C", s.deployment.source, "run", "./packaging/internal/wheel", filepath.Dir(clusterctl),
		version.String(), "linux/"+runtime.GOARCH, clusterctl)
	a.Output(fmt.Sprintf(`python3 -m venv --without-pip venv
python3 -c %[1]s >"$(venv/bin/python -c %[1]s)/client.pth"
venv/bin/python -m pip install --quiet --no-index --no-deps %s`, Quote(printPackages), Quote(wheel)))
}

// AwaitHealthy waits until the cluster tolerates a failure and no worker is suspect, and returns the leader's host.
func (c *ThreeHosts) AwaitHealthy() *Host {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), startTimeout)
	defer cancel()
	for {
		var s struct {
			Leader                        string
			Healthy                       bool
			FailureTolerance              int
			Unreachable, UnhealthyWorkers []any
		}
		out, err := c.Hosts[0].Root().Try(ctx, "clusterctl -o json status")
		if err == nil {
			c.must(json.Unmarshal([]byte(out), &s))
		}
		if s.Healthy && s.FailureTolerance == 1 && len(s.Unreachable)+len(s.UnhealthyWorkers) == 0 {
			return c.Host(s.Leader)
		}
		if !delay.For(ctx, 250*time.Millisecond) { // status cannot wait for a state
			c.t.Fatalf("the cluster has not become healthy: %v\n%s", err, out)
		}
	}
}

// Lead makes a host's master the leader of the healthy cluster.
func (c *ThreeHosts) Lead(h *Host) {
	c.t.Helper()
	if c.AwaitHealthy() != h {
		h.Root().Output("clusterctl masters transfer-leadership " + h.Name)
		c.AwaitHealthy()
	}
}
