//go:build realspark

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/scripted"
)

// This file stores settings and job directories with one version, and checks them with another. Its
// drivers are scripted, so it starts no JVM.

// storeSettings stores a setting of the masters, one of the workers, and one of applications.
func (f *fixture) storeSettings(v version) {
	f.Helper()
	f.sh(v, `mkdir storage
		clusterctl settings set spark.deploy.retainedDrivers=77 spark.firesteel.storage.dir=$PWD/storage \
			spark.sql.session.timeZone=Japan spark.sql.shuffle.partitions=17
		clusterctl settings unset spark.sql.shuffle.partitions`)
	for _, m := range f.Masters {
		f.until(v, "grep retainedDrivers "+f.DataDir(m)+"/cluster-settings.json")
	}
}

// checkSettings checks that the cluster has the stored settings, and that the masters have started with theirs.
func (f *fixture) checkSettings(v version) {
	f.Helper()
	f.until(v, "clusterctl settings | grep -E 'retainedDrivers +77 +cluster +m1, m2, m3'")
	f.expect(v, "clusterctl settings", storedTimeZone)
	f.sh(v, "! clusterctl settings | grep shuffle.partitions")
}

const storedTimeZone = `timeZone +Japan`

// projectJob is a running driver with a project.
type projectJob struct {
	id, dir string // dir is its job directory
	process *scripted.Process
}

// packProject and withProject do for the directory "project" what --project does, which needs uv and a Python version.
const (
	packProject = "tar -czf project.tgz -C project .\n"
	withProject = "--archives project.tgz#project --conf " + appconf.PythonProjectKey + "=project "
)

// application returns the arguments of clusterctl for a scripted driver, whose jar is job.jar.
func (f *fixture) application(name string) string {
	f.Helper()
	f.must(os.WriteFile(filepath.Join(f.home, "job.jar"), []byte("jar\n"), 0o644))
	d := f.driver(name)
	arguments := "--class Main --driver-memory 128m --env JAVA_HOME=" + shell.Quote(d.Environment["JAVA_HOME"]) +
		" job.jar"
	for _, arg := range d.Args {
		arguments += " " + shell.Quote(arg)
	}
	return arguments
}

// property returns a system property of a scripted driver, or "".
func (f *fixture) property(process *scripted.Process, key string) string {
	f.Helper()
	commandLine, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", process.PID))
	f.must(err)
	_, rest, _ := strings.Cut(string(commandLine), "\x00-D"+key+"=")
	value, _, _ := strings.Cut(rest, "\x00")
	return value
}

// startProjectJob runs the directory "project" in a job directory.
func (f *fixture) startProjectJob(v version, name, jobDir string) projectJob {
	f.Helper()
	job := projectJob{id: f.sh(v, packProject+"clusterctl driver submit --upload-local --job-dir "+jobDir+" "+
		withProject+f.application(name))}
	f.waitDriver(job.id, "RUNNING")
	var err error
	job.process, err = f.drivers.WaitProcess(f.ctx, name, 1)
	f.must(err)

	if zone := f.property(job.process, "spark.sql.session.timeZone"); zone != "Japan" {
		f.Errorf("time zone of driver %s = %q, want the stored Japan", name, zone)
	}
	job.dir = f.property(job.process, "user.dir")
	if storage := filepath.Join(f.home, "storage"); !strings.HasPrefix(job.dir, storage+"/") {
		f.Fatalf("job directory of driver %s = %q, want one in the stored %s", name, job.dir, storage)
	}
	return job
}

func (f *fixture) finishJob(job projectJob) {
	f.Helper()
	f.must(job.process.Send("exit 0"))
	f.waitDriver(job.id, "FINISHED")
}

// jobDirs are two jobs whose directories have output.
type jobDirs struct {
	lasting projectJob // it has finished
	fresh   projectJob // it is running
}

func (f *fixture) storeJobDirs(v version) jobDirs {
	f.Helper()
	f.sh(v, "mkdir project; cd project; for name in code.py input obsolete state; do echo first >$name; done")
	dirs := jobDirs{lasting: f.startProjectJob(v, "extract", "etl"), fresh: f.startProjectJob(v, "report", "fresh")}
	for _, dir := range []string{dirs.lasting.dir, dirs.fresh.dir} {
		f.sh(v, "cd "+dir+"; echo written | tee output >state")
	}
	f.finishJob(dirs.lasting)
	return dirs
}

// finishFreshJob waits until the worker has left only the output in the fresh directory.
func (f *fixture) finishFreshJob(v version, dirs jobDirs) {
	f.Helper()
	f.finishJob(dirs.fresh)
	f.until(v, "clusterctl logs --stderr "+dirs.fresh.id+" | grep 'storage cp'")
}

// checkJobDirs checks that the worker has told the project's files from the output in both directories: it updates
// them in the lasting directory, and has removed them from the fresh one.
func (f *fixture) checkJobDirs(current version, dirs jobDirs) {
	f.Helper()
	f.sh(current, "clusterctl storage cp -r storage:~/@runs/"+dirs.fresh.id+" fresh")
	f.expect(current, "cd fresh; grep . *", "^output:written\nstate:written$")

	f.sh(current, "cd project; rm obsolete; echo second | tee code.py input >state")
	next := f.startProjectJob(current, "load", "etl")
	f.expect(current, "cd "+dirs.lasting.dir+"; grep . *",
		"^code.py:second\ninput:second\njob.jar:jar\noutput:written\nstate:written$")
	f.finishJob(next)
}
