package workdir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/testutil/layouttest"
	"golang.org/x/sys/unix"
)

// releasedLayout has the names that a release used for the records of a worker process.
type releasedLayout struct{ workers, origin, processes string }

// write creates the records of the process OLD, which uses the directory driver-1 and has released
// driver-2. It returns the path of the process's lock.
func (l releasedLayout) write(t *testing.T, work string) string {
	t.Helper()
	write := func(path, format string, args ...any) {
		layouttest.Write(t, filepath.Join(work, path), fmt.Sprintf(format, args...))
	}
	stat := func(path string) (os.FileInfo, *syscall.Stat_t) {
		info, err := os.Stat(filepath.Join(work, path))
		if err != nil {
			t.Fatal(err)
		}
		return info, info.Sys().(*syscall.Stat_t)
	}
	here, err := currentOrigin()
	if err != nil {
		t.Fatal(err)
	}
	own := ".firesteel/" + l.workers + "/OLD/"
	write(own+l.origin, `{"boot":%q,"pidNamespace":%q,"pid":7,"worker":"w1","started":"2026-01-02T03:04:05Z"}`,
		here.Boot, here.PIDNamespace)
	write(own+l.processes+"/8-9-1", "")
	write(own+"scratch", "%s\n", filepath.Join(work, "scratch"))
	write(own+"lock", "")
	for name, released := range map[string]string{"driver-1": "", "driver-2": "2026-01-02T03:04:05Z\n"} {
		write(name+"/a.jar", "jar")
		_, dir := stat(name)
		info, jar := stat(name + "/a.jar")
		records := ".firesteel/dirs/" + name
		write(records+"/made", `{"kind":"driver","dev":%d,"inode":%d}`, dir.Dev, dir.Ino)
		write(records+"/fetched", `{"name":"a.jar","inode":%d,"size":3,"modified":%q}`, jar.Ino,
			info.ModTime().Format(time.RFC3339Nano))
		write(records+"/OLD", "%s", released)
	}
	return filepath.Join(work, own, "lock")
}

func TestReleasedLayouts(t *testing.T) {
	for _, layout := range []releasedLayout{{"workers", "origin", "processes"}, {"lives", "about", "children"}} {
		t.Run(layout.workers, func(t *testing.T) {
			work := t.TempDir()
			alive, err := lockFile(layout.write(t, work), unix.LOCK_EX)
			if err != nil {
				t.Fatal(err)
			}
			open := func() *Records {
				r, err := Open(work, "w2", nil)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = r.Close() })
				return r
			}

			r := open()
			unused, err := r.Unused()
			if err != nil || len(unused) != 1 || unused[0].Name != "driver-2" || unused[0].Kind != Driver ||
				unused[0].Released.Year() != 2026 || len(r.Fetched(unused[0])) != 1 {
				t.Errorf("while the old worker runs, unused are %+v, %v", unused, err)
			}

			alive.Close()
			left, err := open().Leftovers()
			if err != nil || len(left) != 1 {
				t.Fatalf("leftovers %+v, %v", left, err)
			}
			dead := left[0]
			defer dead.Release()
			processes, _ := os.ReadDir(dead.ProcessRecords)
			if dead.WorkerID != "w1" || dead.PID != 7 || !dead.SameMachine || len(processes) != 1 ||
				!slices.Equal(dead.Scratch, []string{filepath.Join(work, "scratch")}) {
				t.Errorf("leftover %+v with processes %v", dead, processes)
			}
		})
	}
}
