package launch

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/fileattrs"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestRelaunchContinuesInTheDirectoryOfAnOlderWorker(t *testing.T) {
	t.Parallel()
	p := projectDriver(t, t.TempDir(), "assert open('position').read() == 'second run'")
	scope.Must(t, os.CopyFS(p.cfg.StorageDir, fstest.MapFS{
		"users/ana/@runs/driver-1/position": {Data: []byte("first run")},
		"users/ana/@runs/driver-2/position": {Data: []byte("second run")}}))
	scope.Must(t, os.Chmod(filepath.Join(p.cfg.StorageDir, "users/ana"), 0o700))
	spec := &p.driver.spec
	spec.ID, spec.RunID, spec.EarlierRuns = "driver-1", "driver-4", []string{"driver-3", "driver-2", "driver-1"}
	scope.Must(t, enterJobDir(p))
	if log := completeJob(t, p); !strings.Contains(log, "driver-2 (fresh, continued from an earlier run)") {
		t.Errorf("the log does not name the earlier directory:\n%s", log)
	}
}

// onHost returns a run of a schedule on a cluster whose only host has a local storage directory.
func onHost(t *testing.T, root string, earlier fsm.JobOutput) *preparation {
	p := projectDriver(t, "", "open('position', 'a').write('x')")
	p.cfg.LocalStorage, p.cfg.Identity.Host = func() (string, error) { return root, nil }, "h1"
	p.driver.spec.Scheduled, p.driver.spec.DefaultJobDir, p.driver.spec.EarlierOutput = true, "etl", earlier
	return p
}

func TestScheduleFailsUntilItsOutputIsCopiedToANewStorage(t *testing.T) {
	t.Parallel()
	old, shared := t.TempDir(), t.TempDir()
	first := onHost(t, old, fsm.JobOutput{})
	scope.Must(t, enterJobDir(first))
	completeJob(t, first)
	dir, _ := first.recordedJobDir()
	output, err := first.outputIn(dir)
	scope.Must(t, err)
	onShared := func() *preparation {
		p := onHost(t, old, output)
		p.cfg.StorageDir = shared
		return p
	}
	for name, p := range map[string]*preparation{"another host": onHost(t, t.TempDir(), output), "shared": onShared()} {
		err := enterJobDir(p)
		if !errors.Is(err, errEarlierOutput) || !strings.Contains(err.Error(), "@jobs/etl in the local storage of h1") {
			t.Errorf("%s: error = %v, want one with the place of the output", name, err)
		}
	}
	renamed := onShared()
	renamed.driver.spec.DefaultJobDir = "other"
	scope.Must(t, enterJobDir(renamed))

	scope.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(shared, output.Dir)), 0o700))
	scope.Must(t, os.Rename(dir.Path, filepath.Join(shared, output.Dir)))
	scope.Must(t, enterJobDir(onShared()))
	scope.Must(t, enterJobDir(onHost(t, old, output))) // its user has removed the directory there, to start over
}

func TestScheduleFailsAfterTheSharedStorageIsReplaced(t *testing.T) {
	t.Parallel()
	old, replacement := t.TempDir(), t.TempDir()
	var output fsm.JobOutput
	runOn := func(shared string) *preparation {
		p := onHost(t, t.TempDir(), output)
		p.cfg.StorageDir = shared
		return p
	}
	first := runOn(old)
	scope.Must(t, enterJobDir(first))
	completeJob(t, first)
	dir, _ := first.recordedJobDir()
	output, err := first.outputIn(dir)
	scope.Must(t, err)

	err = enterJobDir(runOn(replacement))
	if !errors.Is(err, errEarlierOutput) || !strings.Contains(err.Error(), "@jobs/etl in another shared storage") {
		t.Errorf("error = %v, want one with the place of the output", err)
	}
	scope.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(replacement, output.Dir)), 0o700))
	scope.Must(t, os.Rename(dir.Path, filepath.Join(replacement, output.Dir)))
	scope.Must(t, enterJobDir(runOn(replacement)))
	scope.Must(t, enterJobDir(runOn(old))) // its user has removed the directory there, to start over
}

func TestRunningDriverReportsItsFirstOutput(t *testing.T) {
	t.Parallel()
	p, reported := onHost(t, t.TempDir(), fsm.JobOutput{}), make(chan fsm.JobOutput, 1)
	p.driver.amendReport = func(change func(*DriverReport) bool) {
		var report DriverReport
		change(&report)
		reported <- report.Output
	}
	scope.Must(t, enterJobDir(p))
	defer p.watchOutput()()
	scope.Must(t, scriptOf(t, p).Run())
	if got := <-reported; got.Dir != "users/ana/@jobs/etl" || got.LocalStorage == "" || !got.Lasting {
		t.Errorf("reported output = %+v, want the lasting directory in the local storage", got)
	}
}

// asManagedUser gives a driver a generated account with the test's own UID.
func asManagedUser(t *testing.T, p *preparation) {
	if os.Geteuid() != 0 {
		t.Skip("requires root")
	}
	p.runAs = (&account.Account{Name: "root", User: "ana"}).In(p.dir)
}

func TestLogListsFilesInTheHomeOfADriverWithoutAProject(t *testing.T) {
	t.Parallel()
	p := preparationOf(t, DriverSpec{}, DriversConfig{}, t.TempDir())
	asManagedUser(t, p)
	scope.Must(t, os.CopyFS(p.dir, fstest.MapFS{"etl.py": {}, "archive/input": {}}))
	scope.Must(t, listHome(p))
	scope.Must(t, os.CopyFS(p.dir, fstest.MapFS{"reports/q4.csv": {}, ".state": {}, ".cache/pip/a": {}, ".ivy2/a": {},
		"stdout": {}, "derby.log": {}, "__pycache__/etl.pyc": {}}))
	scope.Must(t, warnOfFilesInHome(p))
	if log := workertest.ReadFile(t, filepath.Join(p.dir, "stderr")); !strings.Contains(log, "Output not retained") ||
		!strings.Contains(log, "~: .state, reports/q4.csv. ") {
		t.Errorf("the log does not list exactly the two saved files:\n%s", log)
	}
}

func TestExecutorSharesTheHomeOfItsDriverButNotItsCaches(t *testing.T) {
	t.Parallel()
	driver := projectDriver(t, t.TempDir(), "")
	asManagedUser(t, driver)
	scope.Must(t, enterJobDir(driver))
	p := &preparation{ctx: t.Context(), cfg: driver.cfg, kind: sparkExecutor, dir: t.TempDir()}
	asManagedUser(t, p)
	for _, name := range []string{projectNameVariable, projectMarkerVariable} {
		p.command.SetEnv(name, driver.command.Get(forExecutors+name))
	}
	scope.Must(t, joinProject(p))
	if cache := p.command.Environment[cacheHomeVariable]; p.runAs.Home != driver.runAs.Home || !isBelow(cache, p.dir) {
		t.Errorf("home = %s, caches = %s; want %s, and the work directory", p.runAs.Home, cache, driver.runAs.Home)
	}

	driver = projectDriver(t, t.TempDir(), "")
	driver.kind = connectClient
	asManagedUser(t, driver)
	scope.Must(t, enterJobDir(driver))
	task := taskOf(t, driver, "import os; print(os.path.expanduser('~'), os.environ['XDG_CACHE_HOME'], end='')")
	task.Env = append(task.Env, "HOME="+task.Dir)
	if out, err := task.CombinedOutput(); string(out) != driver.runAs.Home+" "+task.Dir+"/.cache" {
		t.Errorf("home and caches of a Connect task = %s (%v), want %s and its work directory", out, err,
			driver.runAs.Home)
	}
}

func TestExecutorsOwnCopyOfAProjectGetsItsAttributes(t *testing.T) {
	t.Parallel()
	const project = "firesteel-project-1"
	record := func(project string, modified int64) *fstest.MapFile {
		encoded, err := json.Marshal(fileattrs.Record{Project: project,
			Files: map[string]fileattrs.Attributes{"rates": {Modified: modified, Mode: 0o640}, "removed": {}}})
		scope.Must(t, err)
		return &fstest.MapFile{Data: encoded}
	}
	// The other record is that of a schedule's earlier project, or of a notebook before a touch.
	for selected, other := range map[string]string{"": "firesteel-project-0", fileattrs.DirPrefix + "a": project} {
		p := &preparation{cfg: &Config{}, dir: t.TempDir()}
		scope.Must(t, os.CopyFS(p.dir, fstest.MapFS{project + "/rates": {},
			fileattrs.DirPrefix + "a/" + fileattrs.FileName: record(project, 1700000000_000000005),
			fileattrs.DirPrefix + "b/" + fileattrs.FileName: record(other, 1)}))
		p.importFrom(filepath.Join(p.dir, project), ".:"+selected)
		scope.Must(t, p.customizePython())
		task := exec.CommandContext(t.Context(), testtool.Path(t, "python3"), "-c",
			"import os; s = os.stat('"+project+"/rates'); print(s.st_mtime_ns, oct(s.st_mode), end='')")
		task.Dir = p.dir
		for name, value := range p.command.Environment {
			task.Env = append(task.Env, name+"="+value)
		}
		if out, err := task.CombinedOutput(); string(out) != "1700000000000000005 0o100640" {
			t.Errorf("search path %q: attributes = %s (%v), want those of the record a", selected, out, err)
		}
	}
}

func TestRelaunchAfterAnUnreportedSuccessFindsItsInputConsumed(t *testing.T) {
	t.Parallel()
	const script = `import glob, os
for name in glob.glob("data/*.csv"):
    open("sent", "a").write(name)
    os.remove(name)`
	shared := t.TempDir()
	for _, earlier := range [][]string{nil, {"driver-1"}} {
		p := projectDriver(t, shared, script)
		p.driver.spec.Supervise, p.driver.spec.EarlierRuns, p.endState = true, earlier, fsm.DriverFinished
		scope.Must(t, enterJobDir(p))
		scope.Must(t, scriptOf(t, p).Run())
		scope.Must(t, leaveJobDir(p))
	}
	if got := workertest.ReadFile(t, shared+"/users/ana/@runs/driver-1/sent"); got != "data/in.csv" {
		t.Errorf("sent = %q, want the input once", got)
	}
}

func TestHiddenUploadsAreInTheHomeOfAGeneratedAccount(t *testing.T) {
	t.Parallel()
	p := projectDriver(t, t.TempDir(), `import os
home = os.environ["HOME"]
assert sorted(os.listdir(home)) == [".aws", ".netrc"], os.listdir(home)
assert open(home + "/.netrc").read() + open(home + "/.aws/config").read() == "12"
open(home + "/report", "w").close()`)
	asManagedUser(t, p)
	scope.Must(t, os.CopyFS(p.dir, fstest.MapFS{".netrc": {Data: []byte("1")}, ".aws/config": {Data: []byte("2")},
		".ivy2/a.jar": {}, ".cache/models/a": {}, ".config/uv/receipt": {}}))
	p.command.Set("spark.archives", "file:/aws.zip#.aws,file:/models.zip#.cache/models")
	scope.Must(t, enterJobDir(p))
	script := scriptOf(t, p)
	script.Env = append(script.Env, "HOME="+p.runAs.Home)
	if out, err := script.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	scope.Must(t, leaveJobDir(p))
	if got := filesBelow(t, p.runAs.Home); !maps.Equal(got, map[string]string{"report": ""}) {
		t.Errorf("retained files of the home = %v, want only the report", got)
	}
}
