package reference

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	// MasterDataDir and MasterAccount are those of the package's masters.
	MasterDataDir, MasterAccount = "/var/lib/firesteel/master", "firesteel"
	// Group is the group of all managed users.
	Group = "analytics"

	workerAccount          = "firesteel-worker"
	masterUnit, workerUnit = "firesteel-master", "firesteel-worker"
	startTimeout           = 3 * time.Minute
)

// Config describes the site.
type Config struct {
	Releases []spark.Release
	// OneWorker selects the smallest site: one worker, whose host is also the login host.
	OneWorker bool
	// NoStorage leaves the workers without a shared storage directory.
	NoStorage bool
	// Cores is the number of each worker; 0 is 2.
	Cores int
	// GPUs is the number of each worker.
	GPUs int
	// OneGPUWorker leaves w2 without GPUs.
	OneGPUWorker bool
	// Clusterd and Clusterctl are the paths of the programs; "" builds one from the source tree.
	Clusterd, Clusterctl string
	// Source is the source tree that has the package's files; "" is the current one.
	Source string
	// Properties are appended to spark-defaults.conf on masters and workers. A test of a feature has none.
	Properties string
	// Loopback selects the deployment without namespaces even as root.
	Loopback bool
	// TokensOnly gives ana and bob operators' tokens instead of making them managed users.
	TokensOnly bool
	// Unprivileged installs by hand, and leaves out the capabilities of the workers.
	Unprivileged bool
	// Keep retains the logs and the hosts' files even after a success.
	Keep bool
}

// Deployment is a running reference deployment.
type Deployment struct {
	*cluster.Cluster
	*Network
	// MasterNames are the masters' DNS names.
	MasterNames []string
	// Admin has logged in with the token that clusterd setup printed.
	Admin    *Account
	Ana, Bob *User

	config Config
	source string // the root of the source tree
}

// User is a managed user who has logged in on the login host.
type User struct {
	*Account
	Token string
	// RunsAs is the Unix account of the user's processes on the workers.
	RunsAs string
}

// Start follows docs/operations/production.md. The deployment lasts until the test has completed, and
// the test fails if a daemon crashes.
func Start(t scope.T, c Config) *Deployment {
	t.Helper()
	d := newDeployment(t, c)
	masters, workers := d.addMasters(), d.addWorkers()
	var printed string
	if d.usesSetup() {
		printed = d.setUp(masters, workers)
	} else {
		printed = d.configureByHand(masters, workers)
	}
	var err error
	d.Cluster, err = cluster.OfServices(d.run, servicesOf(masters, masterUnit, MasterDataDir),
		servicesOf(workers, workerUnit, "/var/lib/firesteel/worker/work"), printed)
	d.must(err)
	d.must(d.Cluster.Start())
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	_, err = d.WaitWhole(ctx)
	d.must(err)

	login := d.Host("w1")
	if !c.OneWorker {
		login = d.AddHost("login")
		d.install(login)
	}
	d.Admin = login.AddAccount("cluster-admin")
	d.Admin.Output(regexp.MustCompile(`.*clusterctl .*login.*`).FindString(printed))
	if !d.usesSetup() {
		d.Admin.Output("clusterctl queues enable")
	}
	d.Ana, d.Bob = d.AddUser(1, "ana"), d.AddUser(2, "bob")
	return d
}

// newDeployment returns a network without hosts, and the package's programs.
func newDeployment(t scope.T, c Config) *Deployment {
	t.Helper()
	d := &Deployment{Network: newNetwork(t, c.Releases, c.Loopback), config: c}
	d.source, d.keep = cmp.Or(c.Source, filepath.Dir(d.output("go", "env", "GOMOD"))), c.Keep
	for name, path := range map[string]string{"clusterd": c.Clusterd, "clusterctl": c.Clusterctl} {
		if path != "" {
			d.Install(name, path)
			continue
		}
		_, err := cluster.BuildProgram(t.Context(), filepath.Dir(d.program(name)), "./cmd/"+name)
		d.must(err)
	}
	return d
}

func findToken(text, kind string) string {
	return regexp.MustCompile("fs-" + kind + `-[-\w]+`).FindString(text)
}

func servicesOf(hosts []*Host, unit, dir string) (all []cluster.Service) {
	for _, h := range hosts {
		all = append(all, cluster.Service{IP: h.IP, Host: h.link, Dir: h.Outside(dir), Member: h.service(unit).Member})
	}
	return all
}

func (d *Deployment) addMasters() []*Host {
	hosts := []*Host{d.AddHost("m1"), d.AddHost("m2"), d.AddHost("m3")}
	for _, h := range hosts {
		d.install(h)
		d.publish(h)
		d.MasterNames = append(d.MasterNames, h.DNSName)
		h.appendTo(confDir+"/spark-defaults.conf", d.config.Properties)
	}
	return hosts
}

func (d *Deployment) addWorkers() []*Host {
	d.must(os.Mkdir(filepath.Join(d.SharedOutside(), "firesteel"), 0o755))
	hosts := []*Host{d.AddHost("w1")}
	if !d.config.OneWorker {
		w2 := d.AddHost("w2")
		w2.mapOwnName(w2.IP)
		hosts = append(hosts, w2)
	}
	for _, h := range hosts {
		d.install(h)
		h.appendTo(confDir+"/worker.conf", fmt.Sprintf(`SPARK_WORKER_CORES=%d
SPARK_WORKER_MEMORY=8g
WORKER_FLAGS="--id %s"
`, cmp.Or(d.config.Cores, 2), h.Name))
		d.shareClassData(h)
		if !d.config.NoStorage {
			h.appendTo(confDir+"/spark-defaults.conf", "spark.firesteel.storage.dir "+d.Shared()+"/firesteel\n")
		}
		if !d.Isolated() { // without root, the test has only one account
			h.appendTo(confDir+"/spark-defaults.conf", "spark.firesteel.worker.isolateUsers false\n")
		}
		if h == hosts[0] || !d.config.OneGPUWorker {
			h.appendTo(confDir+"/spark-defaults.conf", h.AddGPUs(d.config.GPUs))
		}
		h.appendTo(confDir+"/spark-defaults.conf", d.config.Properties)
	}
	return hosts
}

// shareClassData makes a host's worker keep its class data archives in the test cache.
func (d *Deployment) shareClassData(h *Host) {
	h.makeDir(d.ClassDataDir(), workerAccount, "755")
	h.appendTo(confDir+"/spark-defaults.conf", "spark.firesteel.worker.classData.dir "+d.ClassDataDir()+"\n")
}

// ClassDataDir returns the directory of the workers' class data archives.
func (d *Deployment) ClassDataDir() string {
	name := "reference-class-data"
	for _, r := range d.releases { // the archive of a home with other jars would replace the release's own
		if !strings.HasPrefix(r.Home, r.Venv) {
			name += "-" + filepath.Base(filepath.Dir(r.Home))
		}
	}
	return filepath.Join(d.cache, name)
}

// AddGPUs installs a discovery script that reports a number of GPUs, and returns a worker's properties for it.
func (h *Host) AddGPUs(count int) string {
	if count == 0 {
		return ""
	}
	const script = binDir + "/discover-gpus"
	h.Write(script, fmt.Sprintf(`#!/bin/sh
printf '{"name": "gpu", "addresses": [%%s]}\n' "$(seq -s, -f '"%%g"' 0 %d)"
`, count-1), 0o755)
	return fmt.Sprintf("spark.worker.resource.gpu.amount %d\nspark.worker.resource.gpu.discoveryScript %s\n", count,
		h.Path(script))
}

// AddUser adds the number-th managed user, who runs the login command that this prints.
func (d *Deployment) AddUser(number int, name string) *User {
	if d.config.TokensOnly {
		token := findToken(d.Admin.Output("clusterctl tokens create --role operator --user "+name), "user")
		u := &User{Account: d.Admin.Host.AddAccount(name), Token: token, RunsAs: workerAccount}
		if d.usesSetup() {
			u.RunsAs = "nobody"
		}
		u.Output("echo " + token + " | clusterctl login --address " + strings.Join(d.MasterNames, ","))
		return u
	}
	login := d.Admin.Output("clusterctl users add " + name + " --group " + Group)
	u := &User{Account: d.Admin.Host.AddAccount(name), Token: findToken(login, "user"),
		RunsAs: fmt.Sprint("firesteel-", config.DefaultUIDBase+number)}
	if !d.Isolated() {
		u.RunsAs = u.Output("id -un")
	}
	u.Output(login)
	return u
}
