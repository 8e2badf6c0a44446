package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/sparkenv"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
)

func writeConf(t *testing.T, script string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "spark-env.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestSparkEnvShapesTheProcess(t *testing.T) {
	t.Parallel()
	secret := "fs-master-" + strings.Repeat("0", 64) + "-aa-bb"
	spark := writeConf(t, "\ufeffumask 077\r\nulimit -n 3000\r\ncd /\r\nset -- other arguments\r\nexec 3>&- 4>&-\r\n"+
		"FIRESTEEL_MASTER_ID=${FIRST}-then-spark\r\necho \"script pid=$$\"\r\nSPARK_PID_DIR=/run/spark\r\n")
	own := writeConf(t, "FIRST=own\nSPARK_CONF_DIR="+spark+"\nUNUSED="+secret+"\n")
	p := startCommand(t, "env", "FIRESTEEL_CONF_DIR="+own, "clusterd", "master", "--host", "other", "--ip", "127.0.0.1",
		"--data-dir", "data", "--bootstrap-expect", "1", "-p", "0", "--webui-port", "0", "--rest-port", "0",
		"--rpc-port", "0", "--gossip-port", "0")
	p.find(`msg="master ready" master=own-then-spark .*(spark://127\.0\.0\.1:\d+)\n`)
	p.find(`msg="setting ignored" name=(SPARK_PID_DIR)`)
	pid := p.find(`script pid=(\d+)`)
	if pid != fmt.Sprint(p.cmd.Process.Pid) {
		t.Errorf("the script ran in process %s, the daemon is %d", pid, p.cmd.Process.Pid)
	}
	for file, want := range map[string]string{"status": `Umask:\s+0077`, "limits": `open files +3000 +3000`,
		"cmdline": `^clusterd\x00master\x00`, "environ": `UNUSED=x+\x00`} {
		text, err := os.ReadFile(filepath.Join("/proc", pid, file))
		if err != nil || !regexp.MustCompile(want).Match(text) {
			t.Errorf("%s does not match %s (%v)", file, want, err)
		}
	}
	if _, err := os.Stat(filepath.Join(p.cmd.Dir, "data")); err != nil {
		t.Errorf("cd in the script has moved the data directory: %v", err)
	}
	p.stop(syscall.SIGTERM)
}

func TestSparkEnvThatExits(t *testing.T) {
	t.Parallel()
	p := startCommand(t, "env", "SPARK_CONF_DIR="+writeConf(t, "exit 0"), "clusterd", "worker", "spark://127.0.0.1:1")
	<-p.ended
	p.find(`clusterd: load .*/spark-env.sh: the script has called (exit)`)
	if code := p.cmd.ProcessState.ExitCode(); code != exitConfig {
		t.Errorf("exit code %d", code)
	}
}

func TestSparkArguments(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"worker spark://m:1 --webui-port 8081 -c 2": "worker --webui-port 8081 --cores 2 spark://m:1",
		"worker --drained m:1 -d=w":                 "worker --drained --work-dir=w m:1",
		"--log-level warn worker m:1 -i h":          "--log-level warn worker --host h m:1",
		"worker -d -c -- -m":                        "worker --work-dir -c -- -m",
		"worker m:1 --port":                         "worker --port",
		"master --host a --ip b -h c":               "master --host a --host b --host c",
		"master ":                                   "master",
		"init a --data-dir d":                       "init a --data-dir d",
		"--log-level":                               "--log-level",
	} {
		got := sparkArguments(newApp(), strings.Split("clusterd "+line, " "))
		if got := strings.Join(got[1:], " "); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestMasterThatIsAloneTakesTheNextPort(t *testing.T) {
	t.Parallel()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	_, port, _ := net.SplitHostPort(busy.Addr().String())
	p := start(t, append(masterArgs("m1", "data"), "--port", port)...)
	if moved := p.find(`flag=--port busy=` + port + ` port=(\d+)`); p.find(`url=spark://\S+:(\d+)\n`) != moved {
		t.Errorf("the URL does not have the port %s", moved)
	}
	p.stop(syscall.SIGTERM)
}

func TestWorkerLeavesTheRPCPortToAMasterOnItsHost(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		master     string
		port, want int
	}{{"127.0.0.1:7077", 7078, 7079}, {"192.0.2.1:7077", 7078, 7078}, {"127.0.0.1:7077", 9000, 9000}} {
		w := config.Worker{Port: c.port, PortMaxRetries: 16}
		if leaveRPCPort(t.Context(), &w, []string{c.master}); w.Port != c.want {
			t.Errorf("%+v: got %d", c, w.Port)
		}
	}
}

func TestSparkEnvSyntax(t *testing.T) {
	t.Parallel()
	load := func(script string) (config.Env, error) {
		env := config.Env{"SPARK_CONF_DIR": writeConf(t, script), "PATH": os.Getenv("PATH")}
		loaded, err := sparkenv.Load(t.Context(), env, "")
		return loaded.Env, err
	}
	for script, valid := range map[string]bool{
		"A=\"open\n": false, "if true; then\n": false, "fi\n": false, "[[ a b ]]\n": false,
		": <<END\n  END\n": false, "case a in @(a|b)) ;; esac\n": false,
		"shopt -s extglob\ncase a in @(a|b)) ;; esac\nshopt -u extglob\n": true,

		"A=$(cat <<END\na\nEND)\n": true, "[[ a == @(a|b) ]]\n": true, "": true,
	} {
		env, err := load("FIRST=set\n" + script + "LAST=set\n(exit 2)")
		if valid && (err != nil || env.Get("LAST") != "set") {
			t.Errorf("%q is not loaded: %v", script, err)
		}
		if !valid && (err != nil || env.Get("FIRST") == "" || env.Get("LAST") != "") {
			t.Errorf("%q is not loaded up to the error: %v", script, err)
		}
		if _, err := load(script + "SPARK_MASTER_OPTS=-Dspark.authenticate=true\n"); valid != (err == nil) ||
			!valid && !strings.Contains(fmt.Sprint(err), "invalid shell syntax: line ") {
			t.Errorf("%q before a security setting: got %v", script, err)
		}
	}
	const secure = "SAFE=-Dspark.ssl.enabled=true\n"
	for script, skipped := range map[string]string{
		secure + "fi\n# spark.authenticate\nSPARK_WORKER_CORES=2\n": "",
		secure + "fi\nSPARK_MASTER_OPTS=$SAFE\n":                    "line 2 would skip spark.ssl.enabled",
		"if true; then\n" + secure + "A=1\n":                        "line 1 would skip spark.ssl.enabled",
		"A='open\nexport _SPARK_AUTH_SECRET=x\n":                    "skip _SPARK_AUTH_SECRET",
		"fi\n. /etc/site.sh\n":                                      "skip source",
		"fi\numask 077\n":                                           "skip umask",
		"fi\nSPARK_CONF_DIR=/etc/spark\n":                           "skip SPARK_CONF_DIR",
	} {
		if _, err := load(script); (err == nil) != (skipped == "") || !strings.Contains(fmt.Sprint(err), skipped) {
			t.Errorf("%q: got %v, want %q", script, err, skipped)
		}
	}
}

// brokenLinkConf returns a conf directory in which, or which itself, is a broken link.
func brokenLinkConf(t *testing.T, name string) string {
	t.Helper()
	root := t.TempDir()
	link := filepath.Join(root, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink("gone", link)); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(root, "conf")
}

var confLinks = []string{"conf/spark-env.sh", "conf/spark-defaults.conf", "conf"}

func TestBrokenConfStopsTheDaemon(t *testing.T) {
	t.Parallel()
	const secure, syntax = "-Dspark.authenticate=true", `spark-env.sh: invalid shell syntax: line \d`
	script := writeConf(t, "A='open\nSPARK_MASTER_OPTS="+secure+"\n")
	causes := map[string]string{
		"SPARK_CONF_DIR=" + script: syntax, "FIRESTEEL_CONF_DIR=" + script: syntax,
		"JAVA_TOOL_OPTIONS=-Da=it's " + secure:   "cannot be ignored because it sets spark.authenticate",
		"_JAVA_OPTIONS=-Dspark.ui.filters=Login": "Remove it from the daemon's _JAVA_OPTIONS",
	}
	for _, name := range confLinks {
		causes["FIRESTEEL_CONF_DIR="+brokenLinkConf(t, name)] = name + " is a broken symbolic link to gone"
	}
	for _, name := range []string{"spark-env.sh", "spark-defaults.conf"} { // Docker's bind mount of a missing file
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		causes["FIRESTEEL_CONF_DIR="+dir] = name + " is a directory"
	}
	for setting, cause := range causes {
		p := startCommand(t, "env", append([]string{setting, "clusterd"}, masterArgs("m1", "d")...)...)
		p.find("(" + cause + ")")
		if <-p.ended; p.cmd.ProcessState.ExitCode() != exitConfig {
			t.Errorf("%s in %s: %v", cause, setting, p.err)
		}
	}
}

// Earlier releases started with each of these.
func TestHarmlessConfDefectsAreWarnings(t *testing.T) {
	t.Parallel()
	javaOpts := t.TempDir()
	if err := os.WriteFile(filepath.Join(javaOpts, "java-opts"), []byte("# don't edit\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	warnings := map[string]string{
		"SPARK_CONF_DIR=" + writeConf(t, "A=1\nB='open\nC=1\n"): `up to a syntax error.*first_skipped_line=2 `,
		"SPARK_CONF_DIR=" + javaOpts:                            `JVM options ignored.*java-opts`,
		"JAVA_TOOL_OPTIONS=-Downer=o'brien":                     `JVM options ignored.*JAVA_TOOL_OPTIONS`,
	}
	for _, name := range confLinks {
		warnings["SPARK_CONF_DIR="+brokenLinkConf(t, name)] = "broken symbolic link.*" + name + " target=gone"
	}
	for setting, warning := range warnings {
		t.Run(warning, func(t *testing.T) {
			t.Parallel()
			p := startCommand(t, "env", append([]string{setting, "clusterd"}, masterArgs("m1", "d")...)...)
			p.find("(WARN.*" + warning + ")")
			p.find(`msg="(master ready)"`)
			p.stop(syscall.SIGTERM)
		})
	}
}

// TestBatchJobNeedsNoGossipKey runs a master and a worker on two hosts, as
// docs/getting-started/spark-standalone.md does.
func TestBatchJobNeedsNoGossipKey(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	network, err := netns.New()
	if errors.Is(err, netns.ErrUnavailable) {
		t.Skip(err)
	}
	must(err)
	defer network.Close()
	run, err := proc.NewRun(t.TempDir())
	must(err)
	defer run.Sweep()
	program, err := exec.LookPath("clusterd")
	must(err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	startUntil := func(name, pattern string, env []string, args ...string) string {
		host, err := network.Host(name)
		must(err)
		p, err := run.Start(host.Place(proc.Config{Name: name, Path: program, Args: args, Env: env}))
		must(err)
		re := regexp.MustCompile(pattern)
		_, err = p.WaitFor(ctx, re)
		must(err)
		return re.FindString(p.Tail(100))
	}
	for i, env := range [][]string{nil, {"SPARK_MASTER_HOST=0.0.0.0"}} {
		url := startUntil(fmt.Sprint("m", i), `spark://.*`, env, "master", "--id", "m1", "--data-dir", t.TempDir(),
			"--bootstrap-expect", "1", "--insecure", "--disk-reserve", "0")
		startUntil(fmt.Sprint("w", i), `session open`,
			[]string{"SPARK_WORKER_OPTS=-Dspark.firesteel.worker.allowRoot=true"},
			"worker", url, "-c", "1", "-m", "1024M", "-d", t.TempDir())
	}
}
