//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// elasticSettings request 512 MiB, and make the first failed task fail its job.
const elasticSettings = " --total-executor-cores 1 --executor-memory 512m --driver-memory 512m" +
	" --conf spark.task.maxFailures=1 --conf spark.ui.enabled=false --conf spark.sql.shuffle.partitions=2" +
	" --conf spark.executor.extraJavaOptions=-XX:TieredStopAtLevel=1 "

// pinnedPool is Spark's pool for a heap of 512 MiB: 60% of what remains after its reserve of 300 MiB.
const pinnedPool = (512 - 300) << 20 * 6 / 10

// TestElasticMemory runs jobs that outgrow their heaps, with the worker settings of a first installation.
func TestElasticMemory(t *testing.T) {
	java, err := spark.JavaHome() // the quick Java of other tests has neither G1 nor performance counters
	if err != nil {
		t.Fatal(err)
	}
	const prefix = "spark.firesteel.worker."
	s := newMasters(t, cluster.Config{Secure: true, Masters: 1, Workers: 2, Cores: 4, Memory: 3072,
		Homes: suite.releases, Binary: reachableBinary(t), Env: []string{"JAVA_HOME=" + java},
		Properties: map[string]string{
			prefix + "privateView": "true", prefix + "memoryLimit": "auto", prefix + "memoryBurst": "4",
		}})
	ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout) // JVMs start one after the other
	defer cancel()
	s.ctx = ctx
	s.must(errors.Join(os.Chmod(s.Cluster.Run.Dir, 0o755), s.Start()))
	_, err = s.WaitWhole(ctx)
	s.must(err)
	program, err := spark.ProgramPath(s.Cluster.Run, "elastic")
	s.must(err)
	admin := s.operator()
	c := &team{admin, newTenant(admin, 1, "ana"), newTenant(admin, 2, "bob")}

	last := len(suite.releases) - 1
	for _, r := range suite.releases[:last] {
		c.borrowInClientMode(r)
	}
	c.borrowInClusterMode(suite.releases[last], program)
}

// borrowInClientMode runs a job that needs more than the heap that it has requested.
func (c *team) borrowInClientMode(r spark.Release) {
	program, err := spark.ProgramPath(c.Cluster.Run, "elastic")
	c.must(err)
	out := c.ana.mustSh(r, useCluster+"spark-submit"+elasticSettings+program+" collect_list pool")
	c.wantCommand(out, 1, "ok")
	c.wantCommand(out, 2, fmt.Sprint("ok ", pinnedPool, "$"))
}

func (c *team) borrowInClusterMode(r spark.Release, program string) {
	large, keep := filepath.Join(c.Cluster.Run.Dir, "zeros"), filepath.Join(c.Cluster.Run.Dir, "keep")
	unmeasured := filepath.Join(c.Cluster.Run.Dir, "unmeasured")
	c.must(errors.Join(os.WriteFile(keep, nil, 0o644), os.WriteFile(unmeasured, nil, 0o644),
		os.WriteFile(large, nil, 0o644), os.Truncate(large, 1500<<20)))
	submitted := c.ana.mustSh(r, "clusterctl driver submit --upload-local --spark-version "+r.Version+
		" --env PYSPARK_PYTHON="+r.Python+" --conf spark.driver.extraJavaOptions=-XX:TieredStopAtLevel=1"+
		elasticSettings+program+" application 'hold_file "+large+" "+keep+"'"+
		" 'application spark.executorEnv.FIRESTEEL_MEMORY_BURST=1' 'hold_file "+large+"' 'wait_while "+large+"'"+
		" application collect_list pool driver_collect 'wait_while "+unmeasured+"'")
	driver := regexp.MustCompile(`driver-\d+-\d+`).FindString(submitted)
	if driver == "" {
		c.Fatalf("no driver ID in %q", submitted)
	}
	result := func(command int, want string) string {
		c.Helper()
		return c.wantCommand(c.awaitCommand(driver, command), command, want)
	}

	borrower := result(1, `ok (\S+)`)
	c.awaitLoan(borrower, 600)
	c.awaitEvent("MEMORY_BORROWED")
	for command, want := range map[string]string{
		"events":               "MEMORY_BORROWED",
		"app show " + borrower: "which a full worker cannot lend: set spark.executor.memory=",
	} {
		if out := c.ana.mustSh(r, "clusterctl "+command); !strings.Contains(out, want) {
			c.Errorf("%s does not show the owner %q:\n%s", command, want, out)
		}
	}

	c.reclaimLoan(r, borrower)
	c.must(os.Remove(keep))
	result(2, "ok") // Spark does not count a preempted task as failed, and runs it again

	optedOut := result(3, `ok (\S+)`)
	result(4, "failed")
	c.until("ran out of memory (Java heap space) with a fixed heap", "app", "show", optedOut, "-o", "json")
	c.until("executors ran out of heap: set spark.executor.memory=1g", "app", "show", optedOut)
	c.must(os.Remove(large))

	result(7, "ok")
	result(8, fmt.Sprint("ok ", pinnedPool, "$"))
	result(9, "ok")
	// Workers take samples, and can miss the last seconds of a run, so the driver stays until one shows its loan.
	c.until("the driver borrowed", "driver", "show", driver)
	c.must(os.Remove(unmeasured))
	c.ana.mustSh(r, "clusterctl driver wait "+driver)
	if out := c.ana.mustSh(r, "clusterctl driver show "+driver); !strings.Contains(out, "the driver borrowed") {
		c.Errorf("the finished driver does not show the loan for its collect:\n%s", out)
	}
}

// reclaimLoan has bob request 2 GiB on each worker, which fits beside ana's requests but not beside her loan.
func (c *team) reclaimLoan(r spark.Release, borrower string) {
	out := c.bob.mustSh(r, "cd "+c.bob.home+`
clusterctl run --ungroup --memory 2g -- sh -c 'echo running; exec sleep 600' >first &
trap "kill $!; wait" EXIT
until [ -s first ]; do kill -0 $!; sleep 0.1; done
clusterctl run --memory 2g -- id -un`)
	if !strings.Contains(out, c.bob.account) {
		c.Errorf("bob's command has printed %q, want his account %s", out, c.bob.account)
	}
	c.until(`"preempted": "loan"`, "app", "executors", "--all", borrower, "-o", "json")
}

// awaitLoan waits until an executor of an application has borrowed some MiB.
func (c *team) awaitLoan(app string, mib int32) {
	for {
		var shown view.App
		c.must(json.Unmarshal([]byte(c.do(0, "app", "show", app, "-o", "json")), &shown))
		if shown.MemoryPeaks != nil && shown.MemoryPeaks.BorrowedMB >= mib {
			return
		}
		if !delay.For(c.ctx, time.Second) {
			c.Fatalf("%s has not borrowed %d MiB: %v", app, mib, shown.MemoryPeaks)
		}
	}
}

// awaitCommand returns the output of a driver when a command of the job "elastic" has completed.
func (c *team) awaitCommand(driver string, number int) (output string) {
	c.Helper()
	done := regexp.MustCompile(fmt.Sprintf(`DONE %d .*\n`, number))
	c.must(client.Poll(c.ctx, done.String(), func(context.Context) error {
		for _, w := range c.Workers {
			text, _ := os.ReadFile(filepath.Join(c.WorkDir(w), driver, "stdout")) // only one worker has it
			if output = string(text); done.MatchString(output) {
				return nil
			}
		}
		return errors.New("it is not in the driver's output")
	}))
	return output
}

// wantCommand checks the result of a command of the job "elastic", and returns the last group of the pattern.
func (c *team) wantCommand(output string, number int, pattern string) string {
	c.Helper()
	match := regexp.MustCompile(fmt.Sprintf("(?m)^DONE %d %s", number, pattern)).FindStringSubmatch(output)
	if match == nil {
		c.Fatalf("command %d: want %q in\n%s", number, pattern, output)
	}
	return match[len(match)-1]
}

// mustSh is sh for a script that must succeed.
func (u *tenant) mustSh(r spark.Release, script string) string {
	u.Helper()
	out, ok := u.sh(r, script)
	if !ok {
		u.Fatalf("%s has failed:\n%s", script, out)
	}
	return out
}
