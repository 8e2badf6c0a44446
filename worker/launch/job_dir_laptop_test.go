package launch

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
)

// laptopTools is a directory with clusterctl, uv and python3.
type laptopTools string

func newLaptopTools(t *testing.T) laptopTools {
	if testing.Short() {
		t.Skip("long test")
	}
	bin := t.TempDir()
	cache, err := spark.CacheDir()
	scope.Must(t, errors.Join(err, os.Symlink(testtool.File(t, cache+"/uv-0.13.15"), bin+"/uv")))
	python, err := exec.Command(testtool.Path(t, "python3"), "-c", "import sys; print(sys.executable)").Output()
	scope.Must(t, errors.Join(err, os.Symlink(strings.TrimSpace(string(python)), bin+"/python3")))
	if out, err := exec.Command("go", "build", "-o", bin, "../../cmd/clusterctl").CombinedOutput(); err != nil {
		t.Fatalf("build clusterctl: %v\n%s", err, out)
	}
	return laptopTools(bin)
}

// oracleLaptop has two copies of a project. The script runs in "local", and "sent" is packed. So the cluster does not
// get the laptop's output.
type oracleLaptop struct {
	t   *testing.T
	dir string
	env []string
}

func (tools laptopTools) newLaptop(t *testing.T, script string) *oracleLaptop {
	l := &oracleLaptop{t: t, dir: t.TempDir()}
	l.env = []string{"PATH=" + string(tools) + ":/usr/bin:/bin", "HOME=" + l.dir + "/home", "UV_OFFLINE=1",
		"UV_CACHE_DIR=" + l.dir + "/uv", "UV_PYTHON_DOWNLOADS=never", "UV_FIND_LINKS=" + l.dir + "/wheels",
		"FIRESTEEL_PACK_CACHE=" + t.TempDir()}
	l.sh("mkdir home sent archives wheels")
	for _, name := range driverspec.SparkPackages {
		module := strings.ReplaceAll(name, "-", "_")
		info := module + "-2.0.dist-info/"
		workertest.WriteZip(t, l.dir+"/wheels/"+module+"-2.0-py3-none-any.whl", map[string]string{
			info + "METADATA": "Metadata-Version: 2.1\nName: " + name + "\nVersion: 2.0\n", info + "RECORD": "",
			info + "WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"})
	}
	workertest.WriteFile(t, l.dir+"/sent/job.py", script, 0o644)
	l.sh("cd sent\n" + firstProject + "\ncp -a . ../local")
	return l
}

func (l *oracleLaptop) sh(script string) (stdout, stderr string) {
	l.t.Helper()
	var messages strings.Builder
	cmd := exec.CommandContext(l.t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env, cmd.Stderr = l.dir, l.env, &messages
	out, err := cmd.Output()
	if err != nil {
		l.t.Fatalf("%s: %v\n%s", script, err, &messages)
	}
	return string(out), messages.String()
}

// edit also deletes the laptop's bytecode, with which Python would run the old module there.
func (l *oracleLaptop) edit(run int, commands string) {
	l.sh(fmt.Sprintf("N=%d; touch clock; NOW=@$(stat -c %%.9Y clock); rm -rf local/__pycache__\n"+
		"for copy in local sent; do (cd $copy\n%s\n); done", run, commands))
}

// packedProject is the result of clusterctl project pack.
type packedProject struct {
	Archive, Attributes string
	Properties          map[string]string
	script, messages    string
}

func (l *oracleLaptop) pack() (p packedProject) {
	out, messages := l.sh(`cd sent; clusterctl --output json project pack --to "$PWD/../archives" --script job.py .`)
	scope.Must(l.t, json.Unmarshal([]byte(out), &p))
	p.script, p.messages = l.dir+"/sent/job.py", messages
	return p
}

func (l *oracleLaptop) run() map[string]string {
	out, _ := l.sh("cd local; python3 job.py")
	return observed(out)
}

// output returns the files that the script has created, except for caches.
func (l *oracleLaptop) output() map[string]string {
	files := map[string]string{}
	for name, text := range filesBelow(l.t, l.dir+"/local") {
		_, notSent := os.Lstat(filepath.Join(l.dir, "sent", name))
		if notSent != nil && !strings.Contains(name, "__pycache__") {
			files[name] = text
		}
	}
	for name, text := range filesBelow(l.t, l.dir+"/home") {
		if !strings.HasPrefix(name, ".cache/") {
			files["~/"+name] = text
		}
	}
	return files
}

func observed(out string) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(out) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		values[name] = value
	}
	return values
}

func isNamed(excuse, log string) bool {
	return excuse != "" && regexp.MustCompile(excuse).MatchString(log)
}

func filesBelow(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	scope.Must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(text)
		return err
	}))
	return files
}

// situation is how the three runs of a script follow each other. Each has another worker.
type situation struct {
	name      string
	jobDir    string
	schedule  bool
	connect   bool
	lone      bool // the script has no project
	retry     bool // the runs are the attempts of one scheduled run
	oneDriver bool // they are those of a supervised driver, whose project cannot change
	// hosts has the host of each run if there is no shared storage. The cluster grows with the first other host.
	hosts   string
	mayFail bool
	// ends has the state of each run. RUNNING stands for a lost worker, which does not clean up.
	ends [3]fsm.DriverState
}

var (
	allFinish  = [3]fsm.DriverState{fsm.DriverFinished, fsm.DriverFinished, fsm.DriverFinished}
	situations = []situation{
		{name: "lasting", jobDir: "sales", ends: allFinish},
		{name: "schedule", schedule: true,
			ends: [3]fsm.DriverState{fsm.DriverRunning, fsm.DriverFailed, fsm.DriverFinished}},
		{name: "connect", schedule: true, connect: true, ends: allFinish},
		{name: "lone script", schedule: true, lone: true, ends: allFinish},
		{name: "lone client", schedule: true, connect: true, lone: true,
			ends: [3]fsm.DriverState{fsm.DriverRunning, fsm.DriverFailed, fsm.DriverFinished}},
		{name: "lone script on two hosts", schedule: true, connect: true, lone: true, hosts: "aba", mayFail: true,
			ends: allFinish},
		{name: "retry", schedule: true, jobDir: "fresh", retry: true,
			ends: [3]fsm.DriverState{fsm.DriverFailed, fsm.DriverFailed, fsm.DriverFinished}},
		{name: "relaunch", oneDriver: true,
			ends: [3]fsm.DriverState{fsm.DriverRelaunching, fsm.DriverRunning, fsm.DriverFinished}},
		{name: "preemption without shared storage", oneDriver: true, hosts: "aba", mayFail: true,
			ends: [3]fsm.DriverState{fsm.DriverKilled, fsm.DriverKilled, fsm.DriverFinished}},
		{name: "second host", schedule: true, hosts: "aba", mayFail: true, ends: allFinish},
	}
)

// scriptCluster prepares, runs and cleans up drivers with the workers' launch steps. It stands in for the masters.
type scriptCluster struct {
	t *testing.T
	situation
	storage string   // the shared one, or the parent of the local ones
	runs    []string // newest first
	output  fsm.JobOutput
	lastDir string
}

func newScriptCluster(t *testing.T, s situation) *scriptCluster {
	return &scriptCluster{t: t, situation: s, storage: t.TempDir()}
}

// runScript is a java that runs the driver's script, as Spark's PythonRunner does.
const runScript = `while [ $# -gt 0 ] && [ "$1" != org.apache.spark.deploy.worker.DriverWrapper ]; do shift; done
[ $# = 0 ] || exec python3 "$3"`

func (c *scriptCluster) spec(run int, packed packedProject) DriverSpec {
	properties := map[string]string{"spark.archives": strings.TrimPrefix(packed.Attributes+","+packed.Archive, ",")}
	for _, key := range []string{appconf.PythonProjectKey, driverspec.ProjectPathKey, driverspec.ProjectScriptDirKey} {
		properties[key] = packed.Properties[key]
	}
	if c.lone {
		clear(properties)
	}
	if c.jobDir != "" {
		properties[appconf.JobDirKey] = c.jobDir
	}
	spec := clientOf(c.t, "", "", properties)
	spec.Resource, spec.UserDir = "file:"+packed.script, "users/ana"
	spec.HasJobDir, spec.HasJobBase, spec.ServerDir = true, true, notebookDir
	spec.HasOwnDir = true
	if !c.connect {
		spec.Client, spec.ServerDir = nil, ""
		driverspec.CommandOf(&spec.Command).Delete(appconf.ConnectClientKey)
	}
	if spec.RunID = fmt.Sprint("driver-", run); !c.oneDriver {
		spec.ID = spec.RunID
	}
	spec.Supervise, spec.Scheduled, spec.SeveralHosts = c.oneDriver, c.schedule, c.hosts == "" || run > 1
	if c.schedule {
		spec.DefaultJobDir = driverspec.ScheduleJobDir("etl")
	}
	if c.oneDriver || c.retry {
		spec.EarlierRuns = c.runs
	}
	spec.EarlierOutput = c.output
	spec.Retried = c.retry && run < 3
	c.runs = append([]string{spec.RunID}, c.runs...)
	return spec
}

// prepare returns a driver on a new worker. If the test has the privileges, it is that of a managed user.
func (c *scriptCluster) prepare(run int, packed packedProject) (*preparation, error) {
	f := newDrivers(c.t, runScript, func(cfg *DriversConfig) {
		cfg.Env["HOME"], cfg.Env["PATH"] = c.t.TempDir(), "/usr/bin:/bin:"+cfg.Env["PATH"]
		if c.hosts == "" {
			cfg.StorageDir = c.storage
			return
		}
		local := filepath.Join(c.storage, c.hosts[run-1:run])
		cfg.LocalStorage = func() (string, error) { return local, os.MkdirAll(local, 0o755) }
	})
	spec := c.spec(run, packed)
	p := preparationOf(c.t, spec, f.cfg, filepath.Join(f.work, spec.RunID))
	p.driver.amendReport = func(change func(*DriverReport) bool) {
		var report DriverReport
		change(&report)
		c.output = report.Output
	}
	if os.Geteuid() == 0 {
		p.runAs = (&account.Account{Name: "root", User: "ana"}).In(p.dir)
	}
	scope.Must(c.t, os.Mkdir(p.dir, 0o700))
	return p, p.prepare()
}

// run returns what a run has observed, and its log. It then deletes the work directory, as cleanup does.
func (c *scriptCluster) run(run int, packed packedProject) (values map[string]string, log string, err error) {
	p, err := c.prepare(run, packed)
	var out []byte
	if p.endState = fsm.DriverError; err == nil {
		out, err = c.execute(p)
		p.endState = c.ends[run-1]
	}
	if p.endState == fsm.DriverRunning {
		p.jobLock.Close()
	} else {
		p.cleanUp()
	}
	text, _ := os.ReadFile(filepath.Join(p.dir, "stderr")) // a failed launch may have none
	scope.Must(c.t, os.RemoveAll(p.dir))
	return observed(string(out)), string(text), err
}

func (c *scriptCluster) execute(p *preparation) ([]byte, error) {
	spec := p.driver.spec
	spec.Command, c.lastDir = messages.Command(p.command), p.jobDir
	line, err := DriverCommandLine(spec, p.userJar, p.commandConfig())
	if c.connect {
		line, err = p.clientCommandLine()
	}
	scope.Must(c.t, err)
	cmd := exec.CommandContext(c.t.Context(), line.Args[0], line.Args[1:]...)
	cmd.Dir, cmd.Env = p.dir, line.Env
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("script: %v\n%s", err, out)
	}
	return out, nil
}

// retained returns the files in the job directory of the last run that has started.
func (c *scriptCluster) retained() map[string]string {
	files := map[string]string{}
	if !isDir(c.lastDir) {
		return files
	}
	for name, text := range filesBelow(c.t, c.lastDir) {
		if inHome, ok := strings.CutPrefix(name, ".home/"); ok {
			name = "~/" + inHome
		}
		files[name] = text
	}
	return files
}
