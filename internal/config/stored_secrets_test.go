package config

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
)

const keyARN = "arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab"

var (
	advisedValue  = regexp.MustCompile(`(?:store|write) (\$\{env[:.]\w+\})`)
	advisedSecret = regexp.MustCompile(`--secret (\S+=SECRET)`)
)

// follow returns the value that the error of CheckStored advises to store in place of old, or "".
func follow(t *testing.T, name, value, old string) string {
	t.Helper()
	err := CheckStored(name, value)
	if err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Fatalf("CheckStored(%s, %q) = %v, want an error without the secret", name, value, err)
	}
	if flag := advisedSecret.FindStringSubmatch(err.Error()); flag != nil {
		if _, err := secretref.Parse(flag[1]); err != nil {
			t.Errorf("%s: the advised flag is rejected: %v", name, err)
		}
	}
	match := advisedValue.FindStringSubmatch(err.Error())
	if match == nil {
		return ""
	}
	advised := strings.Replace(value, old, match[1], 1)
	if err := CheckStored(name, advised); err != nil {
		t.Errorf("the advised value is rejected: %v", err)
	}
	return advised
}

func TestAdviceForSecretsAndReferences(t *testing.T) {
	t.Parallel()
	const hadoop, spark = "${env.NAME}", "${env:NAME}"
	for _, c := range []struct{ name, before, want string }{
		{name: "spark.hadoop.fs.s3a.secret.key", want: hadoop},
		{name: "spark.hive.metastore.password", want: hadoop},
		{name: "spark.hadoop.javax.jdo.option.ConnectionURL", before: "jdbc:postgresql://db/a?password=", want: hadoop},
		{name: "spark.sql.catalog.a.password", want: spark},
		{name: "spark.sql.catalog.a.header.Authorization", before: "Bearer ", want: spark},
		{name: "spark.sql.catalog.a.hadoop.fs.s3a.secret.key", want: hadoop},
		{name: "spark.executorEnv.DB_PASSWORD_PROD"},
		{name: "spark.executorEnv.SPARK_DB_PASSWORD"}, // --secret rejects this variable
		{name: "spark.firesteel.driverEnv.API_KEY"},
		{name: "spark.driver.extraJavaOptions", before: "-Ddb.password="},
		{name: "spark.executor.extraJavaOptions", before: "-Ddb.password="},
		{name: "spark.jars.repositories", before: "https://repo.example/?token="},
		{name: "spark.es.net.http.auth.pass"},
		{name: "spark.redis.auth"},
	} {
		for _, name := range []string{c.name, ConnectDefaultPrefix + c.name} {
			for _, given := range []string{"hunter2", hadoop, spark} {
				if given == c.want {
					continue
				}
				got := strings.TrimPrefix(follow(t, name, c.before+given, given), c.before)
				if got != c.want {
					t.Errorf("for %s in %s, the advice is %q, want %q", given, name, got, c.want)
				}
			}
		}
	}
	for name, reference := range map[string]string{"spark.executorEnv.DATA": spark, "spark.myapp.dir": spark,
		"spark.hadoop.fs.defaultFS": spark, "spark.eventLog.dir": hadoop} {
		follow(t, name, reference, reference)
	}
}

func TestAdviceForTheClientSecretReachesTheMaster(t *testing.T) {
	t.Parallel()
	env, dir := hostWith(t, "", "", map[string]string{keyOIDCSecret: follow(t, keyOIDCSecret, "hunter2", "hunter2"),
		appconf.UIOIDCIssuerKey: "https://sso.example", keyOIDCClient: "a", KeyOIDCRoles: "viewer=*"})
	env["NAME"] = "hunter2"
	m := siteOf(t, MasterFlags{DataDir: dir, Keyring: func() []string { return []string{"k"} }}, env)
	if m.OIDC.ClientSecret != "hunter2" {
		t.Errorf("client secret = %q, want the value of the variable", m.OIDC.ClientSecret)
	}
}

// Each setting that must stay in the host's file is effective there.
func TestAdviceForSettingsOfAHost(t *testing.T) {
	t.Parallel()
	names := slices.Concat(slices.Collect(maps.Keys(daemonsByKey())),
		[]string{resourcePrefix + "gpu.amount", restFilterPrefix + "secretKey"})
	for _, name := range names {
		if ScopeOf(name) != (Scope{}) {
			continue
		}
		advice := whyNotStored(name)
		env, _ := hostWith(t, name+" x", "", nil)
		conf, err := loadDaemon(env, "", "SPARK_MASTER_OPTS")
		if err != nil {
			t.Fatal(err)
		}
		isAdvised := strings.Contains(advice, "keep it in the host's spark-defaults.conf")
		if value, _ := conf.Raw(name); value != "x" || isAdvised != (conf.checkSecurity() == nil) {
			t.Errorf("%s: the advice is %q, and the daemon reads %q", name, advice, value)
		}
	}

	env, _ := hostWith(t, appconf.RedactionRegexKey+" (?i)pin|password", "", nil)
	m := siteOf(t, MasterFlags{}, env)
	if got := m.DriverDefaults(nil, m.Site.ForDrivers)[appconf.RedactionRegexKey]; got != m.Redaction.String() {
		t.Errorf("the driver redacts %q, and the master %q", got, m.Redaction)
	}
}

// A submission cannot set what a daemon reads, or what the cluster chooses for a server.
func TestOnlyPropertiesOfApplicationsAreAdvisedForSubmissions(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{
		"spark.app.name": true, "spark.master": true, "spark.ssl.ui.enabled": true, "spark.firesteel.jobDir": true,
		restFilterPrefix + "secretKey": false, "spark.connect.grpc.binding.port": false,
		ConnectDefaultPrefix + "spark.master": false, "spark.worker.unknown": false, "spark.history.ui.port": false,
	} {
		if err := CheckStored(name, "x"); err == nil || strings.Contains(err.Error(), "in the submissions") != want {
			t.Errorf("CheckStored(%s) = %v, want advice for submissions: %t", name, err, want)
		}
	}
}

func TestAdviceForAWithheldDefault(t *testing.T) {
	t.Parallel()
	const secret, pattern = "spark.redis.auth", "spark.redaction.string.regex"
	const kmsKey = "spark.hadoop.fs.s3a.encryption.key"
	load := func(text string, mode os.FileMode) Master {
		env, dir := hostWith(t, text, "", nil)
		path := filepath.Join(dir, defaultPropertiesFile)
		for name, mode := range map[string]os.FileMode{filepath.Dir(dir): 0o755, dir: 0o755, path: mode} {
			if err := os.Chmod(name, mode); err != nil {
				t.Fatal(err)
			}
		}
		return siteOf(t, MasterFlags{}, env)
	}
	m := load(secret+" hunter2\n"+kmsKey+" "+keyARN+"\n"+pattern+" password=.*", 0o600)
	if want := map[string]string{kmsKey: keyARN, pattern: "password=.*"}; !maps.Equal(m.Site.Properties, want) {
		t.Fatalf("site defaults = %v, want %v", m.Site.Properties, want)
	}
	advised := regexp.MustCompile(`set (spark\.\S+)`).FindStringSubmatch(m.Site.withheld[0].Reason)[1]
	if m = load(advised+" hunter2", 0o600); m.ServerDefaults(nil)[secret] != "hunter2" {
		t.Errorf("with %s, a server gets %v", advised, m.ServerDefaults(nil))
	}
	if m = load(secret+" hunter2", 0o644); readableByAll(os.TempDir()) && m.DriverDefaults(nil, true)[secret] == "" {
		t.Error("a driver does not get the secret from a file that all accounts can read")
	}
}

func TestValuesOfEarlierVersionsApplyAndAreReported(t *testing.T) {
	t.Parallel()
	stored := map[string]string{
		"spark.redis.auth": "hunter2", "spark.sql.catalog.a.url": "jdbc:oracle:thin:scott/hunter2@db",
		ConnectDefaultPrefix + "spark.es.net.http.auth.pass": "hunter2", "spark.master.ui.title": "pass=hunter2",
		"spark.hadoop.fs.s3a.secret.key": "${env:KEY}", "spark.executorEnv.DB_PASSWORD": "${env.KEY}",
	}
	env, dir := hostWith(t, "", "", stored)
	m := siteOf(t, MasterFlags{DataDir: dir}, env)
	got := m.ServerDefaults(stored)
	got["spark.master.ui.title"] = m.UITitle
	for name, value := range stored {
		if has := got[strings.TrimPrefix(name, ConnectDefaultPrefix)]; has != value {
			t.Errorf("%s = %q, want %q", name, has, value)
		}
	}
	warnings := StoredWarnings(stored)
	if len(warnings) != len(stored) || strings.Contains(strings.Join(warnings, ""), "hunter2") {
		t.Errorf("warnings = %q, want one for each setting, without secrets", warnings)
	}
	for _, s := range m.SettingsWith(stored) {
		if strings.Contains(s.Value, "hunter2") {
			t.Errorf("%s is shown", s.Name)
		}
	}
	if err := CheckAllStored(stored); err != nil {
		t.Errorf("they prevent other changes: %v", err)
	}
}

func TestNoDefaultOfASettingIsRedacted(t *testing.T) {
	t.Parallel()
	redaction := regexp.MustCompile(`matches nothing`)
	for name, read := range allSettings().masters {
		s := Setting{Name: name, Value: formatValue(read.def)}
		if got := redactSetting(redaction, s); got != s.Value {
			t.Errorf("%s: its default %q is shown as %q", name, s.Value, got)
		}
	}
}

func TestSecretsWithoutASecretWordAreWithheld(t *testing.T) {
	t.Parallel()
	env, dir := hostWith(t, "spark.redis.auth hunter2\nspark.shop.url jdbc:oracle:thin:scott/hunter2@db\n", "", nil)
	if err := os.Chmod(filepath.Join(dir, defaultPropertiesFile), 0o600); err != nil {
		t.Fatal(err)
	}
	site := siteOf(t, MasterFlags{HadNoDriverFiles: true}, env).Site
	if len(site.Properties) != 0 || len(site.withheld) != 2 {
		t.Errorf("site defaults = %v, withheld = %v, want both properties withheld", site.Properties, site.withheld)
	}
}
