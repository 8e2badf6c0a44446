package hoststorage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// mountLink is the symbolic link by which a worker remembers the mount point of the shared storage.
const mountLink = ".firesteel-storage-mount"

// checkTimeout is how long the shared storage may take to respond before it counts as unavailable.
const checkTimeout = 10 * time.Second

// CheckShared returns an error if the worker has a shared storage directory that is missing, hung or not mounted,
// or whose locks are local to this host. export is the cluster's NFS export, or "".
func (s *Storage) CheckShared(ctx context.Context, export string) error {
	dir := s.deps.Spark.StorageDir
	if dir == "" {
		return nil
	}
	return mountcall.Do(ctx, dir, checkTimeout, func() error { return s.mounts().check(dir, export) })
}

// mounts tells a mounted directory from its bare mount point, in which tasks would write to the local disk.
type mounts struct {
	root string // has etc and proc
	link string // see mountLink
}

func (s *Storage) mounts() mounts {
	return mounts{root: "/", link: filepath.Join(s.ownDir(), mountLink)}
}

// check blocks while the mount hangs. A local directory is valid unless there is evidence of a missing mount, since
// this host may be the file server, or the only worker.
func (m mounts) check(dir, export string) error {
	if err := storage.Check(dir); err != nil { // also triggers an automount
		return err
	}
	resolved, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	actual := innermost(m.pointsIn("proc/self/mounts"), resolved)
	expected := append(m.pointsIn("etc/fstab"), m.pointsOfUnits()...)
	remembered, _ := os.Readlink(m.link)
	if _, err := os.Lstat(filepath.Join(dir, storage.Users)); err != nil { // otherwise the files were moved here
		expected = append(expected, remembered)
	}
	if export != "" && actual == "" {
		expected = append(expected, resolved)
	}
	if m.hasOtherExport(export) {
		return fmt.Errorf("the cluster's NFS export has changed to %s: run clusterd setup on this host", export)
	}
	if point := innermost(expected, resolved); len(point) > len(actual) {
		return fmt.Errorf("storage directory not mounted: mount %s on this worker, or correct %s", point,
			storage.Setting)
	}
	if actual != "" && actual != remembered { // a full disk must not make the storage unavailable
		_ = os.Remove(m.link)
		_ = os.Symlink(actual, m.link)
	}
	return storage.CheckLocks(m.root, actual)
}

// hasOtherExport reports whether clusterd setup has mounted another export than a given one. The kernel's table cannot
// tell, because it shows the path to which the server has resolved the export.
func (m mounts) hasOtherExport(export string) bool {
	unit, err := os.ReadFile(filepath.Join(m.root, storage.MountUnitFile))
	return export != "" && err == nil && !storage.MountsExport(unit, export)
}

// innermost returns the longest mount point at or above a directory; "" for the root file system.
func innermost(points []string, dir string) string {
	above := []string{""}
	for _, point := range points {
		if point = strings.TrimRight(point, "/"); strings.HasPrefix(dir+"/", point+"/") {
			above = append(above, point)
		}
	}
	return slices.Max(above)
}

// pointsIn returns the mount points of a file in the format of fstab(5), which need not exist.
func (m mounts) pointsIn(file string) (points []string) {
	table, _ := os.ReadFile(filepath.Join(m.root, file))
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 2 && !strings.HasPrefix(fields[0], "#") {
			points = append(points, strings.ReplaceAll(fields[1], `\040`, " "))
		}
	}
	return points
}

// pointsOfUnits returns the mount points of the administrator's systemd units.
func (m mounts) pointsOfUnits() (points []string) {
	units, _ := filepath.Glob(filepath.Join(m.root, "etc/systemd/system/*.mount")) // the pattern is valid
	for _, unit := range units {
		text, _ := os.ReadFile(unit)
		for line := range strings.Lines(string(text)) {
			if key, point, _ := strings.Cut(line, "="); strings.TrimSpace(key) == "Where" {
				points = append(points, strings.TrimSpace(point))
			}
		}
	}
	return points
}
