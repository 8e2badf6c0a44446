//go:build realspark

package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/scripted"
)

// Each release with schedules stores secrets, a webhook with an undelivered message, a paused schedule, and one with
// an upload and a failed run. After the upgrade, the message arrives, and the next run has the upload and the
// secrets, and reports the recovery.
func TestSchedulesAndSecretsSurviveAnUpgrade(t *testing.T) {
	t.Parallel()
	const firstFormat = 6
	for _, commit := range released.Commits()[firstFormat-1:] {
		t.Run(released.Short(commit), func(t *testing.T) { testSchedulesAndSecrets(t, commit) })
	}
}

func testSchedulesAndSecrets(t *testing.T, commit string) {
	old, current := versions(t, commit)
	var upgraded atomic.Bool
	events := make(chan string, 100)
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m view.Message
		if !upgraded.Load() || r.URL.Path != "/hook" || json.NewDecoder(r.Body).Decode(&m) != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		events <- m.Event
	}))
	defer chat.Close()
	f := newFixture(t, old, cluster.Config{Masters: 1, Workers: 1, Secure: true, MasterArgs: frequentSnapshots,
		Properties: oneAccount()})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	f.sh(old, "clusterctl webhook set chat "+chat.URL+"/hook\nclusterctl users add ana --group staff >login.sh")

	d := f.driver("nightly")
	application := "--secret OWN=db --secret SHARED=staff/key --notify chat --class Main --env JAVA_HOME=" +
		shell.Quote(d.Environment["JAVA_HOME"]) + " nightly.jar"
	for _, arg := range d.Args {
		application += " " + shell.Quote(arg)
	}
	f.sh(old, as("ana", `sh login.sh; echo jar >nightly.jar
		echo "of ana" | clusterctl secrets set db; echo "of staff" | clusterctl secrets set staff/key
		clusterctl schedule create nightly --cron '30 2 29 2 *' --time-zone Europe/Berlin --time-limit 1h `+application+`
		clusterctl schedule create paused --cron '0 0 29 2 *' --retries 2 `+application+`
		clusterctl schedule pause paused; rm nightly.jar`))
	run := func(v version, number int, command, state string) {
		f.sh(v, as("ana", fmt.Sprint("clusterctl schedule run nightly --date 2026-03-0", number)))
		process, err := f.drivers.WaitProcess(f.ctx, "nightly", number)
		f.must(err)
		environment, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", process.PID))
		f.must(err)
		for _, want := range []string{"OWN=of ana", "SHARED=of staff"} {
			if !slices.Contains(strings.Split(string(environment), "\x00"), want) {
				t.Errorf("run %d lacks the variable %s", number, want)
			}
		}
		f.expect(v, fmt.Sprintf("cat /proc/%d/cwd/nightly.jar", process.PID), "^jar$")
		f.must(process.Send(command))
		f.until(v, "clusterctl schedule show ana/nightly | grep "+state)
	}
	run(old, 1, "exit 3", "FAILED")
	listings := map[string]any{}
	for _, command := range []string{"schedule list", "schedule show ana/nightly", "schedule show ana/paused",
		"secrets list"} {
		listings[command] = f.listing(old, command)
	}

	f.upgradeSingleMaster(old, current)
	upgraded.Store(true)
	f.checkListings(current, listings)
	f.sh(current, "clusterctl masters finish-upgrade")
	f.checkListings(current, listings)
	run(current, 2, "exit 0", "SUCCEEDED")
	for _, want := range []string{"failed", "recovered"} {
		select {
		case got := <-events:
			if got != want {
				t.Errorf("the webhook has the message %q, want %q", got, want)
			}
		case <-f.ctx.Done():
			t.Fatalf("the webhook has no message %q", want)
		}
	}
	f.noComplaints()
}

// A schedule of each release with job directories writes a file. Its first run after the upgrade finds that.
func TestJobDirectoriesOfSchedulesSurviveAnUpgrade(t *testing.T) {
	t.Parallel()
	const firstFormat = 9
	for _, commit := range released.Commits()[firstFormat-1:] {
		t.Run(released.Short(commit), func(t *testing.T) {
			old, current := versions(t, commit)
			f := newFixture(t, old, cluster.Config{Masters: 1, Workers: 1, Secure: true})
			f.startMasters(0)
			f.startWorker(f.Workers[0])
			f.sh(old, "mkdir project; echo code >project/code.py\n"+packProject+
				"clusterctl schedule create etl --cron '0 0 29 2 *' "+withProject+f.application("etl"))
			appendLine := func(v version, number int, want string) {
				f.runSchedule(v, "etl", number, func(process *scripted.Process) {
					f.expect(v, fmt.Sprintf("cd %s; echo %d >>runs; cat code.py runs",
						f.property(process, "user.dir"), number), want)
				})
			}
			appendLine(old, 1, "^code\n1$")
			f.upgradeSingleMaster(old, current)
			appendLine(current, 2, "^code\n1\n2$")
			f.sh(current, "clusterctl masters finish-upgrade")
			appendLine(current, 3, "^code\n1\n2\n3$")
		})
	}
}

// The runs of a schedule without a project have begun in an empty directory, and do so until its owner decides.
func TestScheduleWithoutAProjectKeepsFreshDirectories(t *testing.T) {
	t.Parallel()
	old, current := versions(t, releaseWith(formatOfFormerDefaults))
	f := newFixture(t, old, cluster.Config{Masters: 1, Workers: 1, Secure: true})
	f.startMasters(0)
	f.startWorker(f.Workers[0])
	f.sh(old, "clusterctl schedule create etl --cron '0 0 29 2 *' "+f.application("etl"))
	f.upgradeSingleMaster(old, current)
	const pin = "spark.firesteel.jobDir.*fresh"
	f.expect(current, "clusterctl masters finish-upgrade 2>&1", pin)
	f.expect(current, "clusterctl schedule show etl", pin)
	appendLine := func(number int, want string) {
		f.runSchedule(current, "etl", number, func(process *scripted.Process) {
			dir := f.property(process, "user.dir")
			f.expect(current, fmt.Sprintf("cd %s; echo %d >>runs; cat runs", dir, number), want)
		})
	}
	appendLine(1, "^1$")
	appendLine(2, "^2$")
	f.sh(current, "clusterctl schedule update etl --unset spark.firesteel.jobDir")
	appendLine(3, "^3$")
	appendLine(4, "^3\n4$")
}

// runSchedule starts a run of a schedule whose scripted driver has its name, inspects the driver, and lets it succeed.
func (f *fixture) runSchedule(v version, name string, number int, inspect func(*scripted.Process)) {
	f.Helper()
	f.sh(v, fmt.Sprintf("clusterctl schedule run %s --date 2026-03-%02d", name, number))
	process, err := f.drivers.WaitProcess(f.ctx, path.Base(name), number)
	f.must(err)
	inspect(process)
	f.must(process.Send("exit 0"))
	f.until(v, fmt.Sprintf("clusterctl schedule show %s | grep 2026-03-%02d | grep SUCCEEDED", name, number))
}
