package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// loader loads the settings of a daemon from a properties file.
type loader func(file string, keyring func() []string) (settings any, conf *config.Conf, err error)

var daemons = map[string]loader{
	"master": func(file string, keyring func() []string) (any, *config.Conf, error) {
		m, err := config.LoadMaster(config.MasterFlags{PropertiesFile: file, Keyring: keyring},
			config.Env{"SPARK_LOCAL_HOSTNAME": "h"})
		if err == nil {
			err = m.Protect(keyring != nil)
		}
		return m, m.Conf, err
	},
	"worker": func(file string, keyring func() []string) (any, *config.Conf, error) {
		w, err := config.LoadWorker(config.WorkerFlags{PropertiesFile: file, Keyring: keyring},
			config.Env{"SPARK_LOCAL_HOSTNAME": "h"})
		return w, w.Conf, err
	},
}

// TestWritingADefaultChangesNothing sets each setting that a daemon reads to the value that it has anyway.
// It is not parallel, because of config.OnRead.
func TestWritingADefaultChangesNothing(t *testing.T) {
	dir := t.TempDir()
	users := filepath.Join(dir, "users")
	if err := os.WriteFile(users, []byte("alice a-secret-of-16-characters\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const pem = "spark.ssl.certChain testdata/tls.pem\nspark.ssl.privateKey testdata/tls.pem\n"
	for cluster, text := range map[string]string{
		"plain":               "",
		"plain with a secret": "spark.authenticate true\nspark.authenticate.secret s\n",
		"plain with rolling":  "spark.executor.logs.rolling.strategy size\n",
		"init":                "",
		"init with users":     "spark.firesteel.authenticate.usersFile " + users + "\n",
		"init with TLS":       "spark.ssl.enabled true\nspark.ssl.rpc.enabled true\n" + pem,
		"init with OIDC": "spark.firesteel.ui.oidc.issuer https://id.example\nspark.firesteel.ui.oidc.clientId c\n" +
			"spark.firesteel.ui.oidc.roles viewer=*\n",
	} {
		var keyring func() []string
		if strings.HasPrefix(cluster, "init") {
			keyring = func() []string { return []string{"the-secret-of-clusterd-init"} }
		}
		for daemon, load := range daemons {
			with := func(line string) (any, *config.Conf, error) {
				file := filepath.Join(dir, "properties")
				if err := os.WriteFile(file, []byte(text+line), 0o600); err != nil {
					t.Fatal(err)
				}
				return load(file, keyring)
			}
			before, lines := effectiveValues(t, func() (any, *config.Conf, error) { return with("") })
			if len(lines) < 30 {
				t.Errorf("%s, %s: only %d settings are read", cluster, daemon, len(lines))
			}
			for key, value := range lines {
				after, _, err := with(key + "=" + strings.ReplaceAll(value, `\`, `\\`) + "\n")
				// These record what was written: for messages, and to be passed on as it stands.
				differences := testtool.Diff(before, after, "Conf", "Asked", "NodeSSL", "Users")
				if err != nil || len(differences) > 0 {
					t.Errorf("%s, %s, %s=%s: %v %.300q", cluster, daemon, key, value, err, differences)
				}
			}
		}
	}
}

// effectiveValues returns what load returns, and the effective value of each setting that it has read.
func effectiveValues(t *testing.T, load func() (any, *config.Conf, error)) (any, map[string]string) {
	t.Helper()
	settings, conf, err := load()
	if err != nil {
		t.Fatal(err)
	}
	values := conf.ReadValues()
	if m, ok := settings.(config.Master); ok { // as clusterctl settings shows them
		for _, s := range m.Settings() {
			if _, read := values[s.Name]; read && s.Value != config.Redacted {
				values[s.Name] = s.Value
			}
		}
	}
	return settings, values
}

// The settings for users in docs/operations/security.md keep the encryption of clusterd init.
func TestAuthenticateKeepsEncryption(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]bool{
		"": true, "-Dspark.authenticate=true": true, "-Dspark.authenticate=TRUE": true,
		"-Dspark.authenticate=false": false, "-Dspark.network.crypto.enabled=false": false,
	} {
		w, err := config.LoadWorker(config.WorkerFlags{Keyring: func() []string { return []string{"s"} }},
			config.Env{"SPARK_LOCAL_HOSTNAME": "h", "SPARK_WORKER_OPTS": options})
		if err != nil || w.Auth.Method.ExchangesKeys() != want {
			t.Errorf("%q: method %v, %v", options, w.Auth.Method, err)
		}
	}
}
