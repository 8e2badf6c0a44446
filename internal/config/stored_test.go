package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
)

const (
	zoneKey  = "spark.sql.session.timeZone"
	coresKey = "spark.deploy.defaultCores"
)

// hostWith returns the environment and the data directory of a host with a spark-defaults.conf, an
// initial-defaults.conf and a copy of the cluster's settings.
func hostWith(t *testing.T, own, initial string, stored map[string]string) (Env, string) {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, defaultPropertiesFile), own)
	write(t, filepath.Join(dir, initialPropertiesFile), initial)
	if err := SaveStored(dir, stored); err != nil {
		t.Fatal(err)
	}
	return Env{"FIRESTEEL_CONF_DIR": dir, "SPARK_LOCAL_IP": "127.0.0.1"}, dir
}

func TestSettingsOfAHostAreNeverStored(t *testing.T) {
	t.Parallel()
	names := strings.Fields(`spark.local.dir spark.master spark.driver.host spark.master.rest.host
		spark.master.ui.port spark.master.rest.filters spark.worker.resourcesFile
		spark.worker.resource.gpu.discoveryScript spark.authenticate
		spark.authenticate.secret.file spark.ssl.enabled spark.ssl.rpc.certChain spark.network.crypto.enabled
		spark.firesteel.authenticate.usersFile spark.firesteel.history.trustedOwners spark.redaction.regex`)
	for name := range strings.FieldsSeq(`runAs allowRoot isolateUsers uidBase hideProcesses privateView cacheDir
		classData.dir python.installer python.installerEnv shuffle.service.sparkHome memoryLimit labels`) {
		names = append(names, "spark.firesteel.worker."+name)
	}
	stored := map[string]string{}
	for _, name := range names {
		stored[name] = "true"
		if err := CheckStored(name, "true"); err == nil || !strings.Contains(err.Error(), "belongs to a host") {
			t.Errorf("CheckStored(%s) = %v, want a rejection", name, err)
		}
	}
	env, dir := hostWith(t, "", "", stored) // as from an edited backup
	w, err := LoadWorker(WorkerFlags{DataDir: dir}, env)
	if err != nil {
		t.Fatal(err)
	}
	if applied := w.Conf.Properties().Spark; len(applied) > 0 {
		t.Errorf("the worker has applied %v, want nothing", applied)
	}
}

func TestCheckStored(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, value, problem string }{
		{zoneKey, "Asia/Tokyo", ""},
		{"spark.hadoop.fs.s3a.secret.key", "${env.KEY}", ""},
		{"spark.hadoop.fs.s3a.aws.credentials.provider", "a.Provider", ""},
		{"spark.hadoop.fs.s3a.secret.key", "hunter2", "a secret"},
		{"spark.hadoop.fs.azure.account.key.a.dfs.core.windows.net", "hunter2", "a secret"},
		{"spark.executorEnv.AWS_SECRET_ACCESS_KEY", "hunter2", "a secret"},
		{"spark.firesteel.ui.oidc.clientSecret", "hunter2", "a secret"},
		{"spark.sql.catalog.a.uri", "jdbc:postgresql://db/a?password=hunter2", "a secret"},
		{"spark.jars.repositories", "https://u:hunter2@repo.example", "a secret"},
		{"spark.master.ui.title", "${spark.authenticate.secret}", "could reveal"},
		{"spark.master.ui.title", "${env:_SPARK_AUTH_SECRET}", "could reveal"},
		{storage.Setting, "/srv/../etc/cron.d", "system directory"},
		{storage.Setting, "/var/lib/firesteel/storage/../master", "system directory"},
		{storage.Setting, "/var/lib/firesteel/worker/.local/share/firesteel/storage/0a1b-2c", ""},
		{"spark.firesteel.storage.dri", "/srv", "did you mean " + storage.Setting},
		{"spark.deploy.recoveryMode", "ZOOKEEPER", "no effect (masters replicate"},
		{"spark.authenticate", "false", "omit it"},
		{"spark.history.fs.logDirectory", "/logs", "History Server"},
		{"spark.app.name", "etl", "in the submissions"},
		{"spark.ui.filters", "a.Filter", "not supported"},
		{"spark.master.rest.allowedAppResourcePatterns", "file:.*", "not supported"},
		{"spark.sql.ansi.enabled", "true  # as in Spark 4", "comment"},
		{"spark.sql.shuffle.partitions", "8\t#tuned", "comment"},
		{"spark.master.ui.title", "Cluster #2", ""},
		{"spark.archives", "file:/env.tgz#env", ""},
		{"timeZone", "UTC", "invalid name"},
		{zoneKey, "a\x00", "control characters"},
		{KeyNFSExport, "-o suid:/a", "HOST:/PATH"},
		{KeySparkVersions, "4.1,2.4", "unknown Spark version"},
		{KeyLibraries, "delta,icebreg", "icebreg"},
	} {
		text := ""
		if err := CheckStored(c.name, c.value); err != nil {
			text = err.Error()
		}
		matches := (text == "") == (c.problem == "") && strings.Contains(text, c.problem)
		if !matches || strings.Contains(text, "hunter2") {
			t.Errorf("CheckStored(%s, %q) = %q, want %q", c.name, c.value, text, c.problem)
		}
	}
	if CheckAllStored(map[string]string{zoneKey: strings.Repeat("x", maxStoredBytes)}) == nil {
		t.Error("settings above the size limit were accepted")
	}
}

func TestPrecedenceOfStoredSettings(t *testing.T) {
	t.Parallel()
	const name = keyConnectAutoMax
	stored := map[string]string{name: "2"}
	for _, c := range []struct {
		own, initial string
		stored       map[string]string
		want         int
	}{{"", "", nil, 4}, {"", name + " 3", nil, 3}, {"", name + " 3", stored, 2}, {name + " 1", "", stored, 1}} {
		env, dir := hostWith(t, c.own, c.initial, c.stored)
		m := siteOf(t, MasterFlags{DataDir: dir}, env)
		if got := m.ConnectServers.MaxAutoWarm; got != c.want {
			t.Errorf("%+v: value = %d", c, got)
		}
		if waiting := m.AwaitingRestart(map[string]string{name: "9"}); (len(waiting) == 0) != (c.own != "") {
			t.Errorf("%+v: after a change, a restart would apply %q", c, waiting)
		}
	}
}

func TestNoStoredValuePreventsAStart(t *testing.T) {
	t.Parallel()
	for _, value := range []string{"", "-1", "0", "x y", "99999999999999999999"} {
		stored := map[string]string{}
		for name := range daemonsByKey() {
			stored[name] = value
		}
		stored[coresKey], stored[storage.Setting] = "7", "/srv/a"
		env, dir := hostWith(t, "", "", stored)
		if m := siteOf(t, MasterFlags{DataDir: dir}, env); m.DefaultCores != 7 || len(m.Ignored()) == 0 {
			t.Errorf("beside %q: default cores = %d, want 7; ignored: %v", value, m.DefaultCores, m.Ignored())
		}
		if w, err := LoadWorker(WorkerFlags{DataDir: dir}, env); err != nil || w.StorageDir != "/srv/a" {
			t.Errorf("beside %q: storage directory = %q, %v; want /srv/a", value, w.StorageDir, err)
		}
	}
	env, dir := hostWith(t, "", "", map[string]string{appconf.UIOIDCIssuerKey: "https://sso.example",
		keyOIDCClient: "a",
		KeyOIDCRoles:  "viewer=*"})
	if m := siteOf(t, MasterFlags{DataDir: dir}, env); m.OIDC.Issuer != "" {
		t.Error("a master without certificates has applied single sign-on, with which it cannot start")
	}
	write(t, filepath.Join(dir, storedFile), `{"spark.`)
	m := siteOf(t, MasterFlags{DataDir: dir}, env)
	if !slices.ContainsFunc(m.Ignored(), func(i Ignored) bool { return i.Name == storedFile }) {
		t.Errorf("ignored = %v, want the corrupt copy", m.Ignored())
	}
	if m = siteOf(t, MasterFlags{DataDir: filepath.Join(dir, storedFile)}, env); len(m.Conf.rejected) > 0 {
		t.Errorf("with a file as the data directory, rejected = %v, want nothing", m.Conf.rejected)
	}
}

func TestWorkDigest(t *testing.T) {
	t.Parallel()
	stored := map[string]string{zoneKey: "Asia/Tokyo", coresKey: "7"}
	digest := func(own, options string) string {
		env, dir := hostWith(t, own, "", stored)
		env["SPARK_MASTER_OPTS"] = options
		m := siteOf(t, MasterFlags{DataDir: dir}, env)
		return m.WorkDigest(stored)
	}
	for own, differs := range map[string]bool{
		zoneKey + " Asia/Tokyo": false, coresKey + " 7": false, "spark.firesteel.ui.hosts m2": false,
		appconf.WorkerRunAsKey + " nobody": false, "spark.local.dir /a": false, zoneKey + " UTC": true,
		coresKey + " 8":                true,
		"spark.sql.ansi.enabled false": true, "spark.admin.acls ana": true, ConnectDefaultPrefix + "spark.a b": true,
	} {
		if got := digest(own, "") != digest("", ""); got != differs {
			t.Errorf("a master with %q differs: %t, want %t", own, got, differs)
		}
	}
	if digest("", "-Dspark.sql.ansi.enabled=false") != digest("", "") {
		t.Error("an option that no driver gets counts as a difference")
	}
}

// No flag, credentials or file of an installation is needed for the safer defaults.
func TestEveryDaemonHasTheSameDefaults(t *testing.T) {
	t.Parallel()
	env, _ := hostWith(t, "", "", nil)
	for _, flags := range []MasterFlags{{}, {HadNoDriverFiles: true}} {
		m := siteOf(t, flags, env)
		if !m.CountNonHeapMemory || !m.Site.ForDrivers || m.ConnectServers.MaxAutoWarm != 4 {
			t.Errorf("%+v: countNonHeapMemory = %t, sparkDefaults = %t, autoWarm.max = %d, want true, true and 4",
				flags, m.CountNonHeapMemory, m.Site.ForDrivers, m.ConnectServers.MaxAutoWarm)
		}
	}
	w, err := LoadWorker(WorkerFlags{}, env)
	if err != nil {
		t.Fatal(err)
	}
	if i := w.Isolation; !i.HideProcesses || !i.MemoryLimitAuto || i.MemoryBurst != 4 {
		t.Errorf("isolation = %+v, want hidden processes, an automatic memory limit and a burst of 4", i)
	}
	if want := (LogRolling{Strategy: RollBySize, MaxSize: 128 * MiB, MaxRetainedFiles: 7}); w.Logs != want {
		t.Errorf("log rotation = %+v, want %+v", w.Logs, want)
	}
	if !w.Python.Downloads {
		t.Error("python.downloads = false, want true")
	}
}

func TestOwnRotationRetainsAtLeastAsMuchAsTheDefault(t *testing.T) {
	t.Parallel()
	const prefix = "spark.executor.logs.rolling."
	site, err := LoadWorker(WorkerFlags{}, Env{})
	if err != nil {
		t.Fatal(err)
	}
	for setting, want := range map[string]int{"maxSize=1m": 896, "maxSize=1g": 7, "strategy=time": -1,
		"maxRetainedFiles=3": 3} {
		w, err := LoadWorker(WorkerFlags{}, Env{"SPARK_WORKER_OPTS": "-D" + prefix + setting})
		if err != nil || w.Logs.MaxRetainedFiles != want {
			t.Errorf("files of a worker with %s = %d, %v, want %d", setting, w.Logs.MaxRetainedFiles, err, want)
		}
		key, value, _ := strings.Cut(prefix+setting, "=")
		own, err := site.Logs.Override(map[string]string{key: value})
		if err != nil || own.MaxRetainedFiles != want {
			t.Errorf("retained files of a driver with %s = %d, %v, want %d", setting, own.MaxRetainedFiles, err, want)
		}
	}
}

func TestShareServersIsReportedAsHavingNoEffect(t *testing.T) {
	t.Parallel()
	const want = "no effect (each --connect job has its own server)"
	warnings := StoredWarnings(map[string]string{keyShareServers: "true", "spark.deploy.defaultCores": "2"})
	if len(warnings) != 1 || !strings.Contains(warnings[0], keyShareServers+" has "+want) {
		t.Errorf("warnings = %q, want one with %q", warnings, want)
	}
	if err := CheckStored(keyShareServers, "true"); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("error = %v, want one with %q", err, want)
	}
}
