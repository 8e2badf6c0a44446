//go:build realspark

package containers

import (
	"bytes"
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// service has the keys of a service that compose.yaml may use. Any other fails the test.
type service struct {
	Build struct {
		Context string
		Args    map[string]string
	}
	Hostname, Command string
	Environment       map[string]string
	Volumes, Ports    []string
	User              string
	CapAdd            []string                              `yaml:"cap_add"`
	DependsOn         map[string]struct{ Condition string } `yaml:"depends_on"`
	Healthcheck       struct {
		Test        []string
		Interval    string
		StartPeriod string `yaml:"start_period"`
	}
	// These have no effect here.
	Restart         string
	Init            bool
	CapDrop         []string `yaml:"cap_drop"`
	SecurityOpt     []string `yaml:"security_opt"`
	StopGracePeriod string   `yaml:"stop_grace_period"`
}

// readCompose returns the services of compose.yaml with ${NAME:-DEFAULT} replaced.
func readCompose(t *testing.T, variables map[string]string) map[string]service {
	text, err := os.ReadFile(filepath.Join(top, "compose.yaml"))
	check(t, err)
	var file struct {
		Services map[string]service
		Others   map[string]any `yaml:",inline"`
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	check(t, decoder.Decode(&file))
	for _, s := range file.Services {
		for _, values := range []map[string]string{s.Environment, s.Build.Args} {
			for key, value := range values {
				values[key] = os.Expand(value, func(reference string) string {
					name, fallback, _ := strings.Cut(reference, ":-")
					return cmp.Or(variables[name], fallback)
				})
			}
		}
	}
	return file.Services
}

// project holds the containers of compose.yaml.
type project struct {
	*engine
	services   map[string]service
	containers map[string]*container
}

// create replaces the containers of services with new ones, which have new IP addresses.
func (p *project) create(names ...string) {
	for _, name := range names {
		s := p.services[name]
		var env []string
		for key, value := range s.Environment {
			env = append(env, key+"="+value)
		}
		if s.Hostname != "" && s.Hostname != name {
			p.t.Fatalf("service %s has the hostname %s, which other containers cannot resolve", name, s.Hostname)
		}
		c := p.engine.create(name, env, s.Volumes)
		c.asRoot = s.User == "0:0"
		c.capabilities = s.CapAdd
		p.containers[name] = c
	}
	for _, c := range p.containers {
		c.resolve(slices.Collect(maps.Values(p.containers))...)
	}
}

// start starts a service after those that it depends on.
func (p *project) start(name string) {
	if p.containers[name].main != nil {
		return
	}
	dependencies := p.services[name].DependsOn
	for other := range dependencies {
		p.start(other)
	}
	for other, d := range dependencies {
		if d.Condition == "service_healthy" {
			p.awaitHealthy(other)
		} else if out, code := p.wait(p.containers[other].main); code != 0 || strings.Contains(out, "fs-") {
			p.t.Fatalf("%s has failed or logged a token: exit code %d\n%s", other, code, out)
		}
	}
	p.containers[name].start(p.services[name].Command)
}

func (p *project) awaitHealthy(name string) {
	if test := p.services[name].Healthcheck.Test; len(test) > 0 {
		p.containers[name].until("", test[1:]...)
	}
}

// up does what "docker compose up --wait" does after "docker compose down".
func (p *project) up() {
	names := slices.Sorted(maps.Keys(p.services))
	p.create(names...)
	for _, name := range names {
		p.start(name)
	}
	for _, name := range names {
		p.awaitHealthy(name)
	}
}

// failoverJob caches data, waits until /tmp/killed exists, and shuffles the data.
const failoverJob = `import os, time
from pyspark import SparkContext

sc = SparkContext(appName="failover")
numbers = sc.parallelize(range(1000), 4).cache()
print("counted", numbers.count(), "on Spark", sc.version, flush=True)
while not os.path.exists("/tmp/killed"):
    time.sleep(0.1)
sums = numbers.map(lambda n: (n % 2, n)).reduceByKey(lambda a, b: a + b)
print("sums", sorted(sums.collect()), flush=True)
sc.stop()
`

func TestCompose(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	variables := map[string]string{"SPARK_VERSION": "3.5.0"}
	services := readCompose(t, variables)
	for name, s := range services {
		if slices.ContainsFunc(s.Ports, func(port string) bool { return !strings.HasPrefix(port, "127.0.0.1:") }) {
			t.Errorf("%s publishes a port beyond localhost: %v", name, s.Ports)
		}
	}
	p := &project{newEngine(t, buildImage(t, services["w1"].Build.Args)), services, map[string]*container{}}
	p.up()
	client := p.containers["client"]
	const healthy = `(?s)"leader": "(m\d)".*"failureTolerance": 1,.*"alive": 2,`
	leader := client.until(healthy, "clusterctl", "status", "-o", "json")[1]

	out, code := p.wait(p.containers["w1"].spawn("clusterctl", "--address", "m1", "app", "list"))
	if code == 0 || !strings.Contains(out, "login") {
		t.Errorf("a request without a login: exit code %d\n%s", code, out)
	}

	// A login from the time when the leader was the only master learns the others before that is killed.
	client.exec("sh", "-c", `printf '{"masters":["%s:7078"],"token":"%s"}' `+leader+
		` "$(cat /run/firesteel/client/token)" >.config/firesteel/login.json && clusterctl whoami`)

	client.write("job.py", failoverJob)
	job := client.spawn("spark-submit", "/tmp/job.py")
	p.awaitLine(job, `^counted 1000 on Spark 3\.5\.0$`)
	p.containers[leader].kill()
	client.write("killed", "")
	if out, code := p.wait(job); code != 0 || !strings.Contains(out, "sums [(0, 249500), (1, 250000)]") {
		t.Fatalf("the job: exit code %d\n%s", code, out)
	}
	client.until(`failover .*FINISHED|FINISHED .*failover`, "clusterctl", "app", "list", "--all")

	// All containers get new addresses, and m1 loses its volume: it must rejoin, not form a cluster.
	token := client.until(`fs-master-\S+`, "clusterctl", "tokens", "create", "--role", "master")[0]
	p.containers[leader].start(services[leader].Command)
	client.until(healthy, "clusterctl", "status", "-o", "json")
	for _, c := range p.containers {
		if c.main.Running() {
			c.kill()
		}
	}
	check(t, os.RemoveAll(filepath.Join(p.volumes, "m1")))
	variables["MASTER_TOKEN"] = token + "@m2,m3"
	p.services = readCompose(t, variables)
	p.up()
	client = p.containers["client"]
	client.until(healthy, "clusterctl", "status", "-o", "json")
	client.until(`(?s)("alive": true.*){3}`, "clusterctl", "masters", "list", "-o", "json")
	client.until(`failover`, "clusterctl", "app", "list", "--all")
	client.exec("clusterctl", "doctor", "--no-canary")
}
