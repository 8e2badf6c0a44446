// Package pythons finds what scripts/setup --python has installed: the oldest and the newest Python, a third one with
// packages, uv and micromamba, and directories that stand in for a site's package index and its mirror of conda-forge.
package pythons

import (
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	// Oldest is the oldest version that a Spark Connect server supports, and Newest the newest that is released.
	Oldest, Newest = "3.9", "3.15"
	// Laptop is the version that the index and the channel serve. It has pyspark-client, papermill, Dagster and joblib.
	Laptop = "3.13"
)

// Set is the directory of the installation.
type Set string

// Find fails the test if the set is not installed.
func Find(t scope.T) Set {
	t.Helper()
	cache, err := spark.CacheDir()
	scope.Must(t, err)
	dir := filepath.Join(cache, "pythons-1")
	if _, err := os.Stat(filepath.Join(dir, ".complete")); err != nil {
		t.Fatalf("Python versions not found: run scripts/setup --python (%v)", err)
	}
	return Set(dir)
}

// Python returns the interpreter of a version.
func (s Set) Python(version string) string {
	return filepath.Join(string(s), version, "bin", "python3")
}

// Tool returns the path of uv or micromamba.
func (s Set) Tool(name string) string { return filepath.Join(string(s), "bin", name) }

// Wheels returns the directory for --find-links.
func (s Set) Wheels() string { return filepath.Join(string(s), "wheels") }

// Channels returns the URL for conda's channel_alias.
func (s Set) Channels() string { return "file://" + filepath.Join(string(s), "channels") }
