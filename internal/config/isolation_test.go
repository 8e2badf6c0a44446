package config

import (
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

func TestIsolation(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		settings string
		want     Isolation
		err      string
	}{
		{"", Isolation{}, ""},
		{"runAs=spark allowRoot=true", Isolation{RunAs: RunAs{Others: "spark", AllowRoot: true}}, ""},
		{"runAs=alice=a,etl=70001:70002,spark auth", Isolation{RunAs: RunAs{
			Accounts: map[string]string{"alice": "a", "etl": "70001:70002"}, Others: "spark"}}, ""},
		{"runAs=* auth", Isolation{RunAs: RunAs{Others: SameName}}, ""},
		{"runAs=alice=a", Isolation{}, "user name that a driver sends is not verified"},
		{"runAs=*", Isolation{}, "Set spark.authenticate"},
		{"runAs=a,b", Isolation{}, "at most one default account"},
		{"runAs=alice=a,alice=b auth", Isolation{}, "one account for each user"},
		{"runAs=alice= auth", Isolation{}, "USER=ACCOUNT"},
		{"runAs==a auth", Isolation{}, "USER=ACCOUNT"},
		{"memoryOverhead=20% memoryLimit=3g",
			Isolation{MemoryOverhead: MemorySize{Share: 0.2}, MemoryLimit: MemorySize{Bytes: 3 * GiB}}, ""},
		{"memoryOverhead=512 memoryLimit=90%",
			Isolation{MemoryOverhead: MemorySize{Bytes: 512 * MiB}, MemoryLimit: MemorySize{Share: 0.9}}, ""},
		{"memoryBurst=2.5 memoryLimit=3g", Isolation{MemoryBurst: 2.5, MemoryLimit: MemorySize{Bytes: 3 * GiB}}, ""},
		{"memoryBurst=1", Isolation{}, ""},
		{"memoryBurst=4", Isolation{}, "memoryBurst requires spark.firesteel.worker.memoryLimit"},
		{"memoryBurst=0.5 memoryLimit=3g", Isolation{}, "a number from 1 to 100"},
		{"memoryBurst=NaN memoryLimit=3g", Isolation{}, "a number from 1 to 100"},
		{"cpuWeights=false cpuLimit=150% maxProcesses=500",
			Isolation{CPU: CPULimits{NoWeights: true, PerCore: 1.5, MaxProcesses: 500}}, ""},
		{"maxProcesses=unlimited", Isolation{CPU: CPULimits{MaxProcesses: NoProcessLimit}}, ""},
		{"maxProcesses=auto", Isolation{}, ""},
		{"maxProcesses=0", Isolation{}, "auto, unlimited, or a number of at least 64"},
		{"cpuLimit=2", Isolation{}, "a percentage of the requested cores"},
		{"cpuLimit=NaN%", Isolation{}, "a percentage of the requested cores"},
		{"memoryOverhead=-1g", Isolation{}, "an amount such as 2g"},
		{"memoryLimit=0%", Isolation{}, "an amount such as 2g"},
		{"memoryLimit=much", Isolation{}, "an amount such as 2g"},
		{"memoryLimit=1023m", Isolation{}, "less than the 1024 MiB that the worker offers"},
	} {
		// TestEveryDaemonHasTheSameDefaults has the defaults of these three.
		values := map[string]string{appconf.WorkerMemoryLimitKey: "", KeyMemoryBurst: "1",
			appconf.WorkerHideProcessesKey: "false"}
		w := Worker{MemoryMiB: 1024}
		for pair := range strings.FieldsSeq(c.settings) {
			if pair == "auth" {
				w.Auth.Secrets = []string{"s"}
				continue
			}
			key, value, _ := strings.Cut(pair, "=")
			values["spark.firesteel.worker."+key] = value
		}
		r := &reader{conf: NewConf(values, nil)}
		w.isolation(r, true)
		err := r.err()
		switch {
		case c.err != "" && (err == nil || !strings.Contains(err.Error(), c.err)):
			t.Errorf("%s: %v", c.settings, err)
		case c.err == "" && (err != nil || !reflect.DeepEqual(w.Isolation, c.want)):
			t.Errorf("%s: got %+v, %v", c.settings, w.Isolation, err)
		}
	}
}

// What a worker offers by default is no more than its programs may use.
func TestOfferFollowsTheMemoryLimit(t *testing.T) {
	t.Parallel()
	env := Env{"SPARK_WORKER_OPTS": "-Dspark.firesteel.worker.memoryLimit=300m"}
	if w, err := LoadWorker(WorkerFlags{}, env); err != nil || w.MemoryMiB != 300 {
		t.Errorf("it offers %d MiB, %v", w.MemoryMiB, err)
	}
	env["SPARK_WORKER_MEMORY"] = "1g"
	if _, err := LoadWorker(WorkerFlags{}, env); err == nil {
		t.Error("it offers more than its programs may use")
	}
}

func TestAutomaticMemoryLimitKeepsTheOffer(t *testing.T) {
	t.Parallel()
	hostMiB := int(MachineMemory() / MiB)
	for offered, want := range map[int]int{1: hostMiB * 95 / 100, 2 * hostMiB: 2 * hostMiB} {
		w := Worker{MemoryMiB: offered}
		r := &reader{conf: NewConf(map[string]string{appconf.WorkerMemoryLimitKey: "auto"}, nil)}
		w.isolation(r, true)
		got := int(w.Isolation.MemoryLimit.Bytes / MiB)
		if r.err() != nil || w.MemoryMiB != offered || !w.Isolation.MemoryLimitAuto || got < want || got > want+1 {
			t.Errorf("given %d MiB: offers %d, limit %d, want %d: %v", offered, w.MemoryMiB, got, want, r.err())
		}
	}
}

func TestLendingDefaultsYieldToSettings(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]float64{"": 4, "-D" + KeyMemoryBurst + "=1": 0} {
		w, err := LoadWorker(WorkerFlags{}, Env{"SPARK_WORKER_OPTS": options})
		if err != nil || !w.Isolation.MemoryLimitAuto || w.Isolation.MemoryBurst != want {
			t.Errorf("%q: %+v, %v", options, w.Isolation, err)
		}
	}
}

func TestWorkerWithoutAMemoryLimitLendsNothing(t *testing.T) {
	t.Parallel()
	w, err := LoadWorker(WorkerFlags{}, Env{"SPARK_WORKER_OPTS": "-D" + appconf.WorkerMemoryLimitKey + "="})
	if err != nil || w.Isolation.MemoryLimit != (MemorySize{}) || w.Isolation.MemoryBurst != 0 {
		t.Errorf("isolation = %+v, %v, want no limit and no burst", w.Isolation, err)
	}
}
