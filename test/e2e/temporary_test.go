//go:build realspark

package e2e

import (
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

//go:embed testdata/temporary.py
var temporaryProgram []byte

// worked matches its output: the PID and the temporary directory of the driver, and of a task.
var worked = regexp.MustCompile(`worked 3 (\d+) (\S+) 3 (\d+) (\S+)`)

// TestPrivateView: another user's job finds no upload, temporary file or process of a PySpark
// application, while its own driver and executors share files that outlast them.
func TestPrivateView(t *testing.T) { tryTemporaryFiles(t, true) }

// TestPrivateTemporaryFiles: the same holds with the settings of a first installation.
func TestPrivateTemporaryFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("starts two more JVMs")
	}
	tryTemporaryFiles(t, false)
}

func tryTemporaryFiles(t *testing.T, view bool) {
	base := t.TempDir()
	scratch := filepath.Join(base, strings.Repeat("too-long-for-a-socket-", 4))
	s := newMasters(t, cluster.Config{Secure: true, Masters: 1, Workers: 1, Cores: 3, Memory: 8192,
		Homes: suite.releases, Binary: reachableBinary(t), Env: []string{"TMPDIR=", "SPARK_LOCAL_DIRS=" + scratch},
		Properties: map[string]string{"spark.firesteel.worker.privateView": fmt.Sprint(view),
			"spark.firesteel.worker.hideProcesses": fmt.Sprint(!view)}})
	code, stop, mark := t.TempDir(), filepath.Join(s.Cluster.Run.Dir, "stop"), "mark-"+rand.Text()
	s.must(errors.Join(os.Chmod(filepath.Dir(base), 0o755), os.Chmod(s.Cluster.Run.Dir, 0o755),
		os.WriteFile(filepath.Join(code, "temporary.py"), temporaryProgram, 0o644),
		os.WriteFile(filepath.Join(code, "helper.py"), fmt.Appendf(nil, "MARK = %q\n", mark), 0o600), s.Start()))
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	admin, release := s.operator(), suite.releases[len(suite.releases)-1]
	ana, bob := newTenant(admin, 1, "ana"), newTenant(admin, 2, "bob")
	run := func(u *tenant, script string) string {
		out, _ := u.sh(release, "clusterctl run -- sh -c "+shell.Quote(script+"; echo done"))
		if !strings.Contains(out, "done\n") {
			t.Fatalf("%s: %s", script, out)
		}
		return out
	}

	driver, ok := ana.sh(release, "cd "+code+"; clusterctl driver submit --upload-local --py-files helper.py "+
		"--total-executor-cores 1 --conf spark.ui.enabled=false --conf spark.python.unix.domain.socket.enabled=true "+
		"--spark-version "+release.Version+" --env PYSPARK_PYTHON="+release.Python+" temporary.py "+stop+" 2>/dev/null")
	if driver = strings.TrimSpace(driver); !ok {
		t.Fatal(driver)
	}
	got := worked.FindStringSubmatch(admin.until("worked 3", "logs", driver))
	if (got[2] == "/tmp") != view || got[4] != got[2] {
		t.Errorf("the application prints %q", got[0])
	}
	found, _ := exec.Command("grep", "-rlF", mark, scratch).Output()
	files := strings.Fields(string(found))
	if !strings.Contains(string(found), "/localPyFiles-") || !strings.Contains(string(found), "/"+mark) {
		t.Fatalf("the upload and the temporary files are not in the scratch space: %q", files)
	}
	read := "cat " + strings.Join(files, " ") + " " + got[2] + "/" + mark + " /var/tmp/" + mark + " /dev/shm/" + mark
	if out := run(bob, read+" 2>/dev/null"); strings.Contains(out, mark) {
		t.Errorf("bob's job reads ana's files: %s", out)
	}
	processes := "ls -d /proc/" + got[1] + " /proc/" + got[3] + " 2>/dev/null"
	if out := run(ana, processes); strings.Count(out, "/proc/") != 2 {
		t.Errorf("ana's job does not see her processes: %s", out)
	}
	if out := run(bob, processes); strings.Contains(out, "/proc/") {
		t.Errorf("bob's job sees %q of ana's processes", out)
	}
	report, _, _ := admin.try("doctor", "--no-canary", "-o", "json")
	if !regexp.MustCompile(`"private view",\s*"inEffect": ` + fmt.Sprint(view)).MatchString(report) {
		t.Errorf("doctor reports %s", report)
	}

	admin.do(0, "driver", "kill", driver)
	admin.until("KILLED", "driver", "show", driver)
	if out := run(ana, "cat "+got[2]+"/saved-*/out/part-*"); !strings.Contains(out, "row\n") {
		t.Errorf("the output has not outlasted the application: %s", out)
	}
	const warning = "files not visible to the driver"
	if apps := admin.do(0, "app", "list", "--all", "-o", "json"); strings.Contains(apps, warning) {
		t.Errorf("a cluster-mode application has a warning: %s", apps)
	}
	if view && !testing.Short() {
		if out, ok := bob.sh(release, useCluster+"spark-submit --total-executor-cores 1 "+code+
			"/temporary.py client"); !ok {
			t.Fatal(out)
		}
		admin.until(warning+`: \"/tmp/of-a-task\"`, "app", "list", "--all", "-o", "json")
	}
}
