package launch

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/firesteel/firesteel/internal/testing/testtool"
)

// projectDriver returns a driver whose project and whose file of --files are in its work directory.
func projectDriver(t *testing.T, storageDir string) *preparation {
	p := preparationOf(t, DriverSpec{RunID: "driver-1", UserDir: "users/ana"},
		DriversConfig{Config: Config{StorageDir: storageDir}}, t.TempDir())
	if err := os.CopyFS(p.dir, fstest.MapFS{"project/data/in.csv": {Data: []byte("1")}, "project/data/state": {},
		"project/jobs/etl.py": {}, "extra.txt": {Data: []byte("2")}}); err != nil {
		t.Fatal(err)
	}
	p.command.SetEnv(projectVariable, filepath.Join(p.dir, "project"))
	return p
}

func TestSharedProjectRetainsOnlyWhatItsDriverWrites(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"pass": "",
		"open('data/out', 'w').write(open('data/in.csv').read() + open('extra.txt').read())": "data/out=12",
		"open('data/state', 'w').write('new')":                                               "data/state=new",
		"import os; os.rename('data/in.csv', 'done.csv')":                                    "done.csv=1",
	} {
		p := projectDriver(t, t.TempDir())
		interrupted := projectDriver(t, p.cfg.StorageDir) // by a reload of the worker
		if err := errors.Join(shareProject(interrupted), shareProject(p)); err != nil {
			t.Fatal(err)
		}
		python := exec.CommandContext(t.Context(), testtool.Path(t, "python3"), "-c", script)
		python.Dir, python.Env = p.dir, []string{"PYTHONPATH=" + p.command.Environment["PYTHONPATH"]}
		if out, err := python.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
		adopted := preparationOf(t, DriverSpec{}, DriversConfig{Config: *p.cfg}, p.dir)
		if err := removeSharedProject(adopted); err != nil {
			t.Fatal(err)
		}
		got, dir := "", os.DirFS(p.builder().systemProperty("user.dir"))
		err := fs.WalkDir(dir, ".", func(path string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				text, _ := fs.ReadFile(dir, path)
				got += path + "=" + string(text)
			}
			return err
		})
		if removed := errors.Is(err, fs.ErrNotExist); got != want || removed != (want == "") {
			t.Errorf("%s: retained %q (%v), want %q", script, got, err, want)
		}
	}
}

func TestProjectIsNotCopiedToAnotherAccountsDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("requires root")
	}
	p := projectDriver(t, t.TempDir())
	userDir := filepath.Join(p.cfg.StorageDir, "users/ana")
	if err := errors.Join(os.MkdirAll(userDir, 0o777), os.Chown(userDir, 12345, 12345)); err != nil {
		t.Fatal(err)
	}
	if err := shareProject(p); err == nil || !strings.Contains(err.Error(), "another account") {
		t.Errorf("error = %v, want one about the owner", err)
	}
}

func TestDriverWithAProjectKeepsItsOwnWorkingDirectory(t *testing.T) {
	t.Parallel()
	p := projectDriver(t, t.TempDir())
	p.command.SetOption("user.dir", "/data")
	if err := shareProject(p); err != nil || p.builder().systemProperty("user.dir") != "/data" {
		t.Errorf("JVM options = %q (%v), want user.dir unchanged", p.command.JavaOpts, err)
	}
}
