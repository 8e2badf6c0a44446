package launch

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/workertest"
)

// hdfsDriver returns a driver of alice whose Spark home seems to have Hadoop.
func hdfsDriver(t *testing.T) DriverSpec {
	t.Helper()
	s := driverSpec(t)
	s.Owner, s.Resource = "alice", "hdfs://namenode/app.jar"
	workertest.WriteFile(t, filepath.Join(s.SparkHome, "jars", "hadoop-client-api-3.3.4.jar"), "", 0o644)
	return s
}

// The Hadoop JVM runs under the driver's account, without the submitter's options and variables.
func TestHadoopJVMOfADriver(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	const script = `echo "uid=$(id -u) gid=$(id -g) [$FOO$_SPARK_AUTH_SECRET] $(echo "$@" | grep -c agent)"`
	f := newDrivers(t, script, func(c *DriversConfig) {
		c.Accounts, c.Env[auth.SecretVariable] = accountsOf(t), "of-the-cluster"
	})
	s := hdfsDriver(t)
	s.Command.Environment = map[string]string{"FOO": "bar", "JAVA_HOME": "/none"}
	s.Command.JavaOpts, s.Command.ClassPath = []string{"-javaagent:x.jar"}, []string{"/agent.jar"}
	f.Start(s)
	f.expect(fsm.DriverRunning)
	if r := f.expect(fsm.DriverError); !strings.HasSuffix(r.Message, fmt.Sprintf("uid=%d gid=%[1]d [] 0", alice)) {
		t.Errorf("got %q", r.Message)
	}
}

// The driver's account cannot inspect a JVM that holds secrets of the worker.
func TestPrivateHadoopJVM(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pid")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(pipe, 0o666); err != nil {
		t.Fatal(err)
	}
	for secret, readable := range map[string]bool{"": true, "s3cr3t": false} {
		script := `case "$*" in *HadoopFetch) echo $$ >` + pipe + `; exec sleep 600 ;; esac`
		f := newDrivers(t, script, func(c *DriversConfig) {
			c.Accounts = accountsOf(t)
			c.Fetch = fetch.New(fetch.Config{SystemProperties: map[string]string{"password": secret}}).Fetch
		})
		s := hdfsDriver(t)
		f.Start(s)
		f.expect(fsm.DriverRunning)
		pid, err := os.ReadFile(pipe)
		if err != nil {
			t.Fatal(err)
		}
		proc := "/proc/" + strings.TrimSpace(string(pid))
		open := exec.Command("sh", "-c", ": <"+proc+"/environ")
		open.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: alice, Gid: alice}}
		if out, err := open.CombinedOutput(); (err == nil) != readable {
			t.Errorf("with secret %q: %v %s", secret, err, out)
		}
		f.Kill(s.RunID, "asked")
		f.expect(fsm.DriverKilled)
		if _, err := os.Stat(proc); err == nil {
			t.Error("the JVM outlives its driver")
		}
	}
}

func TestUnreadableSiteFile(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	f := newDrivers(t, "exit 0", func(c *DriversConfig) { c.Accounts = accountsOf(t) })
	s := hdfsDriver(t)
	conf := filepath.Join(s.SparkHome, "conf")
	workertest.WriteFile(t, filepath.Join(conf, "core-site.xml"), "<configuration/>", 0o644)
	if err := os.Chmod(conf, 0o750); err != nil {
		t.Fatal(err)
	}
	f.Start(s)
	f.expect(fsm.DriverRunning)
	if r := f.expect(fsm.DriverError); !strings.Contains(r.Message, "core-site.xml is not readable by the driver's") {
		t.Errorf("got %q", r.Message)
	}
}
