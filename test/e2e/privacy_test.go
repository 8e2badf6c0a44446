//go:build realspark

package e2e

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/wholelines"
)

//go:embed testdata/whoami.py
var whoamiProgram []byte

// whoami matches its output: application, Spark user, then account and PID of the driver and of a task.
var whoami = regexp.MustCompile(`whoami (\S+) (\S+) (\S+) (\d+) (\S+) (\d+)`)

// tenant is a managed user with a token.
type tenant struct {
	*operator
	token, account, home string
	login                *reference.Account // only on the reference deployment
}

// newTenant adds the number-th user of a cluster.
func newTenant(o *operator, number int, name string, flags ...string) *tenant {
	o.Helper()
	var added struct {
		Login    struct{ Token string }
		Warnings []string
	}
	out := o.do(0, append([]string{"users", "add", name, "-o", "json"}, flags...)...)
	o.must(json.Unmarshal([]byte(out), &added))
	if strings.Contains(out, "cannot isolate") {
		o.Fatalf("users add: %s", added.Warnings)
	}
	return &tenant{operator: o, token: added.Login.Token, home: o.TempDir(),
		account: fmt.Sprint("firesteel-", config.DefaultUIDBase+number)}
}

// sh runs a script with clusterctl and a Spark release, and returns its output and whether it has succeeded.
func (u *tenant) sh(r spark.Release, script string) (string, bool) {
	u.Helper()
	if u.login != nil {
		out, err := wholelines.CombinedOutput(u.login.Command(u.ctx, r, script))
		return out, err == nil
	}
	env, err := spark.Environment(u.Cluster.Run.Dir)
	u.must(err)
	c := exec.CommandContext(u.ctx, "bash", "-ec", script)
	c.Env = u.command().Env
	for _, variable := range append(env, r.Env()...) {
		if strings.Contains(variable, "=") {
			c.Env = append(c.Env, variable)
		}
	}
	c.Env = append(c.Env, "FIRESTEEL_TOKEN="+u.token, "XDG_CONFIG_HOME="+u.home,
		"PATH="+filepath.Dir(u.path)+":"+filepath.Join(r.Home, "bin")+":"+os.Getenv("PATH"))
	out, err := wholelines.CombinedOutput(c)
	return out, err == nil
}

func (u *tenant) get(url string) (int, string) {
	u.Helper()
	r, err := http.NewRequestWithContext(u.ctx, http.MethodGet, url, nil)
	u.must(err)
	r.Header.Set("Authorization", "Bearer "+u.token)
	response, err := http.DefaultClient.Do(r)
	u.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	u.must(err)
	return response.StatusCode, string(text)
}

// TestPrivacyOfManagedUsers: with no accounts on the worker and no settings, PySpark runs under a separate
// Unix account for each user, in cluster and in client mode. Logs, files, the secret and the Spark UI of one
// user are closed to another, unless they are shared.
func TestPrivacyOfManagedUsers(t *testing.T) {
	binary := reachableBinary(t)
	s := newMasters(t, cluster.Config{Secure: true, Workers: 1, Cores: 4, Memory: 8192, Homes: suite.releases,
		Binary: binary})
	program, stop := filepath.Join(s.Cluster.Run.Dir, "whoami.py"), filepath.Join(s.Cluster.Run.Dir, "stop")
	s.must(errors.Join(os.Chmod(s.Cluster.Run.Dir, 0o755), os.WriteFile(program, whoamiProgram, 0o644), s.Start()))
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	ports, err := proc.Ports(1)
	s.must(err)
	admin, first, last := s.operator(), suite.releases[0], suite.releases[len(suite.releases)-1]
	admin.do(0, "queues", "enable")
	ana, bob := newTenant(admin, 1, "ana"), newTenant(admin, 2, "bob")
	eve := newTenant(admin, 3, "eve", "--group", "audit")
	must := func(u *tenant, r spark.Release, want bool, script string) string {
		t.Helper()
		out, ok := u.sh(r, script)
		if ok != want {
			t.Fatalf("%s succeeded: %v\n%s", script, ok, out)
		}
		return out
	}

	driver := driverID.FindString(must(ana, first, true, "clusterctl driver submit --priority 3 --spark-version "+
		first.Version+" --total-executor-cores 1 --conf spark.ui.view.acls.groups=audit --conf spark.ui.port="+
		strconv.Itoa(ports[0])+" --conf spark.executor.extraJavaOptions=-Dteam="+privateSetting+
		" --env PYSPARK_PYTHON="+first.Python+" "+program+" "+stop))
	got := whoami.FindStringSubmatch(admin.until("whoami app-", "logs", driver))
	app := got[1]
	if got[2] != "ana" || got[3] != ana.account || got[5] != ana.account {
		t.Errorf("ana's driver prints %q, want the account %s", got[0], ana.account)
	}
	if shown := must(bob, first, true, "clusterctl app show -o json "+app); !strings.Contains(shown, `"priority": 3`) {
		t.Errorf("the application has not inherited the priority of its driver: %s", shown)
	}

	work := s.WorkDir(s.Workers[0])
	private := []string{filepath.Join(work, driver, "stdout"), filepath.Join(work, app, "0", "stderr"),
		"/proc/" + got[4] + "/environ", "/proc/" + got[6] + "/environ"}
	read := "clusterctl run --env LC_ALL=C -- head -qc1 " + strings.Join(private, " ")
	must(ana, first, true, read)
	failures := must(bob, first, false, read)
	denied := strings.Count(failures, "Permission denied")
	hidden := strings.Count(failures, "environ' for reading: No such file")
	if denied != 2 || hidden != 2 {
		t.Errorf("bob's command printed %s, want ana's two files denied and her two processes hidden", failures)
	}

	master, worker := s.Masters[0].Web(), s.Workers[0].Web()
	executorLog, driverLog := "/log/?logType=stderr&executorId=0&appId="+app, "/log/?logType=stdout&driverId="+driver
	for u, want := range map[*tenant]int{ana: http.StatusOK, eve: http.StatusOK, bob: http.StatusForbidden} {
		must(u, first, want == http.StatusOK, "clusterctl logs "+driver)
		for _, url := range []string{master + executorLog, master + driverLog, worker + executorLog, worker + driverLog,
			master + "/proxy/" + app + "/api/v1/applications/" + app + "/environment"} {
			if code, text := u.get(url); code != want {
				t.Errorf("%s gets %s: %d %.200q", u.account, url, code, text)
			}
		}
	}
	driverUI := fmt.Sprint("http://127.0.0.1:", ports[0], "/jobs/")
	for _, url := range []string{driverUI, worker + "/log/?self&logType=out"} {
		if code, text := bob.get(url); code != http.StatusForbidden {
			t.Errorf("bob gets %s: %d %.200q", url, code, text)
		}
	}
	code, text := bob.get(worker + "/json/")
	if !strings.Contains(text, app) || strings.Contains(text, "--driver-url") {
		t.Errorf("bob gets the worker's state: %d %s", code, text)
	}
	tryPrivacyTable(first, ana, bob, newTenant(admin, 4, "olga", "--role", "operator"), driver, app)
	s.must(os.WriteFile(stop, nil, 0o644))
	must(ana, first, true, "clusterctl driver wait "+driver)

	if first.Version != last.Version { // Spark 3 and 4 need different filter classes
		tryClientUI(first, ana, bob, program)
	}
	got = tryClientUI(last, bob, eve, "--conf spark.ui.view.acls=ana "+program)
	if got[5] != bob.account {
		t.Errorf("bob's application prints %q, want the account %s for its task", got[0], bob.account)
	}
	must(ana, last, true, "clusterctl logs "+got[1]+"/0")
	must(eve, last, false, "clusterctl logs "+got[1]+"/0")
	submit := `eval "$(clusterctl env)"; spark-submit --total-executor-cores 1 --conf spark.ui.enabled=false `
	out := must(bob, last, false, submit+"--conf spark.executorEnv.FIRESTEEL_QUEUE=nope "+program)
	if !strings.Contains(out, `queue not found: "nope"`) {
		t.Errorf("the driver's log does not name the unknown queue: %s", out)
	}
}

// TestWorkerThatCannotIsolate: users add and doctor name the worker and the cause.
func TestWorkerThatCannotIsolate(t *testing.T) {
	s := newSecureCluster(t, 1, map[string]string{"spark.firesteel.worker.isolateUsers": "false"})
	s.whole()
	for _, args := range [][]string{{"users", "add", "ana"}, {"doctor", "--no-canary", "-o", "json"}} {
		out, said, _ := s.admin.try(args...)
		if all := out + said; !strings.Contains(all, "1 worker cannot isolate users") ||
			!strings.Contains(all, "w1: spark.firesteel.worker.isolateUsers is false") {
			t.Errorf("%s prints %s", args, all)
		}
	}
}

// reachableBinary returns a clusterd that runs through the script reachable. It skips the test without root.
func reachableBinary(t *testing.T) string {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("only root can run programs as others")
	}
	dir := t.TempDir()
	binary := filepath.Join(dir, "clusterd")
	script := strings.NewReplacer("CLUSTERD", suite.binary, "VIEW", filepath.Join(dir, "home")).Replace(reachable)
	if err := os.WriteFile(binary, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	return binary
}
