package monitoring

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// The alerts that a lasting wait raises, by the kind of its reason.
var (
	intended    = []string{}
	forCapacity = []string{"FiresteelLongQueue"}
	forRepair   = []string{"FiresteelLongQueue", "FiresteelWaitsForNothing"}
	forRetry    = []string{"FiresteelLongQueue", "FiresteelStartsFailing"}
)

var alertsByCause = map[scheduler.Cause][]string{
	scheduler.Held:                intended,
	scheduler.Idle:                intended,
	scheduler.WaitsForPredecessor: intended,

	scheduler.WaitsForRoom:      forCapacity,
	scheduler.WaitsForPool:      forCapacity,
	scheduler.NoRoomForExecutor: forCapacity,
	scheduler.TooManyDrivers:    forCapacity,
	scheduler.QueueMax:          forCapacity,
	scheduler.UserMax:           forCapacity,
	scheduler.UserMaxApps:       forCapacity,
	scheduler.DriverShare:       forCapacity,
	scheduler.Reserved:          forCapacity,
	scheduler.Headroom:          forCapacity,
	scheduler.LastRunMayLive:    forCapacity, // the lease ends it, and FiresteelWorkersDead reports its cause

	scheduler.NoWorkers:          forRepair,
	scheduler.NoRelease:          forRepair,
	scheduler.OtherUsersAccount:  forRepair,
	scheduler.NoLabels:           forRepair,
	scheduler.TooLarge:           forRepair,
	scheduler.WorkersUnconfirmed: forRepair,
	scheduler.DiskFull:           forRepair,
	scheduler.DriverUnreachable:  forRepair,
	scheduler.CoresMaxTooSmall:   forRepair,
	scheduler.Deadlocked:         forRepair,
	scheduler.SetAside:           forRepair,

	scheduler.StartFailed: forRetry,
	scheduler.CrashLoop:   forRetry,
	scheduler.PoolFailing: forRetry,
}

func TestEveryPendingReasonIsClassified(t *testing.T) {
	t.Parallel()
	for _, cause := range scheduler.Causes() {
		if _, ok := alertsByCause[cause]; !ok {
			t.Errorf("pending reason %s is not classified: add it to alertsByCause, and to its rule in alerts.yml",
				cause)
		}
	}
}

// TestEveryPendingReasonRaisesItsAlerts lets an application or a driver wait for each reason, each in a cluster of
// its own.
func TestEveryPendingReasonRaisesItsAlerts(t *testing.T) {
	t.Parallel()
	promtool := testtool.Path(t, "promtool")
	type object = map[string]any
	const lasting = "1x65" // minutes
	series := []object{{"series": `firesteel_raft_is_leader{job="healthy"}`, "values": lasting}}
	var want []object
	for cause, alerts := range alertsByCause {
		reason := strings.ToLower(cause.String())
		for _, metric := range []string{"firesteel_waiting_apps", "firesteel_waiting_drivers"} {
			job := metric + "/" + reason
			name := fmt.Sprintf("%s{job=%q, reason=%q}", metric, job, reason)
			series = append(series, object{"series": name, "values": lasting})
			for _, alert := range alerts {
				want = append(want, object{"labels": fmt.Sprintf("{alertname=%q, job=%q}", alert, job), "value": 1})
			}
		}
	}
	rules, err := filepath.Abs("alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	const firing = `count by (alertname, job) (ALERTS{alertstate="firing"})`
	checks := []object{
		{"expr": firing, "eval_time": "4m", "exp_samples": []object{}},
		{"expr": firing, "eval_time": "65m", "exp_samples": want},
	}
	text, err := json.Marshal(object{ // JSON is YAML
		"rule_files": []string{rules},
		"tests":      []object{{"interval": "1m", "input_series": series, "promql_expr_test": checks}},
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "reasons_test.yml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(promtool, "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("promtool test rules: %v\n%s", err, out)
	}
}
