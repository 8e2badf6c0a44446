//go:build realspark

package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/chaos/cluster"
	"github.com/firesteel/firesteel/internal/compat/released"
	"github.com/firesteel/firesteel/internal/util/shell"
	"github.com/firesteel/firesteel/internal/view"
)

// The latest release stores secrets, a webhook with an undelivered message, a paused schedule, and one with
// an upload and a failed run. After the upgrade, the message arrives, and the next run has the upload and the
// secrets, and reports the recovery.
func TestSchedulesAndSecretsSurviveAnUpgrade(t *testing.T) {
	t.Parallel()
	old, current := versions(t, released.Latest())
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
		Properties: map[string]string{"spark.firesteel.worker.isolateUsers": "false"}}) // as in multiuser_test.go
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

	f.install(current)
	f.must(f.Masters[0].Kill())
	upgraded.Store(true)
	f.startMasters(1)
	f.checkListings(current, listings)
	f.reload(f.Workers[0], old, current)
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
