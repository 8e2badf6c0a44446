package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

func TestSettingsInForce(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "spark.conf")
	text := "spark.deploy.defaultCores 4\nspark.some.password hunter2\nspark.other x\nspark.deploy.spreadOut false\n" +
		"spark.firesteel.worker.quarantine.max 10min\nspark.ssl.protocol TLSv1.3\n" +
		"spark.firesteel.ui.oidc.clientId ${env:KEY}\nspark.deploy.workerSelectionPolicy worker_id\n" +
		"spark.deploy.recoveryMode ZOOKEEPER\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	host, port := "m1", 7099
	m, err := LoadMaster(MasterFlags{Host: &host, Port: &port, PropertiesFile: file,
		ConnectWarm: new(2)},
		Env{"SPARK_PUBLIC_DNS": "public", "SPARK_MASTER_WEBUI_PORT": "8099", "KEY": "hunter2",
			"_SPARK_AUTH_SECRET": "hunter2"})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]Setting{}
	for _, s := range m.Settings() {
		if strings.Contains(s.Value, "hunter2") {
			t.Errorf("a secret: %+v", s)
		}
		got[s.Name] = s
	}
	if s := got["spark.firesteel.submission.sparkDefaults"]; !strings.Contains(s.Description, "the site defaults") {
		t.Errorf("no plain description: %+v", s)
	}
	if s := got["spark.deploy.recoveryMode"]; !strings.HasPrefix(s.Description, "ignored: ") {
		t.Errorf("not reported as ignored: %+v", s)
	}
	for name := range allSettings().masters {
		if got[name].Description == "" {
			t.Errorf("%s is not listed with its description", name)
		}
	}
	for _, want := range []struct {
		Name, Value string
		Given       bool
	}{
		{"spark.firesteel.uploads.retention", "1d", false}, {"spark.ssl.rpc.protocol", "", false},
		{"spark.firesteel.ui.oidc.clientId", "${env:KEY}", true}, {"spark.authenticate.secret", Redacted, true},
		{"spark.deploy.workerSelectionPolicy", "WORKER_ID", true},
		{"spark.firesteel.connect.autoWarm.max", "4", false}, {"spark.firesteel.connect.warm", "2", true},
		{"spark.deploy.defaultCores", "4", true}, {"spark.deploy.maxDrivers", "unlimited", false},
		{"spark.some.password", Redacted, true}, {"spark.other", "x", true}, {"SPARK_PUBLIC_DNS", "public", true},
		{"spark.worker.timeout", "60s", false}, {"SPARK_MASTER_HOST", "m1", true},
		{"SPARK_MASTER_PORT", "7099", true}, {"spark.master.ui.port", "8099", true}, // whichever way they were given
		{"spark.deploy.spreadOutApps", "false", true}, {"spark.firesteel.worker.massLoss.share", "0.2", false},
		{"spark.firesteel.worker.quarantine.max", "600s", true},
	} {
		if s := got[want.Name]; s.Value != want.Value || s.Given != want.Given {
			t.Errorf("got %+v, want %+v", got[want.Name], want)
		}
	}
}

func TestSecretsAreHiddenWithAnyRedaction(t *testing.T) {
	t.Parallel()
	m := Master{Conf: NewConf(map[string]string{appconf.RedactionRegexKey: "pin",
		appconf.AuthenticateSecretKey:         "hunter2",
		appconf.AuthenticatePreviousSecretKey: "hunter2", "spark.ssl.keyStorePassword": "hunter2",
		"spark.hadoop.fs.azure.account.key.a.dfs.core.windows.net": "hunter2",
		"spark.hadoop.fs.s3a.secret.key":                           "hunter2",
		"spark.hadoop.javax.jdo.option.ConnectionURL":              "jdbc:postgresql://u:hunter2@db/hive"}, nil)}
	for _, s := range m.Settings() {
		if strings.Contains(s.Value, "hunter2") {
			t.Errorf("%s is shown", s.Name)
		}
	}
}
