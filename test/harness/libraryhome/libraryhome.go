// Package libraryhome gives tests Spark homes with library sets.
package libraryhome

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// With returns a release whose Home is a copy to which clusterctl has added sets. The copy is kept
// in the cache directory, and every account can read it. Tests must not change it.
func With(t scope.T, r spark.Release, sets ...string) spark.Release {
	t.Helper()
	sets = slices.Sorted(slices.Values(sets))
	key := sha256.New()
	for _, name := range sets {
		s, err := libraries.For(name, r.Version, map[int]string{3: "2.12", 4: "2.13"}[r.Major()])
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(key, s.Jars)
	}
	cache := filepath.Dir(r.Venv)
	dir := filepath.Join(cache, "library-homes", fmt.Sprintf("%s-%x", r.Version, key.Sum(nil)[:6]))
	if _, err := os.Stat(dir); err != nil {
		if err := create(t, dir, r.Home, filepath.Join(cache, "libraries"), sets); err != nil {
			t.Fatalf("%v\nrun scripts/setup --storage", err)
		}
	}
	r.Home = filepath.Join(dir, "pyspark")
	return r
}

func create(t scope.T, dir, original, jars string, sets []string) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp(filepath.Dir(dir), ".partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	clusterctl, err := cluster.BuildControl(t.Context(), work)
	if err != nil {
		return err
	}
	home := filepath.Join(work, "copy", "pyspark")
	if err := os.Mkdir(filepath.Dir(home), 0o755); err != nil {
		return err
	}
	for _, args := range [][]string{{"cp", "-al", original, home},
		append([]string{clusterctl, "libraries", "add", "--spark-home", home, "--from", jars}, sets...)} {
		if out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%q: %w\n%s", args, err, out)
		}
	}
	if err := os.Rename(filepath.Dir(home), dir); !errors.Is(err, os.ErrExist) { // another test was faster
		return err
	}
	return nil
}
