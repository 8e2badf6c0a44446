//go:build wine

package windows

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

func TestClusterctlOnWindows(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	run, err := proc.NewRun("")
	must(t, err)
	t.Cleanup(func() {
		if run.Sweep(); t.Failed() {
			t.Log("logs are in", run.Dir)
		} else {
			_ = os.RemoveAll(run.Dir)
		}
	})
	run.FailOnCrash(t)
	admin := newLaptop(ctx, t, run)
	c := startCluster(ctx, t, run)

	admin.write(t, "token.txt", asPowerShellSaves(c.Secrets.Admin+"\n"))
	admin.ctl(t, `\AppData\Local\firesteel\login.json`, "login", "-a", c.Masters[0].RPC(), "--token-file", "token.txt")
	t.Run("administration", func(t *testing.T) { testAdministration(t, admin) })
	t.Run("Linux-only commands", func(t *testing.T) { testLinuxOnly(t, admin) })
	t.Run("env", func(t *testing.T) { testEnv(t, admin, c) })
	t.Run("schedules", func(t *testing.T) { testSchedules(t, admin) })
	t.Run("submission", func(t *testing.T) { testSubmission(t, admin) })
	t.Run("interrupt", func(t *testing.T) { testInterrupt(t, admin) })
}

func startCluster(ctx context.Context, t *testing.T, run *proc.Run) *cluster.Cluster {
	must(t, os.Chmod(run.Dir, 0o755)) // for the accounts of managed users
	release, err := spark.Find(spark.DefaultVersions[0])
	must(t, err)
	clusterd, err := cluster.Build(ctx, run.Dir)
	must(t, err)
	c, err := cluster.New(cluster.Config{Binary: clusterd, Run: run, Secure: true, Masters: 1, Workers: 1,
		Homes: []spark.Release{release}, MasterArgs: cluster.ConnectArgs})
	must(t, err)
	must(t, c.Start())
	_, err = c.WaitWhole(ctx)
	must(t, err)
	return c
}

// asPowerShellSaves returns text as the > of Windows PowerShell 5 writes it: UTF-16 with a byte order mark and CRLF.
func asPowerShellSaves(text string) string {
	var raw []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))) {
		raw = binary.LittleEndian.AppendUint16(raw, unit)
	}
	return string(raw)
}

func testAdministration(t *testing.T, admin *laptop) {
	admin.ctl(t, "m1", "status")
	admin.ctl(t, "ALIVE", "worker", "list")
	admin.write(t, "queues.yaml", asPowerShellSaves("queues:\n  - name: etl\n"))
	admin.ctl(t, "etl", "queues", "apply", `C:\queues.yaml`)
	admin.ctl(t, "etl", "queues", "list")
	admin.ctl(t, "", "snapshot", "save", `C:\backup.snap`)
	admin.ctl(t, "", "snapshot", "save", "--force", `C:\backup.snap`)
	admin.ctl(t, "", "snapshot", "inspect", `C:\backup.snap`)
	admin.ctl(t, "logs/queues.yaml", "debug", "--log", `C:\queues.yaml`, `C:\bundle.tar.gz`)

	token := regexp.MustCompile(`fs-user-[-\w]+`).FindString(admin.ctl(t, "fs-user-", "users", "add", "ana"))
	var saved struct{ Masters []string }
	logins, _ := filepath.Glob(filepath.Join(admin.drive, "users/*/AppData/Local/firesteel/login.json"))
	if len(logins) != 1 {
		t.Fatalf("logins: %q", logins)
	}
	text, err := os.ReadFile(logins[0])
	must(t, err)
	must(t, json.Unmarshal(text, &saved))
	// Wine derives the mode from the access control list, and gives the rights of the owner to its group.
	if info, err := os.Stat(logins[0]); err != nil || info.Mode().Perm()&0o007 != 0 {
		t.Errorf("the login is not private: %v, error %v", info, err)
	}
	ana := admin.with(`XDG_CONFIG_HOME=C:\ana`)
	login := ana.command("clusterctl", "login", "-a", saved.Masters[0])
	login.Stdin = strings.NewReader("\ufeff" + token + "\r\n")
	if out, err := login.CombinedOutput(); err != nil || !strings.Contains(string(out), "| Invoke-Expression") {
		t.Fatalf("login: %v\n%s", err, out)
	}
	ana.ctl(t, "ana, ", "whoami")
	ana.expect(t, 1, "", "clusterctl", "users", "add", "bob")
	ana.ctl(t, "", "logout")
	if exists(filepath.Join(admin.drive, "ana/firesteel/login.json")) {
		t.Error("logout has kept the login")
	}
}

func testLinuxOnly(t *testing.T, l *laptop) {
	l.expect(t, 255, "run requires Linux", "clusterctl", "run", "--", "true")
	l.expect(t, 2, "raft info requires Linux", "clusterctl", "raft", "info", `C:\data`)
	l.expect(t, 2, "--data-dir requires Linux", "clusterctl", "snapshot", "save", "--data-dir", `C:\data`, "x.snap")
	l.expect(t, 2, "--credentials requires Linux", "clusterctl", "--credentials", `C:\data`, "status")
}

func testEnv(t *testing.T, l *laptop, c *cluster.Cluster) {
	l.write(t, "José's conf/spark-defaults.conf", asPowerShellSaves("spark.master local\nspark.app.name mine\n"))
	l.write(t, "José's conf/spark-env.cmd", "set OWN_SCRIPT=ran\r\n")
	l = l.with(`SPARK_CONF_DIR=C:\José's conf`)
	l.ctl(t, `$env:FIRESTEEL_USER_SPARK_CONF_DIR = 'C:\Jos' + [char]0xE9 + '''s conf';`, "env")
	l.expect(t, 2, "throw ", "clusterctl", "env", "--timeout", "0s")

	var variables map[string]string
	must(t, json.Unmarshal([]byte(l.ctl(t, "", "env", "--connect", "-o", "json")), &variables))
	defaults := filepath.Join(l.onLinux(variables["SPARK_CONF_DIR"]), "spark-defaults.conf")
	p, err := config.ReadPropertiesFile(defaults)
	must(t, err)
	if p["spark.master"] != c.URL() || p["spark.app.name"] != "mine" || p["spark.authenticate.secret"] == "" {
		t.Errorf("properties: %v", p)
	}
	if !strings.HasPrefix(variables["SPARK_REMOTE"], "sc://") ||
		variables["SPARK_CONNECT_AUTHENTICATE_TOKEN"] != c.Secrets.Admin {
		t.Errorf("variables: %v", variables)
	}

	for name, value := range variables {
		l = l.with(name + "=" + value)
	}
	release, err := spark.Find(spark.DefaultVersions[0])
	must(t, err)
	loader := "Z:" + strings.ReplaceAll(release.Home, "/", `\`) + `\bin\load-spark-env.cmd`
	l.write(t, "load.cmd", "@call \""+loader+"\"\r\n@set\r\n")
	loaded := l.expect(t, 0, "OWN_SCRIPT=ran", "cmd", "/c", `C:\load.cmd`)
	if strings.Contains(loaded, c.Secrets.Admin) || strings.Contains(loaded, "SPARK_REMOTE=sc:") {
		t.Errorf("Spark's scripts keep the variables of Spark Connect:\n%s", loaded)
	}
	l.ctl(t, `$env:SPARK_CONF_DIR = 'C:\Jos'`, "env", "--unset")
}

func testSchedules(t *testing.T, l *laptop) {
	l.write(t, "nightly/etl.py", "print('nightly')\r\n")
	create := []string{"schedule", "create", "tokyo", "--cron", "30 2 1 1 *", "--time-zone", "Asia/Tokyo"}
	l.ctl(t, "02:30 JST", append(create, `nightly\etl.py`)...)
	l.ctl(t, "", "schedule", "create", "shared", "--cron", "30 2 1 1 *", "--upload-local=false", "/opt/jobs/etl.py")
	l.ctl(t, "file:/opt/jobs/etl.py", "schedule", "export")
	l.write(t, "nightly/all.yaml", asPowerShellSaves("schedules:\n  - name: berlin\n    cron: 30 2 1 1 *\n"+
		"    timeZone: Europe/Berlin\n    app: etl.py\n"))
	l.ctl(t, "berlin", "schedule", "apply", `C:\nightly\all.yaml`)
	if exported := l.ctl(t, "Europe/Berlin", "schedule", "export"); strings.Contains(exported, `\`) {
		t.Errorf("a backslash has reached the cluster:\n%s", exported)
	}
}

const application = `from pyspark import SparkContext, SparkFiles
import helper
sc = SparkContext()
def read(name):
    with open(SparkFiles.get(name)) as f:
        return helper.twice(int(f.read()))
print("sum", sc.parallelize(["a.txt", "b.txt", "c.txt"], 1).map(read).sum(), sc.appName)
`

func testSubmission(t *testing.T, l *laptop) {
	for name, content := range map[string]string{
		"my jobs/etl.py":        strings.ReplaceAll(application, "\n", "\r\n"),
		"my jobs/lib/helper.py": "def twice(n): return 2 * n\r\n",
		"data/a.txt":            "1", "data/b.txt": "2", "other/c.txt": "18",
		"job.conf":     asPowerShellSaves("spark.app.name café\nspark.submit.pyFiles C:/my jobs/lib/helper.py\n"),
		"escaped.conf": `spark.files C:\data\a.txt`,
	} {
		l.write(t, name, content)
	}
	submit := func(code int, want string, args ...string) string {
		t.Helper()
		return l.expect(t, code, want, append([]string{"clusterctl", "driver", "submit"}, args...)...)
	}
	submit(2, `workers cannot read C:\my jobs\etl.py: add --upload-local`, `my jobs\etl.py`)
	submit(2, "a backslash is an escape character", "--upload-local", "--properties-file", "escaped.conf", "x.py")
	submit(0, "sum 42 café", "--upload-local", "--follow", "--properties-file", "job.conf",
		"--files", `data\*.txt,file:///C:/other/c.txt`, `C:\my jobs\etl.py`)
	id := regexp.MustCompile(`driver-\d+-\d+`).FindString(l.ctl(t, "FINISHED", "driver", "list", "--all"))
	l.ctl(t, "sum 42 café", "logs", id)
}

// testInterrupt relies on Wine, which turns SIGINT into the console's Ctrl-C event.
func testInterrupt(t *testing.T, l *laptop) {
	// Without the full path, Wine starts the program as a child of start.exe, which would get the signal.
	cmd := l.command(`C:\windows\system32\clusterctl.exe`, "driver", "submit", "--follow", "--kill-on-interrupt",
		"--label", "absent", "/opt/jobs/etl.py")
	stderr, err := cmd.StderrPipe()
	must(t, err)
	must(t, cmd.Start())
	var all string
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		if all += lines.Text() + "\n"; strings.Contains(lines.Text(), "submitted driver-") {
			must(t, cmd.Process.Signal(os.Interrupt))
		}
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 130 || !strings.Contains(all, "killing driver-") {
		t.Errorf("%v:\n%s", err, all)
	}
}
