//go:build realspark

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// driverFixture is a fixture for tests with cluster-mode drivers.
type driverFixture struct {
	*fixture
	*scripted.Controller
	java  string   // Java home of scripted drivers
	empty string   // URL of an empty file
	bases []string // the masters' REST servers
}

func (f *fixture) driverFixture() *driverFixture {
	f.Helper()
	df := &driverFixture{fixture: f}
	var err error
	df.Controller, err = scripted.NewController(f.Cluster.Run.Dir)
	f.must(err)
	f.Cleanup(func() { f.must(df.Controller.Close()) })
	df.java, err = scripted.JavaHome(f.Cluster.Run.Dir)
	f.must(err)
	path := filepath.Join(f.Cluster.Run.Dir, "empty.jar")
	f.must(os.WriteFile(path, nil, 0o644))
	df.empty = "file://" + path
	for _, m := range f.Masters {
		df.bases = append(df.bases, m.REST())
	}
	return df
}

// scripted returns a scripted driver that starts within milliseconds. It runs the commands of
// script first.
func (df *driverFixture) scripted(name string, script ...string) client.Submission {
	return client.Submission{
		Version: suite.releases[len(suite.releases)-1].Version, Resource: df.empty, MainClass: name,
		Args:        df.Args(name, script...),
		Environment: map[string]string{"JAVA_HOME": df.java},
		Properties:  map[string]string{"spark.driver.memory": "128m"},
	}
}

// spark returns a scripted driver in a JVM, under the DriverWrapper of a release.
func (df *driverFixture) spark(r spark.Release, name string, script ...string) client.Submission {
	df.Helper()
	jar, err := scriptedDriverJar(df, r)
	df.must(err)
	return client.Submission{
		Version: r.Version, Resource: "file://" + jar, MainClass: spark.ScriptedDriverClass,
		Args: df.Args(name, script...),
		Properties: map[string]string{
			"spark.driver.memory": "512m", "spark.executor.memory": "512m", "spark.cores.max": "1",
			"spark.ui.enabled": "false", "spark.app.name": name,
		},
	}
}

var jars struct {
	sync.Mutex
	of map[string]string // by release and run directory
}

func scriptedDriverJar(df *driverFixture, r spark.Release) (string, error) {
	jars.Lock()
	defer jars.Unlock()
	key := r.Version + " " + df.Cluster.Run.Dir
	if jar, ok := jars.of[key]; ok {
		return jar, nil
	}
	jar, err := spark.DriverJar(df.ctx, df.Cluster.Run.Dir, r)
	if err == nil {
		if jars.of == nil {
			jars.of = map[string]string{}
		}
		jars.of[key] = jar
	}
	return jar, err
}

// submit submits a driver to the n-th master and returns its id.
func (df *driverFixture) submit(n int, d client.Submission) string {
	df.Helper()
	id, _, err := client.SubmitWithRetry(df.ctx, df.bases, n, d, "")
	df.must(err)
	return id
}

// process waits for the n-th process of a driver.
func (df *driverFixture) process(name string, n int) *scripted.Process {
	df.Helper()
	l, err := df.WaitProcess(df.ctx, name, n)
	df.must(err)
	return l
}

// send sends a command, waits for a line that begins with word, and returns the rest of it. It does
// not wait if word is "".
func (df *driverFixture) send(l *scripted.Process, line, word string) string {
	df.Helper()
	df.must(l.Send(line))
	if word == "" {
		return ""
	}
	rest, err := l.WaitLine(df.ctx, word)
	df.must(err)
	return rest
}

// waitDriver waits until a driver is in one of these states.
func (df *driverFixture) waitDriver(id string, states ...string) client.SubmissionResponse {
	df.Helper()
	a, err := client.WaitDriverStatus(df.ctx, df.bases, id, client.InState(states...))
	df.must(err)
	return a
}

// kill asks the n-th master to kill a driver.
func (df *driverFixture) kill(n int, id string) {
	df.Helper()
	a, err := client.KillDriver(df.ctx, df.bases[n%len(df.bases)], id)
	df.must(err)
	if !a.Success {
		df.Errorf("kill %s: %+v", id, a)
	}
}

// waitDriverOnAll waits until all masters have the driver in a state.
func (df *driverFixture) waitDriverOnAll(id, state string, ended bool) {
	df.Helper()
	for _, m := range df.Masters {
		if !m.Answering() {
			continue
		}
		df.must(pollState(df, m, fmt.Sprintf("%s to be %s on %s", id, state, m.ID), func(b client.MasterState) error {
			d, hasEnded, ok := b.Driver(id)
			if !ok || d.State != state || hasEnded != ended {
				return fmt.Errorf("it has %+v, ended %t", d, hasEnded)
			}
			return nil
		}))
	}
}

func pollState(df *driverFixture, m *cluster.Master, what string, want func(client.MasterState) error) error {
	return client.Poll(df.ctx, what, func(ctx context.Context) error {
		b, err := client.ReadMaster(ctx, m.Web())
		if err != nil {
			return err
		}
		return want(b)
	})
}

// checkOverlaps checks that no two processes of a driver ran at the same time.
func (df *driverFixture) checkOverlaps() {
	df.Helper()
	for _, t := range df.Overlaps() {
		df.Error("two processes at the same time: ", t)
	}
}

// appState waits for the end of an application and returns its state.
func (df *driverFixture) appState(id string) string {
	df.Helper()
	b, err := df.WaitState(df.ctx, "the end of "+id, func(b client.MasterState) error {
		if _, ok := b.Completed(id); !ok {
			return errors.New("it is not among the completed ones")
		}
		return nil
	})
	df.must(err)
	a, _ := b.Completed(id)
	return a.State
}

// worker finds a worker of the cluster by id.
func (f *fixture) worker(id string) *cluster.Worker {
	f.Helper()
	i := slices.IndexFunc(f.Workers, func(w *cluster.Worker) bool { return w.ID == id })
	if i < 0 {
		f.Fatalf("no worker is called %q", id)
	}
	return f.Workers[i]
}
