//go:build realspark

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// team is a secured cluster with two workers of 2 cores, and two users who run under their own Unix accounts.
type team struct {
	*operator
	ana, bob *tenant
}

// TestTeamCluster takes two users through the features of a shared cluster.
func TestTeamCluster(t *testing.T) {
	s := onReference(t, 2)
	c := &team{s.admin, s.admin.tenantOf(s.site.Ana), s.admin.tenantOf(s.site.Bob)}
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"uploads, a failover and a stopped worker", c.uploadLocal},
		{"Spark Connect, class data, a reload and preemption", c.shareWithSession},
		{"Python requirements and the Spark UI after a crash", c.sparkUIAfterDriverCrash},
		{"a heap that borrows memory", func() { c.borrowInClientMode(suite.releases[0]) }},
		{"the reason of a supervised driver's restarts", c.restartsSayWhy},
		{"a queue's limit, the pending reason and the audit log", c.waitInQueue},
	} {
		began := time.Now()
		step.run()
		t.Logf("%s: %.1f s", step.name, time.Since(began).Seconds())
		s.whole()
	}
}

// shareWithSession: the JVMs of bob's Spark Connect session start from the class data archive and outlive a reload
// of the workers. When the session is idle, ana's command gets the cores of its server and its executor.
func (c *team) shareWithSession() {
	session, query := c.bob.connectSession(3)
	query(0)
	var servers []proc.Info
	var executors []int
	c.must(client.Poll(c.ctx, "one server and one executor", func(context.Context) (err error) {
		servers, err = c.ConnectServers() // a spare that came too late may still be stopping
		if executors = c.executorPIDs(); err == nil && (len(servers) != 1 || len(executors) != 1) {
			err = fmt.Errorf("got %v and %v", servers, executors)
		}
		return err
	}))
	for _, pid := range []int{servers[0].PID, executors[0]} {
		mapped, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
		c.must(err)
		if !strings.Contains(string(mapped), c.site.ClassDataDir()+"/") {
			c.Errorf("JVM %d has not mapped an archive in %s", pid, c.site.ClassDataDir())
		}
	}

	c.do(0, "worker", "reload", "--all")
	query(1)
	if after := c.executorPIDs(); !slices.Equal(after, executors) {
		c.Errorf("the executors were %v before the reload, and are %v", executors, after)
	}

	// The two tasks need the cores of both the server and its executor.
	c.until("idle for", "connect", "list")
	out, ok := c.ana.sh(suite.releases[0], "clusterctl run --cores 2 --each 1..2 -- sh -c 'id -un; sleep 2'")
	if !ok || !strings.Contains(out, c.ana.account) {
		c.Fatalf("ana's command has printed %q, want her account %s", out, c.ana.account)
	}
	c.awaitEvent("EXECUTORS_PREEMPTED")
	query(2)
	if after := c.executorPIDs(); slices.Contains(after, executors[0]) {
		c.Errorf("the preempted executor %d is still running", executors[0])
	}
	c.exits(session, 0)
	c.do(0, "connect", "stop", "--user", "bob", "default")
}

// waitInQueue: bob's command waits for the limit of its queue, and runs when an administrator has raised it.
func (c *team) waitInQueue() {
	limit := func(memory string) {
		c.site.Admin.Write("queues.yaml", "queues: [{name: default}, {name: etl, maxPerUser: {memory: "+memory+"}}]")
		c.site.Admin.Output("clusterctl queues apply queues.yaml")
	}
	limit("512m")
	wait := c.bob.background(suite.releases[0], "clusterctl run --queue etl --memory 1g -- id -un")
	c.until("user bob in queue etl holds 0 of at most 512 MiB", "status")
	limit("1g")
	if out := wait(); !strings.Contains(out, c.bob.account) {
		c.Errorf("bob's command has printed %q, want his account %s", out, c.bob.account)
	}
	c.until("queues apply", "audit")
}

// connectSession starts connect_steps.py. query runs a step and checks its result.
func (u *tenant) connectSession(steps int) (session *proc.Process, query func(step int)) {
	u.Helper()
	client, err := spark.FindConnectClient()
	u.must(err)
	program, err := client.Program(u.Cluster.Run, "connect_steps")
	u.must(err)
	arguments := fmt.Sprint(shell.Quote(program), " ", steps)
	if u.login != nil {
		session, err = u.login.Start(client.Server, `eval "$(clusterctl env --connect)"; exec python3 `+arguments)
	} else {
		session, err = u.Cluster.Run.Start(proc.Config{Name: "session", Path: "sh", Dir: u.home,
			Args: []string{"-ec", useCluster + "exec python " + arguments},
			Env: append(client.Env(filepath.Dir(u.path)+":"+filepath.Dir(client.Python)), "XDG_CONFIG_HOME="+u.home,
				"FIRESTEEL_TOKEN="+u.token, "CLUSTERCTL_ADDRESS="+u.masters)})
	}
	u.must(err)
	return session, func(step int) {
		u.Helper()
		u.must(os.WriteFile(filepath.Join(u.home, fmt.Sprint("step", step)), nil, 0o644))
		u.said(session, regexp.MustCompile(fmt.Sprintf(`^SUM %d 4950$`, step)))
	}
}
