package config_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/util/reference"
)

// meanings explains every setting in docs/reference/settings.md. TestReference wants a line for each
// setting that is read, and no other.
const meanings = `
spark.acls.enable: only users of these lists look at applications and end those of others; operators always may
spark.admin.acls: users who may do both
spark.admin.acls.groups: groups whose users may do both
spark.modify.acls: users who may end applications and drivers of others
spark.modify.acls.groups: groups, likewise
spark.ui.view.acls: users who may look at applications; * is everybody
spark.ui.view.acls.groups: groups, likewise
spark.authenticate: programs must know the cluster's secret
spark.authenticate.enableSaslEncryption: encrypt with 3DES what is said to programs; prefer spark.network.crypto.enabled
spark.authenticate.secret: the secret; _SPARK_AUTH_SECRET in the environment precedes it
spark.authenticate.secret.file: file with the secret
spark.dead.worker.persistence: a DEAD worker is listed for (this + 1) times spark.worker.timeout
spark.decommission.enabled: workers can be drained by Spark's own signal and form
spark.deploy.appIdPattern: ids of applications: a Java format for time and number
spark.deploy.appNumberModulo: numbers in ids of applications start again at this; 0: never
spark.deploy.defaultCores: cores for an application without spark.cores.max
spark.deploy.driverIdPattern: ids of drivers, likewise
spark.deploy.maxDrivers: drivers that run at once
spark.deploy.maxExecutorRetries: an application FAILED after so many executors that failed in a row; negative: never
spark.deploy.retainedApplications: ended applications that are listed
spark.deploy.retainedDrivers: ended drivers that are listed
spark.deploy.spreadOutApps: spread the executors of an application over many workers, not few
spark.deploy.spreadOutDrivers: likewise for drivers
spark.deploy.workerSelectionPolicy: by CORES_FREE_ASC, CORES_FREE_DESC, MEMORY_FREE_ASC, MEMORY_FREE_DESC or WORKER_ID
spark.executor.logs.rolling.enableCompression: compress old parts of logs
spark.executor.logs.rolling.maxRetainedFiles: old parts that are kept; 0 or less: all
spark.executor.logs.rolling.maxSize: bytes after which a log begins a new part, with the strategy size
spark.executor.logs.rolling.strategy: how logs of executors and drivers are cut into parts: time, size, or not at all
spark.executor.logs.rolling.time.interval: when a new part begins, with the strategy time: daily, hourly, minutely or seconds
spark.firesteel.ui.oidc.clientId: this cluster's name at the provider
spark.firesteel.ui.oidc.clientSecret: its secret there
spark.firesteel.ui.oidc.groupsClaim: the claim that has the groups of a user
spark.firesteel.ui.oidc.issuer: URL of a provider of OpenID Connect, by which people log in to the pages
spark.firesteel.ui.oidc.redirectUrl: where the provider sends people back to, if browsers reach the pages through a proxy
spark.firesteel.ui.oidc.roles: who has which role, as in operator=ana,@oncall;viewer=*
spark.firesteel.ui.oidc.scopes: what the provider is asked for, besides openid
spark.firesteel.ui.oidc.userClaim: the claim that has the account of a user
spark.firesteel.ui.protectDrivers: on a cluster with certificates, the UI of a cluster-mode driver accepts only the masters' proxy
spark.firesteel.ui.hosts: further names of this machine by which browsers open its pages
spark.firesteel.worker.allowRoot: executors and drivers may run as root
spark.firesteel.worker.cleanup.diskHighWatermark: from this share of the disk on, things are deleted before their time
spark.firesteel.worker.cleanup.diskLowWatermark: share at which that ends
spark.firesteel.worker.cleanup.endedGrace: for so long after its end nothing of a job is deleted
spark.firesteel.worker.driverLease: a worker without any master ends its supervised drivers after this time
spark.firesteel.worker.migrateBlocks: preempted and drained executors migrate their blocks and exit
spark.firesteel.worker.restoreTimeout: how long a worker keeps its processes after the masters lost all data
spark.worker.preferConfiguredMasterAddress: try the address in the master URL before the advertised address
spark.firesteel.worker.driverMaxBackOff: longest pause before a supervised driver that failed is run again
spark.firesteel.worker.massLoss.hold: how long removals of workers pause if too many fail at once
spark.firesteel.worker.massLoss.share: the share of all workers, if more than 3, that is too many
spark.firesteel.worker.memoryLimit: memory of all executors and drivers of a worker together, as 60g or 90%
spark.firesteel.worker.memoryOverhead: memory of an executor or driver beside its heap, as 1g or 20%; it is ended beyond that
spark.firesteel.worker.quarantine.enabled: workers that fail repeatedly get nothing for a while
spark.firesteel.worker.quarantine.max: the longest such while
spark.firesteel.worker.runAs: system account of executors and drivers; by user as alice=ACCOUNT,bob=ACCOUNT,ACCOUNT
spark.firesteel.worker.shuffle.service.sparkHome: Spark home of the shuffle service; default: the newest of --spark-home
spark.local.dir: directories for temporary files of executors, separated by commas
spark.master.rest.allowedAppResourcePatterns: refused if set: drivers with any program would be taken
spark.master.rest.enabled: accept drivers by REST
spark.master.rest.filters: org.apache.spark.ui.JWSFilter asks for signed tokens; no other filter is there
spark.master.rest.host: address for REST; default: the master's
spark.master.rest.port: port for REST
spark.master.ui.decommission.allow.mode: who may drain workers by web page: LOCAL, ALLOW or DENY
spark.master.ui.historyServerUrl: ended applications link to this history server
spark.master.ui.port: port of the masters' pages
spark.master.ui.title: name of the cluster on all pages
spark.master.ui.visibleEnvVarPrefixes: environment variables that pages show
spark.master.useAppNameAsAppId.enabled: an application's id is its name
spark.master.useDriverIdAsAppName.enabled: an application in cluster mode has the id of its driver as name
spark.firesteel.authenticate.usersFile: file with a user and a secret on each line, see Security
spark.firesteel.authenticate.previousSecret: a secret that is still accepted, while another replaces it
spark.firesteel.authenticate.required: false also accepts programs without a secret, while a cluster gets its first one
spark.firesteel.authenticate.sparkWorkers: accepts Spark's own Workers; false by default on a cluster of clusterd init
spark.network.crypto.authEngineVersion: 1 or 2, for what is said to programs
spark.network.crypto.cipher: AES/CTR/NoPadding or AES/GCM/NoPadding, likewise
spark.network.crypto.enabled: encrypt with AES what is said to programs
spark.network.crypto.saslFallback: accept programs that do not use spark.network.crypto.enabled; false with AES/GCM: nor AES/CTR
spark.port.maxRetries: how many further ports are tried if one is in use
spark.redaction.regex: names and values that are secrets, and shown nowhere
spark.resources.discoveryPlugin: ignored with a warning: use a discovery script
spark.shuffle.service.enabled: run Spark's external shuffle service beside the worker
spark.shuffle.service.fetch.rdd.enabled: it serves cached blocks of executors that have ended
spark.shuffle.service.port: its port
spark.firesteel.ssl.rpc.required: with spark.ssl.rpc.enabled, false also accepts programs without TLS
spark.ssl.rpc.certChain: PEM file with the certificates of spark.ssl.rpc.privateKey
spark.ssl.rpc.enabled: TLS for Spark's RPC, for Spark 4
spark.ssl.rpc.enabledAlgorithms: ciphers of TLS 1.2, separated by commas
spark.ssl.rpc.keyPassword: password of the key in a JKS key store; default: that of the store
spark.ssl.rpc.keyStore: key store with the certificate, JKS or PKCS #12
spark.ssl.rpc.keyStorePassword: its password
spark.ssl.rpc.needClientAuth: refused if true: Spark's programs ask for no certificates
spark.ssl.rpc.privateKey: PEM file with the key, instead of a key store
spark.ssl.rpc.privateKeyPassword: its password
spark.ssl.rpc.protocol: TLSv1.2 or TLSv1.3; default: both
spark.ssl.rpc.trustStore: key store with the certificates that programs must have, or their issuers; default: our own
spark.ssl.rpc.trustStorePassword: its password
spark.ssl.standalone.enabled: TLS for the pages and REST; default: spark.ssl.enabled
spark.ssl.standalone.certChain: as spark.ssl.rpc.certChain, for the pages
spark.ssl.standalone.enabledAlgorithms: as spark.ssl.rpc.enabledAlgorithms, for the pages
spark.ssl.standalone.keyPassword: as spark.ssl.rpc.keyPassword, for the pages
spark.ssl.standalone.keyStore: as spark.ssl.rpc.keyStore, for the pages
spark.ssl.standalone.keyStorePassword: as spark.ssl.rpc.keyStorePassword, for the pages
spark.ssl.standalone.privateKey: as spark.ssl.rpc.privateKey, for the pages
spark.ssl.standalone.privateKeyPassword: as spark.ssl.rpc.privateKeyPassword, for the pages
spark.ssl.standalone.protocol: as spark.ssl.rpc.protocol, for the pages
spark.ssl.standalone.needClientAuth: refused if true: people log in instead
spark.ssl.standalone.port: HTTPS port of the web UI, in addition to its own port; default: that port + 400
spark.ssl.port: ignored with a warning, since Spark does not inherit the port; set spark.ssl.standalone.port
spark.ssl.standalone.trustStore: key store with the certificates of workers' pages, or their issuers; default: our own
spark.ssl.standalone.trustStorePassword: its password
spark.firesteel.ssl.rest.required: true refuses REST without TLS, and so that of spark-submit
spark.storage.cleanupFilesAfterExecutorExit: delete what ended executors left and the shuffle service does not serve
spark.ui.filters: refused if set: Java classes; put a proxy in front
spark.ui.requestHeaderSize: maximum size of the headers of an HTTP request, in bytes
spark.ui.strictTransportSecurity: value of the Strict-Transport-Security header on HTTPS responses
spark.ui.killEnabled: applications and drivers can be killed by web page
spark.ui.reverseProxy: links to pages of drivers and workers lead through the masters
spark.ui.reverseProxyUrl: address of a proxy in front of the masters
spark.worker.cleanup.appDataTtl: what ended jobs left is deleted after this time without a change
spark.worker.cleanup.enabled: delete what ended jobs left
spark.worker.cleanup.interval: how often a worker looks for it
spark.worker.decommission.signal: the signal that drains a worker
spark.worker.driverTerminateTimeout: a driver that is killed has this long to end by itself
spark.worker.idPattern: ids of workers: a Java format for time, host and port
spark.worker.resource.<name>.amount: how many of a resource, such as gpu, the worker has
spark.worker.resource.<name>.discoveryScript: program that prints their addresses
spark.worker.resourcesFile: file with the addresses of all resources
spark.worker.timeout: Spark's own workers are lost after this silence
spark.worker.ui.port: port of a worker's pages
spark.worker.ui.retainedDrivers: ended drivers that a worker's page lists
spark.worker.ui.retainedExecutors: ended executors that it lists
`

// TestReference checks docs/reference/settings.md. It is not parallel, because of config.OnRead.
func TestReference(t *testing.T) {
	masters, workers := read(t)
	texts := map[string]string{}
	for line := range strings.Lines(strings.TrimSpace(meanings)) {
		name, text, _ := strings.Cut(strings.TrimSpace(line), ": ")
		texts[name] = text
	}
	left := maps.Clone(texts)
	table := func(settings map[string]string, common bool) string {
		rows := [][]string{{"setting", "default", "meaning"}}
		for _, name := range slices.Sorted(maps.Keys(settings)) {
			_, m := masters[name]
			if _, w := workers[name]; (m && w) != common {
				continue
			}
			if texts[name] == "" {
				t.Errorf("%s has no meaning in reference_test.go", name)
			}
			delete(left, name)
			rows = append(rows, []string{"`" + name + "`", settings[name], texts[name]})
		}
		return reference.Table(rows)
	}
	page := reference.Note + `# Settings

Masters and workers read them from ` + "`-D` options in `SPARK_MASTER_OPTS`, `SPARK_WORKER_OPTS` and\n" +
		"`SPARK_DAEMON_JAVA_OPTS`, then from `--properties-file` or `conf/spark-defaults.conf`" + `.
Settings that are not here are those of programs, and Spark's own business. [Moving from Spark standalone](../getting-started/spark-standalone.md) has those of Spark
that are not needed any more.

## Masters

` + table(masters, false) + `
## Workers

` + table(workers, false) + `
## Masters and workers

` + table(masters, true)
	for name := range left {
		t.Errorf("%s is read nowhere: remove it from reference_test.go", name)
	}
	reference.Check(t, "../docs/reference/settings.md", page)
}

// TestOwnNames compares the names that are not taken for misspelt ones with what is read.
func TestOwnNames(t *testing.T) {
	masters, workers := read(t)
	maps.Copy(masters, workers)
	for name := range masters {
		if strings.HasPrefix(name, "spark.firesteel.") && !slices.Contains(config.OwnNames(), name) {
			t.Errorf("%s is not read at every start, so furtherNames in names.go needs it: it would be refused", name)
		}
	}
}

// TestMasterSettings compares the table for masters in docs/getting-started/spark-standalone.md with what masters read.
func TestMasterSettings(t *testing.T) {
	masters, _ := read(t)
	text, err := os.ReadFile("../docs/getting-started/spark-standalone.md")
	if err != nil {
		t.Fatal(err)
	}
	_, page, _ := strings.Cut(string(text), "\n### Masters\n")
	page, _, _ = strings.Cut(page, "\n### ")
	rows := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| (yes|no|not yet) \\|").FindAllStringSubmatch(page, -1)
	if len(rows) < 30 {
		t.Errorf("only %d rows found", len(rows))
	}
	for _, row := range rows {
		_, isRead := masters[row[1]]
		if name := row[1]; isRead != (row[2] == "yes") && name != "spark.master.rest.allowedAppResourcePatterns" {
			t.Errorf("%s: the page says %q, read by masters: %t", name, row[2], isRead)
		}
	}
}

// read returns all settings that masters and workers read, with their defaults.
func read(t *testing.T) (masters, workers map[string]string) {
	t.Helper()
	// Some settings are only read beside others.
	file := filepath.Join(t.TempDir(), "properties")
	text := "spark.executor.logs.rolling.strategy time\nspark.worker.resource.<name>.amount 1\n" +
		"spark.authenticate true\nspark.authenticate.secret s\nspark.network.crypto.enabled true\n" +
		"spark.ssl.rpc.enabled true\nspark.ssl.standalone.enabled true\n" +
		"spark.ssl.rpc.certChain testdata/tls.pem\nspark.ssl.rpc.privateKey testdata/tls.pem\n" +
		"spark.ssl.standalone.certChain testdata/tls.pem\nspark.ssl.standalone.privateKey testdata/tls.pem\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", "/tmp") // it is the default of spark.local.dir
	env := config.Env{"SPARK_LOCAL_HOSTNAME": "h"}
	record := func(into map[string]string) func() {
		return config.OnRead(func(def any, keys []string) { into[keys[0]] = plain(def) })
	}

	masters, workers = map[string]string{}, map[string]string{}
	stop := record(masters)
	_, err := config.LoadMaster(config.MasterFlags{PropertiesFile: file}, env)
	stop()
	if err != nil {
		t.Fatal(err)
	}
	stop = record(workers)
	_, err = config.LoadWorker(config.WorkerFlags{PropertiesFile: file}, env)
	stop()
	if err != nil {
		t.Fatal(err)
	}
	return masters, workers
}

// plain returns a default as one would write it into a file.
func plain(def any) string {
	switch v := def.(type) {
	case time.Duration:
		for _, unit := range []struct {
			length time.Duration
			suffix string
		}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "min"}, {time.Second, "s"}} {
			if v >= unit.length && v%unit.length == 0 {
				return fmt.Sprintf("`%d%s`", v/unit.length, unit.suffix)
			}
		}
	case int:
		if v == config.Unlimited {
			return "unlimited"
		}
	case string:
		if v == "" {
			return ""
		}
	}
	return "`" + strings.TrimSpace(fmt.Sprint(def)) + "`"
}
