package config

import (
	"errors"
	"slices"
	"testing"
)

func namesOf(errs []*SettingError) (names []string) {
	for _, e := range errs {
		names = append(names, e.Name)
	}
	return names
}

// CheckAllStored would lose an error that has no setting.
func TestEveryErrorOfAStoredValueCarriesItsSetting(t *testing.T) {
	t.Parallel()
	env := Env{"SPARK_LOCAL_HOSTNAME": catalogHost}
	for name := range daemonsByKey() {
		if ScopeOf(name) == (Scope{}) {
			continue
		}
		for _, value := range []string{"", "-1", "0", "2", "x y", "%", "(", "99999999999999999999"} {
			r := &reader{conf: NewConf(map[string]string{name: value}, env)}
			r.master(MasterFlags{Host: new(catalogHost)}, env)
			r.worker(WorkerFlags{Host: new(catalogHost)}, env)
			for _, err := range r.errs {
				if e, ok := errors.AsType[*SettingError](err); !ok || e.Name != name {
					t.Errorf("%s=%q: error %q has the settings %q", name, value, err, namesOf(SettingErrors(err)))
				}
			}
		}
	}
}

func TestAllInvalidStoredValuesAreReportedOnce(t *testing.T) {
	t.Parallel()
	want := []string{coresKey, "spark.deploy.spreadOut", "spark.deploy.workerSelectionPolicy", keyKillEnabled,
		"spark.worker.cleanup.interval", keyWorkerTimeout}
	stored := map[string]string{zoneKey: "UTC", "spark.deploy.maxDrivers": "3"}
	for _, name := range want {
		stored[name] = "soon"
	}
	if got := namesOf(SettingErrors(CheckAllStored(stored))); !slices.Equal(got, want) {
		t.Errorf("invalid settings = %q, want %q", got, want)
	}
	got := namesOf(SettingErrors(CheckStored("spark.master", "local")))
	if !slices.Equal(got, []string{"spark.master"}) {
		t.Errorf("the error of CheckStored has the settings %q, want spark.master", got)
	}
}

func TestADaemonSkipsOnlyTheInvalidStoredValue(t *testing.T) {
	t.Parallel()
	const groups, policy = "spark.admin.acls.groups", "spark.deploy.workerSelectionPolicy"
	// The error quotes the value, which is the name of a valid setting.
	env, dir := hostWith(t, "", "", map[string]string{policy: groups, groups: "ops", coresKey: "7"})
	m := siteOf(t, MasterFlags{DataDir: dir}, env)
	if got := m.Conf.rejected; len(got) != 1 || got[0].Name != policy || m.DefaultCores != 7 {
		t.Errorf("rejected = %v, want only %s", got, policy)
	}

	env, dir = hostWith(t, keyDiskLow+" 0.7", "", map[string]string{keyDiskHigh: "0.6", keyCleanupGrace: "1h"})
	w, err := LoadWorker(WorkerFlags{DataDir: dir}, env)
	if err != nil {
		t.Fatal(err)
	}
	if got := w.Conf.rejected; len(got) != 1 || got[0].Name != keyDiskHigh {
		t.Errorf("in conflict with the host, rejected = %v, want only %s", got, keyDiskHigh)
	}
}
