package sparksuites

import (
	"archive/zip"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

//go:embed java
var sources embed.FS

// Config configures [Run].
type Config struct {
	// Out is where progress and the table are printed.
	Out io.Writer
	// Releases are the Spark releases whose suites run, each on clusters with that release only.
	Releases []spark.Release
	// Suites are names from [Suites]; empty means all.
	Suites []string
	// Tests are names of tests; empty means all.
	Tests []string
	// KillEvery is the time between two kills of a leader; 0 kills none.
	KillEvery time.Duration
	// Binary is clusterd; "" builds it.
	Binary string
}

// suiteTimeout is the time for one suite. The longest takes five minutes on an idle machine.
const suiteTimeout = 30 * time.Minute

// ErrFailed means that a test failed that passes with Spark's own Master and Worker.
var ErrFailed = errors.New("FAIL")

// ErrNoTests means that the test classes of a release are not in the cache.
var ErrNoTests = errors.New("Spark's test classes are not in the cache")

// Run runs the suites one after the other and prints the table of results. It returns ErrFailed if
// tests failed, and keeps the logs then.
func Run(ctx context.Context, c Config) (err error) {
	chosen, err := choose(c.Suites)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "firesteel-suites-")
	if err != nil {
		return fmt.Errorf("make the directory of a run: %w", err)
	}
	defer func() {
		if !errors.Is(err, ErrFailed) {
			err = cmp.Or(err, os.RemoveAll(dir))
		}
	}()
	if c.Binary == "" {
		if c.Binary, err = cluster.Build(ctx, dir); err != nil {
			return err
		}
	}
	var all []result
	for _, r := range c.Releases {
		results, err := c.release(ctx, dir, r, chosen)
		all = append(all, results...)
		if err != nil {
			return err
		}
	}
	printTable(c.Out, all)
	if slices.ContainsFunc(all, result.failed) {
		return fmt.Errorf("%w: logs are in %s", ErrFailed, dir)
	}
	return nil
}

// release runs the chosen suites of one release.
func (c Config) release(ctx context.Context, dir string, r spark.Release, chosen []Suite) ([]result, error) {
	dir = filepath.Join(dir, r.Version)
	tests, err := testClasses(r)
	if err != nil {
		return nil, err
	}
	classes := filepath.Join(dir, "classes")
	if err := compile(ctx, r, dir, classes); err != nil {
		return nil, err
	}
	unpacked := filepath.Join(dir, "tests")
	if err := unpack(tests, unpacked); err != nil {
		return nil, err
	}
	classPath := []string{unpacked, filepath.Join(tests, "*")}
	clusters := &clusters{
		binary: c.Binary, dir: dir, release: r, tests: classPath, killEvery: c.KillEvery,
		log: slog.New(slog.NewTextHandler(c.Out, nil)),
	}
	if err := clusters.serve(); err != nil {
		return nil, err
	}
	defer clusters.close()
	run := &runner{release: r, tests: classPath, classes: classes, dir: dir}
	var all []result
	for _, s := range chosen {
		if s.Major != 0 && s.Major != r.Major() {
			fmt.Fprintf(c.Out, "%s: Spark %s does not have it\n", s.Name, r.Version)
			continue
		}
		result := c.suite(ctx, run, clusters, s)
		if err := ctx.Err(); err != nil {
			return all, err
		}
		fmt.Fprintln(c.Out, result)
		all = append(all, result)
	}
	return all, nil
}

// suite runs one suite. Tests that fail run again on Firesteel, since Spark's tests have time
// limits that a busy machine exceeds. Those that fail again run with Spark's own Master and Worker.
func (c Config) suite(ctx context.Context, run *runner, clusters *clusters, s Suite) result {
	ctx, cancel := context.WithTimeout(ctx, suiteTimeout)
	defer cancel()
	began := time.Now()
	result := result{suite: s, release: run.release}
	before := clusters.counts()
	result.tests, result.err = run.run(ctx, s.class(), clusters.url(), c.Tests...)
	clusters.stopAll()
	if failed := result.unexplained(); len(failed) > 0 && ctx.Err() == nil {
		result.unstable, failed = run.again(ctx, clusters.log, s, clusters.url(), failed)
		clusters.stopAll()
		if len(failed) > 0 {
			_, result.original = run.again(ctx, clusters.log, s, "", failed)
		}
	}
	after := clusters.counts()
	result.clusters, result.kills = after.started-before.started, after.kills-before.kills
	result.faults = after.faults[len(before.faults):]
	result.took = time.Since(began)
	return result
}

// testClasses returns the directory where scripts/setup --spark-suites puts the test classes of a
// release.
func testClasses(r spark.Release) (string, error) {
	cache, err := spark.CacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "suites-"+r.Version)
	if _, err := os.Stat(filepath.Join(dir, ".complete-2")); err != nil {
		return "", fmt.Errorf("%w: %v (looked for %s); run scripts/setup --spark-suites %s", ErrNoTests, r, dir,
			r.Version)
	}
	return dir, nil
}

// unpack unpacks the test classes. Tests use files beside them, which must not be inside a jar.
func unpack(tests, to string) error {
	jars, err := filepath.Glob(filepath.Join(tests, "spark-core_*-tests.jar"))
	if err != nil {
		return err
	}
	for _, jar := range jars {
		classes, err := zip.OpenReader(jar)
		if err != nil {
			return fmt.Errorf("unpack Spark's test classes: %w", err)
		}
		err = os.CopyFS(to, classes)
		classes.Close()
		if err != nil {
			return fmt.Errorf("unpack Spark's test classes: %w", err)
		}
	}
	return nil
}

// compile compiles our LocalSparkCluster against a release.
func compile(ctx context.Context, r spark.Release, dir, classes string) error {
	source := filepath.Join(dir, "source")
	if err := os.CopyFS(source, sources); err != nil {
		return fmt.Errorf("write LocalSparkCluster: %w", err)
	}
	var files []string
	err := filepath.WalkDir(source, func(path string, e fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".java") {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		return err
	}
	return spark.Compile(ctx, r, classes, files...)
}

// choose finds suites by name.
func choose(names []string) ([]Suite, error) {
	if len(names) == 0 {
		return Suites, nil
	}
	var chosen []Suite
	for _, name := range names {
		i := slices.IndexFunc(Suites, func(s Suite) bool { return s.Name == name || s.class() == name })
		if i < 0 {
			all := make([]string, len(Suites))
			for i, s := range Suites {
				all[i] = s.Name
			}
			slices.SortFunc(all, cmp.Compare[string])
			return nil, fmt.Errorf("suite %q is not known; choose from %s", name, strings.Join(all, ", "))
		}
		chosen = append(chosen, Suites[i])
	}
	return chosen, nil
}
