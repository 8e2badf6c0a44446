package cluster

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const classDataDirKey = "spark.firesteel.worker.classData.dir"

// archived are the releases of ShareClassData, and the directory of their archives.
var archived struct {
	releases []spark.Release
	dir      string
}

// ShareClassData lets a worker build the missing class data archives of the releases, in a directory of the
// cache that it returns. Later clusters of this process use them, if they have no other Spark home and no
// JAVA_HOME of their own. All others run without archives, since a build takes minutes.
//
// It must not be called concurrently with [New].
func ShareClassData(ctx context.Context, binary string, releases []spark.Release) (dir string, err error) {
	cache, err := spark.CacheDir()
	if err != nil {
		return "", err
	}
	archived.releases, archived.dir = releases, filepath.Join(cache, "class-data")
	for _, r := range releases {
		if err := buildArchive(ctx, binary, r); err != nil {
			archived.releases = nil
			return "", fmt.Errorf("build the class data archive of Spark %s: %w", r.Version, err)
		}
	}
	return archived.dir, nil
}

// prepareClassData returns the environment of the daemons, and adds the shared archives to c if it can use them.
func prepareClassData(c *Config) (env []string, err error) {
	lacksArchive := func(r spark.Release) bool { return !slices.Contains(archived.releases, r) }
	setsJava := func(variable string) bool { return strings.HasPrefix(variable, "JAVA_HOME=") }
	if len(c.Homes) == 0 || slices.ContainsFunc(c.Homes, lacksArchive) || slices.ContainsFunc(c.Env, setsJava) {
		return spark.Environment(c.Run.Dir)
	}
	properties := map[string]string{classDataDirKey: archived.dir}
	maps.Copy(properties, c.Properties)
	c.Properties = properties
	return spark.ClassDataEnvironment(c.Run.Dir)
}

// buildArchive runs a cluster until its worker has the archive of a release. It keeps the logs if that fails.
func buildArchive(ctx context.Context, binary string, r spark.Release) error {
	run, err := proc.NewRun("")
	if err != nil {
		return err
	}
	defer run.Sweep()
	c, err := New(Config{Binary: binary, Run: run, Masters: 1, Workers: 1, Homes: []spark.Release{r}})
	if err == nil {
		err = c.awaitArchive(ctx, r)
	}
	if err != nil {
		return fmt.Errorf("%w (logs in %s)", err, run.Dir)
	}
	run.Sweep()
	return os.RemoveAll(run.Dir)
}

func (c *Cluster) awaitArchive(ctx context.Context, r spark.Release) error {
	if err := c.Start(); err != nil {
		return err
	}
	if _, err := c.WaitWhole(ctx); err != nil {
		return err
	}
	pool := rpc.NewPool()
	defer pool.Close()
	for requested := false; ; requested = true {
		archive, err := c.archiveStatus(ctx, pool)
		if err != nil {
			return err
		}
		switch state := archive.GetState(); {
		case state == machine.ClassDataReady:
			return nil
		case state != machine.ClassDataUnused && state != machine.ClassDataBuilding:
			return fmt.Errorf("its state is %q: %s", state, archive.GetProblem())
		case !requested:
			if err := c.startAnyDriver(ctx, r); err != nil {
				return err
			}
		}
		if !delay.For(ctx, 3*time.Second) { // a worker reports the state only on request
			return ctx.Err()
		}
	}
}

// archiveStatus returns the state of the first archive of the first worker.
func (c *Cluster) archiveStatus(ctx context.Context, pool *rpc.Pool) (archive *clusterpb.ClassDataArchive, err error) {
	admin, err := pool.Admin(c.Masters[0].RPC())
	if err != nil {
		return nil, err
	}
	err = client.Poll(ctx, "the worker's report", func(ctx context.Context) error {
		report, err := admin.ExamineMachine(ctx, &clusterpb.ExamineMachineRequest{WorkerId: c.Workers[0].ID,
			Examine: &clusterpb.ExamineMachine{}})
		if all := report.GetClassData(); len(all) > 0 {
			archive = all[0]
		}
		return err
	})
	return archive, err
}

// startAnyDriver submits a driver that fails at once. Its start makes the worker build the archive.
func (c *Cluster) startAnyDriver(ctx context.Context, r spark.Release) error {
	jar := filepath.Join(c.Run.Dir, "empty.jar")
	if err := os.WriteFile(jar, nil, 0o644); err != nil {
		return err
	}
	_, _, err := client.SubmitWithRetry(ctx, []string{c.Masters[0].REST()}, 0,
		client.Submission{Version: r.Version, Resource: "file://" + jar, MainClass: "Missing"}, "")
	return err
}
