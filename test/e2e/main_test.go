//go:build realspark

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/diskfault"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// suite is shared by all tests.
var suite struct {
	binary    string // clusterd
	control   string // clusterctl
	releases  []spark.Release
	classData string           // the directory of the class data archives
	cluster   *cluster.Cluster // nil until a test has needed it, see begin
	failed    atomic.Bool      // a test has failed, so the logs are kept
}

const (
	workers        = 2
	coresPerWorker = 2
	// terminateTimeout is how long a driver is given to end when it is killed.
	terminateTimeout = 2 * time.Second
)

func TestMain(m *testing.M) {
	diskfault.ServeIfAsked()
	scripted.RunIfRequested()
	// SIGINT and SIGTERM end the cluster too. If this process is killed, its children get SIGTERM,
	// see package proc.
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	go func() {
		<-ctx.Done()
		if c := suite.cluster; c != nil {
			c.Run.Sweep()
		}
		os.Exit(130)
	}()
	code, err := runAll(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		code = 1
	}
	_ = stop // the process ends here
	os.Exit(code)
}

func runAll(m *testing.M) (int, error) {
	var err error
	if suite.releases, err = spark.Chosen(); err != nil {
		return 1, err
	}
	bin, err := os.MkdirTemp("", "firesteel-bin-")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(bin)
	if suite.binary, err = cluster.Build(context.Background(), bin); err != nil {
		return 1, err
	}
	if suite.control, err = cluster.BuildControl(context.Background(), bin); err != nil {
		return 1, err
	}
	if err := shareClassData(); err != nil {
		return 1, err
	}
	code := m.Run()
	return code, errors.Join(stopSharedSiteAtExit(), endCluster(code != 0))
}

// shareClassData builds the missing class data archives, which the workers of all tests then use.
// The reference deployment has its own.
func shareClassData() (err error) {
	if os.Getenv("FIRESTEEL_CLASS_DATA") == "false" {
		return nil
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
	defer cancel()
	suite.classData, err = cluster.ShareClassData(ctx, suite.binary, suite.releases)
	fmt.Printf("e2e: class data archives in %v\n", time.Since(began).Round(time.Second))
	return err
}

// freshCluster kills the present cluster and starts a new one.
func freshCluster(ctx context.Context) error {
	if suite.cluster != nil {
		suite.cluster.Run.Sweep()
	}
	run, err := proc.NewRun("")
	if err != nil {
		return err
	}
	suite.cluster, err = cluster.New(cluster.Config{Binary: suite.binary, Run: run, Workers: workers,
		Cores: coresPerWorker, Homes: suite.releases,
		// Many tests kill workers of this cluster, which must not be quarantined.
		Properties: map[string]string{
			"spark.firesteel.worker.quarantine.enabled": "false",
			"spark.worker.driverTerminateTimeout":       terminateTimeout.String(),
			"spark.deploy.retainedDrivers":              "2000",
		},
	})
	if err != nil {
		return err
	}
	if err := suite.cluster.Start(); err != nil {
		return err
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	leader, err := suite.cluster.WaitWhole(ctx)
	if err != nil {
		return fmt.Errorf("start the cluster (logs in %s): %w", run.Dir, err)
	}
	fmt.Printf("e2e: 3 masters and %d workers in %v, leader %s, logs in %s\n", workers,
		time.Since(began).Round(time.Millisecond), leader.Master.ID, run.Dir)
	return nil
}

// endCluster stops the cluster. It is a failure if a process must be killed.
func endCluster(keep bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c := suite.cluster
	if c == nil {
		return nil
	}
	if err := c.Stop(ctx); err != nil {
		return fmt.Errorf("end the cluster (logs in %s): %w", c.Run.Dir, err)
	}
	if keep || suite.failed.Load() || envBool("FIRESTEEL_KEEP") {
		fmt.Println("e2e: logs are kept in", c.Run.Dir)
		return nil
	}
	return os.RemoveAll(c.Run.Dir)
}

func envBool(name string) bool { v, _ := strconv.ParseBool(os.Getenv(name)); return v }
