package launch

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

func connectServerOn(t *testing.T, cfg Config) *preparation {
	return preparationOf(t, DriverSpec{Server: &ServerSpec{Kind: "connect"}, Command: messages.Command{
		MainClass: driverspec.DriverWrapper, Arguments: []string{"url", "jar", "Server"},
		JavaOpts:    []string{driverspec.Option(storage.Setting, "/of/the/session")},
		Environment: map[string]string{"PYTHONPATH": t.TempDir()},
	}}, DriversConfig{Config: cfg}, t.TempDir())
}

func TestServerGetsTheStorageOfItsWorker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, c := range []struct {
		cfg           Config
		root, setting string
	}{
		{Config{StorageDir: dir}, dir, dir},
		{Config{LocalStorage: func() (string, error) { return dir, nil }}, dir, ""},
		{Config{LocalStorage: func() (string, error) { return dir, os.ErrPermission }}, "", ""},
	} {
		p := connectServerOn(t, c.cfg)
		if err := addStorage(p); err != nil || p.command.Environment[storage.Variable] != c.root ||
			p.command.Get(storage.Setting) != c.setting {
			t.Errorf("got %+v, %v; want directory %q and setting %q", p.command, err, c.root, c.setting)
		}
	}
}

func TestMissingStorageIsAFaultOfTheWorker(t *testing.T) {
	t.Parallel()
	p := connectServerOn(t, Config{StorageDir: filepath.Join(t.TempDir(), "not-mounted")})
	for _, err := range []error{addStorage(p), checkStorage(p)} {
		if f := classify(err, nil); !errors.Is(err, storage.ErrMissing) || !f.worker || !f.transient {
			t.Errorf("got %v, worker fault: %t", err, f.worker)
		}
	}
}

func TestPythonOfAServerStartsInItsStorage(t *testing.T) {
	t.Parallel()
	p, saved, other := connectServerOn(t, Config{}), t.TempDir(), t.TempDir()
	site := filepath.Join(p.command.Environment["PYTHONPATH"], "sitecustomize.py")
	if err := errors.Join(addStorage(p), os.WriteFile(site, []byte("print(end='site ')"), 0o600),
		os.WriteFile(filepath.Join(p.dir, storagePythonDir, "directory"), []byte(saved), 0o600)); err != nil {
		t.Fatal(err)
	}
	for from, want := range map[string]string{p.dir: saved, other: other} {
		python := exec.CommandContext(t.Context(), testtool.Path(t, "python3"), "-c",
			"import os; print(end=os.getcwd())")
		python.Dir, python.Env = from, []string{"PYTHONPATH=" + p.command.Environment["PYTHONPATH"]}
		if out, err := python.CombinedOutput(); err != nil || string(out) != "site "+want {
			t.Errorf("started in %s: got %q, %v", from, out, err)
		}
	}
}

func TestPythonOfAnExecutorCachesOnlySparksModules(t *testing.T) {
	t.Parallel()
	p, home := connectServerOn(t, Config{}), t.TempDir()
	p.command.SetEnv(connectExecutorVariable, "true")
	if err := prepareConnectExecutor(p); err != nil {
		t.Fatal(err)
	}
	const program = `import os, sys, zipfile
os.makedirs("python/lib", exist_ok=True)
for name, archive in ("spark", "python/lib/spark.zip"), ("own", "own.zip"):
    with zipfile.ZipFile(archive, "w") as z:
        z.writestr(name + ".py", "print(end='%s ')" % sys.argv[1])
    sys.path.append(os.path.abspath(archive))
    __import__(name)`
	for _, c := range []struct {
		source string
		cached int
	}{{"first", 1}, {"first", 1}, {"changed", 2}} {
		python := exec.CommandContext(t.Context(), testtool.Path(t, "python3"), "-B", "-c", program, c.source)
		python.Dir = home
		python.Env = []string{"PYTHONPATH=" + p.command.Environment["PYTHONPATH"], "SPARK_HOME=" + home}
		out, err := python.CombinedOutput()
		files, _ := filepath.Glob(filepath.Join(p.dir, storagePythonDir, "*.0"))
		if err != nil || string(out) != c.source+" "+c.source+" " || len(files) != c.cached {
			t.Errorf("%+v: got %q, %v, and the files %v", c, out, err, files)
		}
	}
}

func TestPythonOfAnExecutorListsSparksArchiveAgainOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	p, home := connectServerOn(t, Config{}), t.TempDir()
	if err := p.customizePython(); err != nil {
		t.Fatal(err)
	}
	const program = `import importlib, os, sys, zipfile
os.makedirs("python/lib")
archive = os.path.join(os.environ["SPARK_HOME"], "python/lib/spark.zip")
sys.path.append(archive)
for name in "first", "added":
    with zipfile.ZipFile(archive, "a") as z:
        z.writestr(name + ".py", "print(end='%s ')" % name)
    importlib.invalidate_caches()
    __import__(name)
    if name == "first":
        opened = []
        sys.addaudithook(lambda event, args: event == "open" and args[0] == archive and opened.append(args))
        importlib.invalidate_caches()
        print(len(opened), end=" ")`
	python := exec.CommandContext(t.Context(), testtool.Path(t, "python3"), "-B", "-c", program)
	python.Dir = home
	python.Env = []string{"PYTHONPATH=" + p.command.Environment["PYTHONPATH"], "SPARK_HOME=" + home}
	if out, err := python.CombinedOutput(); err != nil || string(out) != "first 0 added " {
		t.Errorf("got %q, %v", out, err)
	}
}
