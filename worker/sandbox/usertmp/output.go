package usertmp

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
)

// runtimeFile matches what the JVM, Spark, Hadoop and Python keep in /tmp for themselves.
var runtimeFile = regexp.MustCompile(`^(\.|hsperfdata_|pymp-|pip-|jna-|hadoop-|spark_connect_|` +
	`(spark|blockmgr|artifacts|temporary|localPyFiles)-[0-9a-f]{8}-)|\.so(\.lck)?$`)

// Output returns the top-level entries with a file that an application has written since a time, by
// their paths in the private view. If ctx ends, it returns those that it has found.
func (d Dir) Output(ctx context.Context, since time.Time) (paths []string) {
	written := func(info fs.FileInfo) bool { return info.Mode().IsRegular() && !info.ModTime().Before(since) }
	for _, part := range d.Parts() {
		entries, _ := os.ReadDir(part.Path) // a missing directory has no output
		for _, e := range entries {
			path := filepath.Join(part.Path, e.Name())
			if ctx.Err() != nil || runtimeFile.MatchString(e.Name()) || hostview.IsKept(path) {
				continue
			}
			if found, _ := contains(ctx, path, 0, written); found { // files come and go meanwhile
				paths = append(paths, filepath.Join(part.InView, e.Name()))
			}
		}
	}
	return paths
}

// savedMarkers are the names by which committed output is recognized: that of Hadoop's committers, the
// file sink and checkpoints of streams, Delta Lake, Hudi and Iceberg's Hadoop catalog.
var savedMarkers = []string{"_SUCCESS", "_spark_metadata", "offsets", "_delta_log", ".hoodie", "version-hint.text"}

// HasSavedData reports whether an entry has committed output or a stream's checkpoint, or may have.
func HasSavedData(ctx context.Context, path string) bool {
	isMarker := func(info fs.FileInfo) bool { return slices.Contains(savedMarkers, info.Name()) }
	found, err := contains(ctx, path, 0, isMarker)
	return found || err != nil
}

// Shadows returns the top-level entries of the host that a view should keep for these paths, but cannot,
// because the account has a directory with files under the same name.
func (d Dir) Shadows(keep []string) (hidden []string) {
	for _, part := range d.Parts() {
		for _, path := range keep {
			rest, below := strings.CutPrefix(filepath.Clean(path), part.InView+"/")
			name, _, _ := strings.Cut(rest, "/")
			onHost := filepath.Join(part.InView, name)
			if !below || slices.Contains(hidden, onHost) || !hasEntries(filepath.Join(part.Path, name)) {
				continue
			}
			if _, err := os.Lstat(onHost); err == nil {
				hidden = append(hidden, onHost)
			}
		}
	}
	return hidden
}

func hasEntries(path string) (found bool) {
	_ = diskspace.InDirectory(path, func(dir string) error { // anything but a directory has none
		entries, err := os.ReadDir(dir)
		found = len(entries) > 0
		return err
	})
	return found
}
