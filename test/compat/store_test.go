//go:build realspark

package compat

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/testutil/layouttest"
)

// This file creates data with one version, and checks it with another.

func (f *fixture) restURLs() (urls []string) {
	for _, m := range f.Masters {
		if url := m.REST(); m.Running() && f.Secrets.Admin != "" {
			urls = append(urls, strings.Replace(url, "//", "//admin:"+f.Secrets.Admin+"@", 1))
		} else if m.Running() {
			urls = append(urls, url)
		}
	}
	return urls
}

// driver returns a scripted driver that prints "output of NAME" and then follows script.
func (f *fixture) driver(name string, script ...string) client.Submission {
	f.Helper()
	java, jar := filepath.Join(f.Cluster.Run.Dir, "scripted-java"), filepath.Join(f.Cluster.Run.Dir, "empty.jar")
	if _, err := os.Stat(jar); err != nil {
		java, err = scripted.JavaHome(f.Cluster.Run.Dir)
		f.must(err)
		f.must(os.WriteFile(jar, nil, 0o644))
	}
	return client.Submission{
		Version: f.spark.Version, Resource: "file://" + jar, MainClass: name,
		Args:        f.drivers.Args(name, append([]string{"print output of " + name}, script...)...),
		Environment: map[string]string{"JAVA_HOME": java},
		Properties:  map[string]string{"spark.driver.memory": "128m"},
	}
}

// submit submits a driver with its name as the idempotency key, and waits for a state.
func (f *fixture) submit(d client.Submission, state string) (id string) {
	f.Helper()
	id, _, err := client.SubmitWithRetry(f.ctx, f.restURLs(), 0, d, d.MainClass)
	f.must(err)
	f.waitDriver(id, state)
	return id
}

func (f *fixture) waitDriver(id, state string) {
	f.Helper()
	_, err := client.WaitDriverStatus(f.ctx, f.restURLs(), id, client.InState(state))
	f.must(err)
}

// register registers an application that wants no executors.
func (f *fixture) register(name string) (*client.App, string) {
	f.Helper()
	var cfg client.AppConfig
	if secret := f.Secrets.Spark; secret != "" {
		cfg.Auth = auth.Settings{Secrets: []string{secret}}
	}
	app, err := client.NewApp(cfg)
	f.must(err)
	f.Cleanup(func() { _ = app.Close() })
	var masters []string
	for _, m := range f.Masters {
		masters = append(masters, m.Spark())
	}
	id, _, err := app.Register(f.ctx, name, masters, 200*time.Millisecond)
	f.must(err)
	return app, id
}

// stored is what a version has created. Names have its name as their prefix.
type stored struct {
	by       version
	finished string            // a driver
	waiting  client.Submission // a driver that fits no worker
	waitID   string
	job      string         // a detached job that has completed
	listings map[string]any // by command
}

// store creates drivers and applications in all lasting states, and whatever else a version can.
func (f *fixture) store(v version) *stored {
	f.Helper()
	s := &stored{by: v, waiting: f.driver(v.name+"-waiting").Supervised().With("spark.driver.cores", "99")}
	s.finished = f.submit(f.driver(v.name+"-finished", "exit 0"), "FINISHED")
	f.submit(f.driver(v.name+"-failed", "exit 3"), "FAILED")
	killed := f.submit(f.driver(v.name+"-killed"), "RUNNING")
	f.sh(v, "clusterctl driver kill "+killed)
	f.waitDriver(killed, "KILLED")
	s.waitID = f.submit(s.waiting, "SUBMITTED")

	app, _ := f.register(v.name + "-finished")
	f.must(app.Unregister())
	f.until(v, "clusterctl app list --all | grep "+v.name+"-finished | grep FINISHED")
	_, id := f.register(v.name + "-killed")
	f.sh(v, "clusterctl app kill "+id)
	f.register(v.name + "-live")

	if v.secure {
		f.sh(v, strings.ReplaceAll(`clusterctl tokens create --user ana --role operator --group staff >V.valid
			clusterctl tokens create --user bob --role viewer >V.revoked
			clusterctl tokens revoke $(cut -d- -f4 V.revoked)
			XDG_CONFIG_HOME=$PWD/V.config FIRESTEEL_TOKEN= clusterctl login <V.valid`, "V.", v.name+"."))
	}
	if v.jobs {
		s.job = f.sh(v, `echo uploaded >in.txt
			clusterctl run --detach --each 1..3 --upload in.txt --collect 'out{}' --shell -- \
				'echo task {}; cp in.txt out{}'`)
		f.sh(v, "clusterctl run attach "+s.job)
		f.waitDriver(s.job, "FINISHED")
		f.sh(v, "clusterctl run --each 1..2 --joblog "+v.name+".joblog -- true")
		f.until(v, "! clusterctl app list | grep RUNNING | grep -v "+lasting)
	}
	f.sh(v, "clusterctl snapshot save "+v.name+".snapshot")
	return s
}

// storeRecords creates the records that later state formats have added, and returns the commands that list them.
func (f *fixture) storeRecords(v version) (commands []string) {
	f.Helper()
	for _, r := range []struct {
		format       int
		create, list string
	}{
		{4, "clusterctl users add carol --group staff", "users list --all"},
		{4, "clusterctl queues apply - <<END\n" + queueFile + "END", "queues list"},
		{6, "echo hunter2 | clusterctl secrets set staff/key", "secrets list"},
		{6, "clusterctl webhook set chat http://127.0.0.1:1/hook", "webhook list"},
		{7, "clusterctl catalog create lake --group staff --format parquet --metastore thrift://127.0.0.1:1 " +
			"--warehouse $PWD/lake",
			"catalog show lake"},
	} {
		if v.format >= r.format {
			f.sh(v, r.create)
			commands = append(commands, r.list)
		}
	}
	return commands
}

// list records what the clusterctl of a version shows, for check to compare.
func (f *fixture) list(v version, s *stored, more ...string) {
	f.Helper()
	s.listings = map[string]any{}
	commands := append(more, "driver list --all", "app list --all")
	if v.secure {
		commands = append(commands, "tokens list --all", "certs list", "audit -n 1000", "events -n 5000")
	}
	for _, command := range commands {
		s.listings[command] = f.listing(v, command)
	}
}

// lasting is part of the name of applications that run throughout a test.
const lasting = "lasting"

func (f *fixture) listing(v version, command string) (out any) {
	f.Helper()
	f.must(json.Unmarshal([]byte(f.sh(v, "clusterctl -o json "+command)), &out))
	dropLivePeaks(out)
	return out
}

// dropLivePeaks removes the memory peaks of running applications and drivers, which can still rise.
func dropLivePeaks(listing any) {
	switch v := listing.(type) {
	case []any:
		for _, item := range v {
			dropLivePeaks(item)
		}
	case map[string]any:
		if v["ended"] == nil {
			delete(v, "memoryPeaks")
			delete(v, "memoryAdvice")
		}
		for _, value := range v {
			dropLivePeaks(value)
		}
	}
}

// checkListings waits until the clusterctl of a version shows all that is in the listings, except the values
// of some keys.
func (f *fixture) checkListings(v version, listings map[string]any, ignore ...string) {
	f.Helper()
	for command, before := range listings {
		// The certificate of a daemon is listed once it has reconnected.
		what := "clusterctl " + command + " of " + v.name + " to show what was stored"
		changing := slices.Concat(ignore, volatile)
		if command == "certs list" { // an upgraded daemon renews a certificate that lacks authority.NodeName
			changing = append(changing, "time")
		}
		ctx, cancel := context.WithTimeout(f.ctx, time.Minute)
		err := client.Poll(ctx, what, func(context.Context) error {
			return layouttest.Contains(f.listing(v, command), before, changing...)
		})
		if cancel(); err != nil {
			f.Error(err)
		}
	}
}

// check reads all that was stored with the clusterctl of a version.
func (f *fixture) check(v version, s *stored) {
	f.Helper()
	f.checkListings(v, s.listings)
	name := s.by.name
	if again := f.submit(s.waiting, "SUBMITTED"); again != s.waitID {
		f.Errorf("the idempotency key of driver %s made driver %s", s.waitID, again)
	}
	f.expect(v, "clusterctl logs "+s.finished, "^output of "+name+"-finished$")
	f.expect(v, "clusterctl snapshot inspect "+name+".snapshot", f.clusterID())
	if s.by.secure {
		f.expect(v, "clusterctl whoami --token-file "+name+".valid", "ana")
		f.expect(v, "! clusterctl whoami --token-file "+name+".revoked 2>&1", "revoked")
		f.expect(v, "unset CLUSTERCTL_ADDRESS FIRESTEEL_TOKEN; XDG_CONFIG_HOME=$PWD/"+name+".config clusterctl whoami",
			"ana")
	}
	if s.by.jobs {
		f.expect(v, "clusterctl run logs -k "+s.job, "^task 1\ntask 2\ntask 3$")
		f.expect(v, "rm -rf got; clusterctl run results --into got "+s.job+"; cat got/out1 got/out3",
			"^uploaded\nuploaded$")
		f.expect(v, "cp "+name+".joblog log; clusterctl run --each 1..3 --joblog log --resume --dry-run -- true",
			"^true 3$")
	}
}

func (f *fixture) clusterID() string {
	f.Helper()
	leader, err := f.WaitLeader(f.ctx, 0)
	f.must(err)
	return leader.ClusterID
}

// volatile are the JSON keys whose values are not stored, but determined when they are read. Only earlier
// releases print killAsked, a copy of killRequested, and linkByName, which a conversion turns off.
var volatile = []string{"index", "waitsFor", "text", "address", "killAsked", "linkByName"}
