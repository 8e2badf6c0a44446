//go:build realspark

package commands

import (
	"context"
	"errors"
	"flag"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// TestCommands runs all commands of README.md and docs, or those of some pages by a name such as
// TestCommands/(masters|workers|events). It starts this program again as process 1 of new
// namespaces, whose end is the end of everything that the commands have started.
func TestCommands(t *testing.T) {
	if os.Getpid() != 1 {
		unshare := testtool.Path(t, "unshare")
		testtool.Path(t, "ip")
		if _, err := spark.Default(); errors.Is(err, spark.ErrNoRelease) {
			t.Skip(err)
		}
		args := []string{
			"--map-root-user",
			"--net",
			"--uts",
			"--mount",
			"--pid",
			"--fork",
			"--mount-proc",
			"--kill-child",
		}
		if err := exec.Command(unshare, append(args, "true")...).Run(); err != nil {
			t.Skipf("this machine has no namespaces for users: %v", err)
		}
		cmd := exec.Command(unshare, append(args, os.Args[0], "-test.v", "-test.timeout=20m",
			"-test.run="+flag.Lookup("test.run").Value.String())...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Run(); err != nil {
			t.Error(err)
		}
		return
	}
	m := newMachine(t)
	// A page may use what those before it have started or made.
	m.follow("README.md")
	m.stopServers()
	m.follow("docs/getting-started/start.md")
	m.stopServers()
	m.startOtherMasters()
	for _, page := range clusterPages(t) {
		m.follow(page)
	}
}

// follow runs the commands of a page as a subtest. Without it there is no use in those that come later.
func (m *machine) follow(page string) {
	m.Helper()
	parent := m.T
	ok := parent.Run(strings.TrimSuffix(filepath.Base(page), ".md"), func(t *testing.T) {
		m.T = t
		m.run(page)
	})
	if m.T = parent; !ok {
		m.FailNow()
	}
}

// machine is the machine of a new user: an empty home directory, Spark, Java and Go.
type machine struct {
	*testing.T
	home    string
	env     []string
	servers []*server
}

// setUp makes the addresses and directories of the pages. Its arguments are a directory, and the Spark homes
// with their places.
const setUp = `set -e
ip link set lo up
hostname w1.example
n=10
for host in m1 m2 m3 w1 repo; do
  n=$((n+1)); ip addr add 10.9.0.$n/32 dev lo; echo "10.9.0.$n $host.example $host"
done >"$1/hosts"
echo "127.0.0.1 localhost" >>"$1/hosts"
mount --bind "$1/hosts" /etc/hosts
mount -t tmpfs none /opt
shift
while [ $# -gt 0 ]; do mkdir "$2"; mount --bind "$1" "$2"; shift 2; done`

func newMachine(t *testing.T) *machine {
	t.Helper()
	dir := t.TempDir()
	releases, err := spark.Default()
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"-c", setUp, "sh", dir}
	for _, r := range releases {
		args = append(args, r.Home, "/opt/spark-"+r.Version)
	}
	if out, err := exec.Command("sh", args...).CombinedOutput(); err != nil {
		t.Fatalf("set up the machine: %v\n%s", err, out)
	}
	quick, err := spark.Environment(dir)
	if err != nil {
		t.Fatal(err)
	}
	newest := releases[len(releases)-1]
	goEnv, err := exec.Command("go", "env", "GOROOT", "GOMODCACHE", "GOCACHE", "GOFLAGS", "GOPROXY").Output()
	if err != nil {
		t.Fatal(err)
	}
	g := strings.Split(string(goEnv), "\n")
	bin, err := filepath.Abs(filepath.Join(top, "bin"))
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{T: t, home: filepath.Join(dir, "home")}
	m.env = []string{"HOME=" + m.home, "LANG=C.UTF-8", "TMPDIR=" + dir, "FIRESTEEL_CLASS_DATA=false",
		"SPARK_WORKER_OPTS=-Dspark.firesteel.worker.allowRoot=true", // the tests have no other user
		"PATH=" + strings.Join(
			[]string{bin, filepath.Dir(newest.Python), filepath.Join(g[0], "bin"), "/usr/sbin:/usr/bin:/sbin:/bin"},
			":",
		),
		"GOMODCACHE=" + g[1], "GOCACHE=" + g[2], "GOFLAGS=" + g[3], "GOPROXY=" + g[4]}
	for _, variable := range quick { // of all else there, a new user has nothing
		if strings.HasPrefix(variable, "JAVA_HOME=") || strings.HasPrefix(variable, "SPARK_CONF_DIR=") {
			m.env = append(m.env, variable)
		}
	}
	if err := os.Mkdir(m.home, 0o755); err != nil {
		t.Fatal(err)
	}
	build := m.shell(top, "go build -o bin/ ./cmd/clusterd ./cmd/clusterctl")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	m.serveRepository(dir, newest)
	t.Cleanup(m.stopServers)
	return m
}

const program = `package org.acme;
public class Etl {
  public static void main(String[] args) { System.out.println("done for " + String.join(" ", args)); }
}`

// serveRepository answers http://repo.example with the program of the pages.
func (m *machine) serveRepository(dir string, r spark.Release) {
	m.Helper()
	files := filepath.Join(dir, "repo")
	source := filepath.Join(dir, "Etl.java")
	err := os.WriteFile(source, []byte(program), 0o644)
	if err == nil {
		err = spark.Compile(context.Background(), r, filepath.Join(dir, "classes"), "--release", "8", source)
	}
	if err == nil {
		err = os.Mkdir(files, 0o755)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(files, "etl.py"), []byte("print('done')\n"), 0o644)
	}
	if err == nil {
		err = spark.Pack(filepath.Join(dir, "classes"), filepath.Join(files, "etl.jar"))
	}
	if err != nil {
		m.Fatal(err)
	}
	ln, err := net.Listen("tcp", "10.9.0.15:80")
	if err != nil {
		m.Fatal(err)
	}
	go http.Serve(ln, http.FileServer(http.Dir(files))) //nolint:errcheck // until the namespace ends
}

// startOtherMasters starts m2 and m3. The pages start m1.
func (m *machine) startOtherMasters() {
	m.Helper()
	if out, err := m.shell("", "clusterd keygen >~/gossip.key && chmod 600 ~/gossip.key").CombinedOutput(); err != nil {
		m.Fatalf("%v\n%s", err, out)
	}
	for _, id := range []string{"m2", "m3"} {
		m.start(
			"",
			"clusterd master --insecure --data-dir ~/"+id+" --id "+id+" --host "+id+".example "+
				"--gossip-key-file ~/gossip.key --bootstrap-expect 3 "+
				"--join m1.example:7946,m2.example:7946,m3.example:7946",
			"",
		)
	}
}

// shell returns a command that has not started. Variables that a block exports are there in the next one.
func (m *machine) shell(dir, text string) *exec.Cmd {
	cmd := exec.Command(
		"bash",
		"-c",
		"set -eo pipefail; touch ~/.exported; . ~/.exported\n"+text+"\nexport -p >~/.exported",
	)
	cmd.Env, cmd.Dir = m.env, dir
	if dir == "" {
		cmd.Dir = m.home
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}
