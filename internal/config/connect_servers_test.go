package config

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestConnectServerSettings(t *testing.T) {
	t.Parallel()
	load := func(options string, warm *int) (ConnectServers, error) {
		options = strings.ReplaceAll(options, "-D", "-Dspark.firesteel.connect.")
		m, err := LoadMaster(MasterFlags{Host: new("localhost"), ConnectWarm: warm}, Env{"SPARK_MASTER_OPTS": options})
		return m.ConnectServers, err
	}
	got, err := load("-Dwarm=3 -DwarmUsers=bob,ana,bob -DidleTimeout=5min -Ddefault.spark.executor.memory=2g", new(1))
	want := ConnectServers{Warm: 1, WarmUsers: []string{"ana", "bob"}, IdleTimeout: 5 * time.Minute, MaxPerUser: 5,
		MaxAutoWarm: 4, AutoWarmPeriod: 96 * time.Hour,
		Properties: map[string]string{"spark.executor.memory": "2g"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	for _, bad := range []string{"warm=-1", "warm=101", "idleTimeout=0", "maxServersPerUser=0", "default.memory=1g"} {
		name, _, _ := strings.Cut(bad, "=")
		if _, err := load("-D"+bad, nil); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	if _, err := load("", new(-1)); err == nil || !strings.Contains(err.Error(), "--connect-warm") {
		t.Errorf("--connect-warm -1: %v", err)
	}
}
