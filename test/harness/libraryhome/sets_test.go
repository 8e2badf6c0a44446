//go:build realspark && recipes

package libraryhome

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/test/harness/objectstore"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/wholelines"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// allSetsSpark is the newest release that has every set.
const allSetsSpark = "4.1.4"

// TestRecipeLibrarySets uses all sets of each installed release together. On allSetsSpark, the JVM
// must also accept a class data archive of that home.
func TestRecipeLibrarySets(t *testing.T) {
	store := objectstore.Start(t, objectstore.Config{IP: "127.0.0.1", MinIO: true, // it requires Content-MD5
		Buckets: map[string][]string{"ana": {"lake"}}})
	javaHome, err := spark.JavaHome()
	scope.Must(t, err)
	script, err := filepath.Abs("testdata/use_sets.py")
	scope.Must(t, err)
	for _, version := range spark.AllVersions[1:] { // from 3.5
		r, err := spark.Find(version)
		if err != nil && version != allSetsSpark {
			continue // scripts/setup --all-releases installs it
		}
		scope.Must(t, err)
		t.Run(version, func(t *testing.T) {
			home, err := releases.InspectHome(r.Home)
			scope.Must(t, err)
			sets := slices.DeleteFunc(libraries.Names(), func(name string) bool {
				_, err := libraries.For(name, home.Version, home.Scala)
				return err != nil
			})
			home.Dir = With(t, r, sets...).Home
			java, jars := filepath.Join(javaHome, "bin", "java"), filepath.Join(home.Dir, "jars", "*")
			args := append([]string{"-XX:TieredStopAtLevel=1", "-Xmx1g", "-cp", jars}, home.ModuleOptions...)
			if version == allSetsSpark {
				args = slices.Concat(args, archiveOptions(t, home, java, jars), []string{"-Xshare:on"})
			}
			args = append(args, "org.apache.spark.deploy.SparkSubmit", "--master", "local[1]")
			for key, value := range settings(store, version, sets) {
				args = append(args, "--conf", key+"="+value)
			}
			cmd := exec.CommandContext(t.Context(), java, slices.Concat(args, []string{script}, sets)...)
			cmd.Dir = t.TempDir()
			cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "SPARK_HOME=" + home.Dir, "PYSPARK_PYTHON=" + r.Python,
				"SPARK_LOCAL_IP=127.0.0.1", "AWS_EC2_METADATA_DISABLED=true"}
			out, err := wholelines.CombinedOutput(cmd)
			if err != nil || !strings.Contains(out, "used "+strings.Join(sets, " ")) {
				t.Fatalf("%v\n%s", err, out[max(0, len(out)-16000):])
			}
		})
	}
}

func settings(store *objectstore.Store, version string, sets []string) map[string]string {
	const ice = "spark.sql.catalog.ice"
	all := map[string]string{
		"spark.ui.enabled": "false", "spark.log.level": "WARN", "spark.sql.shuffle.partitions": "1",
		"spark.hadoop.fs.s3a.multipart.size": "5M", "spark.databricks.delta.snapshotPartitions": "1",
		"spark.sql.extensions":            "io.delta.sql.DeltaSparkSessionExtension",
		"spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",

		ice: "org.apache.iceberg.spark.SparkCatalog", ice + ".type": "hadoop",
		ice + ".warehouse": fmt.Sprintf("s3a://lake/%s/iceberg", version),
		ice + ".io-impl":   "org.apache.iceberg.aws.s3.S3FileIO", ice + ".client.region": objectstore.Region,
		ice + ".s3.endpoint": store.Endpoint, ice + ".s3.path-style-access": "true",
		ice + ".s3.access-key-id": store.Keys["ana"].ID, ice + ".s3.secret-access-key": store.Keys["ana"].Secret,
	}
	maps.Copy(all, store.Properties("ana"))
	if slices.Contains(sets, "comet") {
		maps.Copy(all, map[string]string{"spark.plugins": "org.apache.spark.CometPlugin",
			"spark.shuffle.manager":        "org.apache.spark.sql.comet.execution.shuffle.CometShuffleManager",
			"spark.memory.offHeap.enabled": "true", "spark.memory.offHeap.size": "1g", "spark.comet.enabled": "false"})
	}
	return all
}

// archiveOptions builds the archive of a home as a worker does, once, and returns its JVM options.
func archiveOptions(t *testing.T, h releases.Home, java, jars string) []string {
	home := classdata.Home{Dir: h.Dir, Version: h.Version, Scala: h.Scala, Java: java, Jars: []string{jars},
		ModuleOptions: h.ModuleOptions, Env: map[string]string{"PATH": os.Getenv("PATH")}}
	cache := classdata.New(classdata.Config{Enabled: true, Dir: filepath.Join(filepath.Dir(h.Dir), "class-data"),
		MaxBytes: 1 << 30, Homes: []classdata.Home{home}, Log: slog.New(slog.DiscardHandler),
		Run: func(_ context.Context, cmd *exec.Cmd) error {
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("%w\n%s", err, out)
			}
			return nil
		}})
	scope.Must(t, cache.Build(t.Context(), home, false))
	options, err := cache.Options(classdata.JVM{Home: h.Dir, Java: java, Jars: home.Jars,
		KeepsThresholds: true, Options: []string{"-Xmx1g"}})
	scope.Must(t, err)
	return options
}
