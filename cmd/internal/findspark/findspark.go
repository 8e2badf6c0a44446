// Package findspark finds the Spark installation of a host.
package findspark

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
)

// ErrNotFound means that the host has no Spark in the usual places.
var ErrNotFound = errors.New("no Spark found: install it (pip install pyspark), or set --spark-home or SPARK_HOME")

// findPySpark prints the directory of the installed package. With -c, Python would first search the
// current directory, which other accounts may be able to write to.
const findPySpark = "import sys; sys.path = [p for p in sys.path if p]; " +
	"import pyspark, os; print(os.path.dirname(pyspark.__file__))"

// Homes returns the Spark homes that are named, else the first that is found: SPARK_HOME, the
// home of spark-submit in PATH, an installed pyspark package.
func Homes(ctx context.Context, named []string) ([]string, error) {
	if len(named) > 0 {
		return named, nil
	}
	if home := os.Getenv("SPARK_HOME"); home != "" {
		return config.SplitList(home), nil
	}
	if submit, err := exec.LookPath("spark-submit"); err == nil {
		if real, err := filepath.EvalSymlinks(submit); err == nil && hasJars(filepath.Dir(filepath.Dir(real))) {
			return []string{filepath.Dir(filepath.Dir(real))}, nil
		}
	}
	for _, python := range []string{os.Getenv("PYSPARK_PYTHON"), "python3", "python"} {
		if python == "" {
			continue
		}
		out, err := exec.CommandContext(ctx, python, "-c", findPySpark).Output()
		if home := strings.TrimSpace(string(out)); err == nil && hasJars(home) {
			return []string{home}, nil
		}
	}
	return nil, ErrNotFound
}

// SetupDir is where clusterd setup installs software.
const SetupDir = "/opt/firesteel"

// Installed returns the Spark homes that clusterd setup has installed in a directory.
func Installed(dir string) []string {
	homes, _ := filepath.Glob(filepath.Join(dir, "spark-*[0-9]")) // the pattern is valid
	return slices.DeleteFunc(homes, func(home string) bool { return !hasJars(home) })
}

func hasJars(home string) bool {
	info, err := os.Stat(filepath.Join(home, "jars"))
	return err == nil && info.IsDir()
}
