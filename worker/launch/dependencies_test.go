package launch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/worker/python/pyenv"
	"github.com/firesteel/firesteel/worker/workertest"
)

func withPython(t *testing.T, c *Config) {
	c.Env["HOME"], c.Env["PIP_CONFIG_FILE"] = os.Getenv("HOME"), os.DevNull
	c.Python = pyenv.New(pyenv.Config{Dir: filepath.Join(t.TempDir(), "python"), Log: workertest.Silent(),
		PythonEnvironments: config.PythonEnvironments{Installer: "pip", Timeout: time.Hour, MaxBytes: 1 << 30},
		Running:            func() func(string) bool { return func(string) bool { return true } }})
}

func TestDriverArchives(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	workertest.WriteZip(t, dir+"/an env.zip", map[string]string{"bin/python": "text"})
	workertest.WriteFile(t, dir+"/bad.tgz", "<html>", 0o644)
	for _, c := range []struct{ archives, problem string }{
		{"file:" + dir + "/an%20env.zip#environment, " + dir + "/an env.zip," + dir + "/*.zip", ""},
		{dir + "/bad.tgz#environment", "not a gzip file"},
		{dir + "/none.zip#environment", "no such file"},
		{dir + "/an env.zip#../environment", "invalid directory name"},
		{dir + "/an env.zip#app.jar", "already has a file"},
	} {
		f := newDrivers(t, `[ "$(cat environment/bin/python 'an env.zip/bin/python')" = texttext ]`, nil)
		spec := driverSpec(t)
		spec.Command.JavaOpts = []string{"-Dspark.archives=" + c.archives}
		f.Start(spec)
		f.expect(fsm.DriverRunning)
		if c.problem == "" {
			f.expect(fsm.DriverFinished)
		} else if r := f.expect(fsm.DriverError); !strings.Contains(r.Message, c.problem) || r.WorkerFault {
			t.Errorf("%s: %+v", c.archives, r)
		}
	}
}

func TestFailedInstallIsNotTheWorkersFault(t *testing.T) {
	t.Parallel()
	const problem = "Python not found on the worker"
	executors := newFixture(t, "", func(c *ExecutorsConfig) { withPython(t, &c.Config) })
	e := spec(t, 0)
	e.Command.Environment = map[string]string{requirementsVariable: "one", pythonVariable: "python0.1"}
	executors.Start(e)
	if r := executors.expect(t, fsm.ExecutorFailed); !strings.Contains(r.Message, problem) ||
		r.WorkerFault || !r.UserFault {
		t.Errorf("executor: %+v", r)
	}
	drivers := newDrivers(t, "", func(c *DriversConfig) { withPython(t, &c.Config) })
	d := driverSpec(t)
	d.Command.JavaOpts = []string{"-D" + appconf.PythonRequirementsKey + "=one", "-Dspark.pyspark.python=python0.1"}
	drivers.Start(d)
	drivers.expect(fsm.DriverRunning)
	if r := drivers.expect(fsm.DriverError); !strings.Contains(r.Message, problem) || r.WorkerFault || r.UserFault {
		t.Errorf("driver: %+v", r)
	}
}

func TestSetProperty(t *testing.T) {
	t.Parallel()
	given := driverspec.Command{JavaOpts: []string{"-Dspark.a=old"},
		Arguments: []string{"url", "jar", driverspec.SparkSubmit, "--conf", "spark.a=old",
			"app.py", "--conf", "spark.b=own"}}
	c := given
	c.Set("spark.a", "1")
	c.Set("spark.b", "2")
	want := []string{"--conf", "spark.a=1", "--conf", "spark.b=2", "app.py", "--conf", "spark.b=own"}
	if !slices.Equal(c.Arguments[3:], want) || !slices.Equal(c.JavaOpts, []string{"-Dspark.a=1", "-Dspark.b=2"}) {
		t.Errorf("got %+v", c)
	}
	if given.Arguments[4] != "spark.a=old" || given.JavaOpts[0] != "-Dspark.a=old" {
		t.Errorf("the original command has changed: %+v", given)
	}
}
