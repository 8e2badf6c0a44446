//go:build realspark

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const pathsNotebook = `eval "$(clusterctl env --connect)"; python3`

func TestWriteToAnUnsharedPathFails(t *testing.T) {
	site := startForPaths(t, suite.releases)
	for _, r := range oneRelease(0) {
		t.Run("cluster mode with Spark "+r.Version, func(t *testing.T) {
			checkWriters(t, site, "clusterctl submit --spark-version "+r.Version,
				"parquet partitions own_committer stream text_rdd pair_rdd unused_path relative disabled")
		})
	}
	t.Run("notebook", func(t *testing.T) { checkWriters(t, site, pathsNotebook, "parquet stream model disabled") })
}

// The committer of "scratch" needs no shared staging directory, so its write must succeed.
func TestWriteThroughAnUnsharedStagingDirectoryFails(t *testing.T) {
	site := startForPaths(t, suite.releases)
	for _, r := range oneRelease(1) {
		t.Run("Spark "+r.Version, func(t *testing.T) {
			s := onSite(t, site)
			classes := s.exchangeDir()
			s.must(spark.Compile(s.ctx, r, classes, "testdata/Staging.java"))
			command := fmt.Sprintf("clusterctl submit --spark-version %s --conf spark.driver.extraClassPath=%s "+
				"--conf spark.executor.extraClassPath=%[2]s", r.Version, classes)
			checkWriters(t, site, command, "parquet staged_output staged_work staged_beside scratch")
		})
	}
}

func startForPaths(t *testing.T, releases []spark.Release) *reference.Deployment {
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: releases, NoStorage: true})
	if !site.Isolated() {
		t.Skip("separate disks need root")
	}
	return site
}

// checkWriters runs testdata/shared_paths.py with a command.
func checkWriters(t *testing.T, site *reference.Deployment, command, writers string) {
	s := onSite(t, site)
	source, err := os.ReadFile("testdata/shared_paths.py")
	s.must(err)
	site.Ana.Write("paths.py", string(source))
	shared := s.exchangeDir()
	unshared := "/var/tmp/" + filepath.Base(shared)
	ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout)
	defer cancel()
	out, err := site.Ana.Try(ctx, fmt.Sprint(command, " paths.py ", shared, " ", unshared, " ", writers))
	s.must(err)

	w1, w2 := site.Host("w1").IP, site.Host("w2").IP
	hosts := fmt.Sprintf("(%s|%s|w1|w2)", w1, w2)
	for name := range strings.FieldsSeq(writers) {
		path := unshared + "/" + name
		if name == "relative" {
			path = `\S+/out`
		}
		if strings.HasPrefix(name, "staged_") {
			path = "the staging directory " + path
		}
		ifShared := "1000"
		ifNot := fmt.Sprintf(`Output path not shared: %s\S* .* host %s.* host %[2]s.* all workers mount`, path, hosts)
		if name == "disabled" || name == "unused_path" {
			ifShared, ifNot = "0", "0"
		}
		if name == "scratch" {
			ifNot = ifShared + "$"
		}
		want := fmt.Sprintf(`(?ms)^SHARED %s %s$.*^UNSHARED %[1]s (?-s)%[3]s`, name, ifShared, ifNot)
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("want %s", want)
		}
	}
	if t.Failed() || !strings.Contains(out, "MARKERS []") {
		t.Errorf("want no marker to remain. The output:\n%s", out)
	}
}
