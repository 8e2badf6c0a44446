//go:build realspark

package packaging

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// root is a directory with as much of a Debian as dpkg and systemd-analyze look at.
type root struct {
	*testing.T
	dir string
}

func newRoot(t *testing.T) root {
	t.Helper()
	for _, tool := range []string{"dpkg", "systemd-analyze", "systemd-sysusers", "unshare", "ip", "mandoc", "zsh"} {
		testtool.Path(t, tool)
	}
	if os.Getuid() != 0 {
		t.Skip("dpkg needs root")
	}
	r := root{t, t.TempDir()}
	r.write("var/lib/dpkg/status", "Package: systemd\nStatus: install ok installed\nArchitecture: all\nVersion: 252\n"+
		"Maintainer: none\nDescription: none\n")
	r.write("var/lib/dpkg/info/systemd.list", "")
	r.write("var/lib/dpkg/updates/.keep", "")
	if err := os.CopyFS(r.path("usr/lib/systemd"), os.DirFS("/lib/systemd")); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r root) path(name string) string { return filepath.Join(r.dir, name) }

func (r root) write(name, text string) {
	r.Helper()
	err := os.MkdirAll(filepath.Dir(r.path(name)), 0o755)
	if err == nil {
		err = os.WriteFile(r.path(name), []byte(text), 0o644)
	}
	if err != nil {
		r.Fatal(err)
	}
}

func (r root) read(name string) string {
	r.Helper()
	text, err := os.ReadFile(r.path(name))
	if err != nil {
		r.Fatal(err)
	}
	return string(text)
}

func (r root) exists(name string) bool { _, err := os.Stat(r.path(name)); return err == nil }

func (r root) command(name string, args ...string) string {
	r.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		r.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// TestPackage builds the Debian package, and installs, upgrades, starts and removes it.
func TestPackage(t *testing.T) {
	r := newRoot(t)
	const install = "../scripts/install"
	deb := r.build("0~test")[0]

	r.command(install, "--root", r.dir, deb)
	r.command("systemd-analyze", "verify", "--root="+r.dir, "firesteel-master.service", "firesteel-worker.service")
	for _, user := range []string{"firesteel", "firesteel-worker"} {
		if users := "\n" + r.read("etc/passwd"); !strings.Contains(users, "\n"+user+":") {
			t.Errorf("there is no user %s: %s", user, users)
		}
	}
	r.checkDataDirectory()
	r.checkNeedrestart()
	r.checkManPages("usr/share/man/man1/clusterctl.1.gz", "usr/share/man/man8/clusterd.8.gz")
	r.checkCompletions("usr/bin", "usr/share/bash-completion/completions/clusterctl",
		"usr/share/zsh/vendor-completions")
	contents := r.command("dpkg", "--contents", deb)
	for _, file := range []string{"reference/settings.md", "docs/operations/production.md", "THIRD_PARTY_NOTICES"} {
		if !strings.Contains(contents, "doc/firesteel/"+file) {
			t.Errorf("%s is not in the package", file)
		}
	}

	for _, name := range []string{"master.conf", "worker.conf"} {
		if info, err := os.Stat(filepath.Join(r.dir, "etc/firesteel", name)); err != nil || info.Mode() != 0o600 {
			t.Errorf("%s holds a token, and is not private: %v, %v", name, info, err)
		}
	}
	const conf = "etc/firesteel/master.conf"
	own := strings.ReplaceAll(r.read(conf), "=m1\n", "=mine\n")
	r.write(conf, own)
	const connect = "etc/firesteel/connect.conf"
	if !strings.Contains(r.read(connect), "\nFIRESTEEL_CONNECT_PORT=15002\n") {
		t.Error("a new installation does not serve Spark Connect")
	}
	const initial = "etc/firesteel/initial-defaults.conf"
	r.checkInitialDefaults(initial)
	for _, name := range []string{connect, initial} { // as in a version without them
		if err := os.Remove(r.path(name)); err != nil {
			t.Fatal(err)
		}
	}
	r.command(install, "--root", r.dir, deb)
	if r.read(conf) != own || r.exists(connect) || r.exists(initial) {
		t.Error("an upgrade has changed the configuration")
	}
	r.start()
	r.followRunbook()

	r.command(install, "--root", r.dir, "--uninstall")
	if r.exists("usr/bin/clusterd") || !r.exists(conf) {
		t.Error("--uninstall has to remove the programs, and to keep the configuration")
	}
	r.write(connect, "")
	r.write(initial, "")
	r.command(install, "--root", r.dir, "--purge")
	if r.exists(conf) || r.exists(connect) || r.exists(initial) || !r.exists("var/lib/firesteel/master") {
		t.Error("--purge has to remove the configuration, and to keep the data")
	}
}

// checkInitialDefaults checks the settings of a first installation, and that both daemons accept them.
func (r root) checkInitialDefaults(file string) {
	r.Helper()
	env := config.Env{"FIRESTEEL_CONF_DIR": filepath.Dir(r.path(file)), "SPARK_LOCAL_IP": "127.0.0.1"}
	master, err := config.LoadMaster(config.MasterFlags{}, env)
	if err != nil || !master.Site.ForDrivers {
		r.Errorf("the drivers of a new installation do not get the site's defaults: %v", err)
	} else if !master.CountNonHeapMemory {
		r.Error("a new installation does not count non-heap memory")
	}
	worker, err := config.LoadWorker(config.WorkerFlags{}, env)
	if err != nil || !slices.Equal(worker.LocalDirs, []string{"/var/lib/firesteel/worker/scratch"}) {
		r.Errorf("a new installation has the scratch space %q: %v", worker.LocalDirs, err)
	}
	if worker.Isolation.PrivateView || !worker.Isolation.HideProcesses {
		r.Error("a new installation must hide processes, and use the host's /tmp")
	}
	rolling := config.LogRolling{Strategy: config.RollBySize, MaxSize: 128 << 20, MaxRetainedFiles: 7}
	if worker.Logs != rolling {
		r.Errorf("log rotation of a new installation = %+v, want %+v", worker.Logs, rolling)
	}
	if !worker.Isolation.MemoryLimitAuto || worker.Isolation.MemoryBurst != 4 {
		r.Errorf("a new installation does not lend memory: %+v", worker.Isolation)
	}
}

// checkNeedrestart evaluates the exclusion, which is Perl. It must keep the host's other exclusions.
func (r root) checkNeedrestart() {
	r.Helper()
	const script = `our %nrconf = (override_rc => {"^dbus" => 0}); defined(do shift) or die "$@ $!";
		my $rules = $nrconf{override_rc};
		for my $unit (@ARGV) { print "$unit " if grep { "$unit.service" =~ $_ && !$rules->{$_} } keys %$rules }`
	got := r.command("perl", "-e", script, r.path("etc/needrestart/conf.d/firesteel.conf"),
		"cron", "dbus", "firesteel-master", "firesteel-worker")
	if want := "dbus firesteel-master firesteel-worker"; strings.TrimSpace(got) != want {
		r.Errorf("needrestart excludes %q, want %q", got, want)
	}
}

// checkDataDirectory checks that the user firesteel can run clusterd init before the first start.
func (r root) checkDataDirectory() {
	r.Helper()
	info, err := os.Stat(r.path("var/lib/firesteel/master"))
	if err != nil {
		r.Fatal(err)
	}
	uid := info.Sys().(*syscall.Stat_t).Uid
	if !strings.Contains(r.read("etc/passwd"), fmt.Sprintf("firesteel:x:%d:", uid)) || info.Mode().Perm() != 0o700 {
		r.Errorf("the master's data directory has the owner %d and the mode %v", uid, info.Mode())
	}
}

// start runs what the units run, with the example configuration, in a network of its own.
func (r root) start() {
	r.Helper()
	release, err := spark.Default()
	if err != nil {
		r.Skip(err)
	}
	java, err := spark.JavaHome()
	if err != nil {
		r.Fatal(err)
	}
	printed := r.command(r.path("usr/bin/clusterd"), "init", "--data-dir", r.path("var/lib/firesteel/master"),
		"--id", "mine", "127.0.0.1")
	token := regexp.MustCompile(`FIRESTEEL_TOKEN=fs-worker-\S+`).FindString(printed)
	if token == "" {
		r.Fatalf("clusterd init prints no token for workers:\n%s", printed)
	}
	const script = `ip link set lo up
cd "$1"
unit() ( # unit NAME: EnvironmentFile and ExecStart as systemd reads them, with all paths below this root
  sed "s#=/\(etc\|var\)#=$PWD/\1#" etc/firesteel/$1.conf >$1.env
  set -a; . ./$1.env; set +a
  eval "exec $(sed -n '/^ExecStart=/,/[^\\]$/p' usr/lib/systemd/system/firesteel-$1.service |
    sed "s#^ExecStart=#$PWD#; s# /var# $PWD/var#")"
)
unit master & unit worker & wait`
	r.write("etc/firesteel/worker.conf", strings.ReplaceAll(r.read("etc/firesteel/worker.conf"), "/opt/spark",
		release[0].Home)+token+"\n")
	cmd := exec.Command("unshare", "--net", "--pid", "--fork", "--kill-child", "sh", "-c", script, "sh", r.dir)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "JAVA_HOME=" + java, "FIRESTEEL_CLASS_DATA=false",
		"SPARK_WORKER_OPTS=-Dspark.firesteel.worker.allowRoot=true"} // systemd runs it as User=firesteel-worker
	output, w := io.Pipe()
	cmd.Stdout, cmd.Stderr = w, w
	if err := cmd.Start(); err != nil {
		r.Fatal(err)
	}
	timer := time.AfterFunc(2*time.Minute, func() { w.Close() })
	defer func() {
		timer.Stop()
		_ = cmd.Process.Signal(syscall.SIGKILL)
		output.Close()
		_ = cmd.Wait()
	}()
	missing, seen := []string{"master ready", "worker ready", "session open"}, ""
	for lines := bufio.NewScanner(output); len(missing) > 0 && lines.Scan(); {
		seen += lines.Text() + "\n"
		missing = slices.DeleteFunc(missing, func(m string) bool { return strings.Contains(lines.Text(), m) })
	}
	if len(missing) > 0 {
		r.Errorf("no %v:\n%s", missing, seen)
	}
}
