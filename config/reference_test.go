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
	"github.com/firesteel/firesteel/internal/testing/reference"
)

// meanings explains every setting in docs/reference/settings.md. TestReference wants a line for each
// setting that is read, and no other.
const meanings = `
spark.acls.enable: restrict viewers and submitters to those in the view, modify and admin ACLs; operators always have access
spark.admin.acls: users with view and modify access
spark.admin.acls.groups: groups with view and modify access
spark.modify.acls: users who can kill other users' applications and drivers
spark.modify.acls.groups: groups that can kill other users' applications and drivers
spark.ui.view.acls: users with view access; * matches everyone
spark.ui.view.acls.groups: groups with view access
spark.authenticate: require applications to authenticate with a secret
spark.authenticate.enableSaslEncryption: encrypt RPC traffic to drivers with 3DES; prefer spark.network.crypto.enabled
spark.authenticate.secret: shared secret; the variable _SPARK_AUTH_SECRET takes precedence
spark.authenticate.secret.file: file that contains the shared secret
spark.dead.worker.persistence: a DEAD worker stays listed for (this value + 1) times spark.worker.timeout
spark.decommission.enabled: allow draining workers with Spark's signal and web form
spark.deploy.appIdPattern: Java format string for application IDs; its arguments are the time and a number
spark.deploy.appNumberModulo: value at which the number in application IDs wraps around; 0 disables wrapping
spark.deploy.defaultCores: core limit for applications that do not set spark.cores.max
spark.deploy.driverIdPattern: Java format string for driver IDs; its arguments are the time and a number
spark.deploy.maxDrivers: maximum number of running drivers
spark.deploy.maxExecutorRetries: consecutive executor failures that fail an application; negative means unlimited
spark.deploy.retainedApplications: number of completed applications to retain
spark.deploy.retainedDrivers: number of completed drivers to retain
spark.deploy.spreadOutApps: spread an application's executors across workers instead of packing them
spark.deploy.spreadOutDrivers: spread drivers across workers instead of packing them
spark.deploy.workerSelectionPolicy: worker order for placement: CORES_FREE_ASC, CORES_FREE_DESC, MEMORY_FREE_ASC, MEMORY_FREE_DESC or WORKER_ID
spark.executor.logs.rolling.enableCompression: compress rolled log files
spark.executor.logs.rolling.maxRetainedFiles: number of rolled log files to retain; 0 or less retains all
spark.executor.logs.rolling.maxSize: size in bytes at which a log is rolled, for the size strategy
spark.executor.logs.rolling.strategy: log rotation for executors and drivers: time, size, or empty to disable it
spark.executor.logs.rolling.time.interval: rotation interval for the time strategy: daily, hourly, minutely or a number of seconds
spark.firesteel.eventLog.maxSize: disk space on each master for event logs of cluster-mode drivers; the oldest of the owner who uses the most are deleted first, and 0 stores none
spark.firesteel.submission.countNonHeapMemory: count explicit [off-heap, overhead and PySpark sizes](../user-guide/memory.md) in placement and queues; true in new installations
spark.firesteel.submission.maxPendingPerUser: maximum number of one user's pending drivers and applications; 0 means unlimited
spark.firesteel.submission.maxPendingSize: maximum total size of all pending drivers and applications; 0 means unlimited
spark.firesteel.submission.maxPendingSizePerUser: maximum total size of one user's pending drivers and applications; 0 means unlimited
spark.firesteel.submission.maxSize: maximum size of a submission's arguments, properties and environment; 0 means unlimited
spark.firesteel.submission.maxValueSize: maximum size of one argument, property or environment variable in a submission; 0 means unlimited
spark.firesteel.submission.sparkDefaults: give drivers from REST and clusterctl the [site defaults](../operations/connect.md#site-defaults); true in new clusters
spark.firesteel.jobs.quota: disk space on each master for one user's detached jobs, above which new ones are rejected; 0 is unlimited
spark.firesteel.storage.dir: directory that all workers mount, in which users' tables and files outlive their Spark Connect servers
spark.firesteel.uploads.maxSize: disk space on each master for the uploaded files of all users; 0 disables uploads
spark.firesteel.uploads.quota: disk space on each master for the uploaded files of one user
spark.firesteel.uploads.retention: how long an uploaded file is retained after it was last submitted
spark.firesteel.connect.autoWarm.max: maximum number of spare Spark Connect servers for recently active users and for jobs that are due soon; 4 in new installations
spark.firesteel.connect.autoWarm.period: how long after their last use of Spark Connect a user gets a spare server
spark.firesteel.connect.idleTimeout: time without requests, executions or streaming queries after which a Spark Connect server stops
spark.firesteel.connect.maxServersPerUser: maximum number of Spark Connect servers of one user
spark.firesteel.connect.warm: number of spare Spark Connect servers for users who share the cluster's account; --connect-warm takes precedence
spark.firesteel.connect.warmUsers: comma-separated users with their own account, for each of whom one spare Spark Connect server is kept
spark.firesteel.ui.oidc.clientId: OIDC client ID of this cluster
spark.firesteel.ui.oidc.clientSecret: OIDC client secret
spark.firesteel.ui.oidc.groupsClaim: claim that contains the user's groups
spark.firesteel.ui.oidc.issuer: URL of the OpenID Connect provider for single sign-on (SSO)
spark.firesteel.ui.oidc.redirectUrl: OIDC callback URL, if browsers reach the web UI through a proxy
spark.firesteel.ui.oidc.roles: mapping of users and groups to roles, such as operator=ana,@oncall;viewer=*
spark.firesteel.ui.oidc.scopes: scopes to request in addition to openid
spark.firesteel.ui.oidc.userClaim: claim that contains the user name
spark.firesteel.ui.protectDrivers: on a cluster with certificates, the UI of a cluster-mode driver accepts only the masters' proxy
spark.firesteel.ui.hosts: additional hostnames that browsers use for this host's web UI
spark.firesteel.worker.allowRoot: allow executors and drivers to run as root
spark.firesteel.worker.archives.maxCount: maximum number of archives in a driver's spark.archives
spark.firesteel.worker.archives.maxFiles: maximum number of files in one archive of a driver
spark.firesteel.worker.archives.maxSize: maximum unpacked size of one archive of a driver
spark.firesteel.worker.cacheDir: directory for class data archives, Python environments and Maven packages, which outlasts the worker, and which workers of one account can share; default: FIRESTEEL_WORKER_CACHE_DIR, or .firesteel in the work directory
spark.firesteel.worker.classData.dir: directory for class data archives, which workers on one host can share; default: class-data in the cache directory
spark.firesteel.worker.classData.enabled: build [class data archives](../operations/fast-starts.md), which make executors and drivers start faster
spark.firesteel.worker.classData.maxSize: maximum total size of class data archives
spark.firesteel.worker.packages.maxSize: total size of cached [Maven packages](../user-guide/dependencies.md#maven-packages)
spark.firesteel.worker.python.installer: installer for [Python requirements](../user-guide/dependencies.md): uv, pip, or auto for uv if it is on the PATH
spark.firesteel.worker.python.installerEnv: additional worker variables for the installer, comma-separated
spark.firesteel.worker.python.installTimeout: time limit for building one virtual environment
spark.firesteel.worker.python.maxSize: total size of virtual environments above which unused environments are deleted
spark.firesteel.worker.disk.minFree: free space, such as 10g or 5%, below which a disk is nearly full; unset: 5% or 2g, whichever is less; 0: never
spark.firesteel.worker.disk.appLimit: work and scratch space that one application or driver may use on the worker
spark.firesteel.worker.cleanup.diskHighWatermark: disk usage, as a fraction, above which directories are deleted before their TTL
spark.firesteel.worker.cleanup.diskLowWatermark: disk usage, as a fraction, at which early deletion stops
spark.firesteel.worker.cleanup.endedGrace: minimum retention of the files of a completed application or driver
spark.firesteel.worker.driverLease: time without a leader after which a worker stops its supervised drivers
spark.firesteel.worker.labels: labels that queues and applications can require of the worker, such as ssd,zone=a
spark.firesteel.worker.migrateBlocks: preempted and drained executors migrate their blocks and exit
spark.firesteel.worker.restoreTimeout: how long a worker keeps its processes running after the masters lose all data
spark.worker.preferConfiguredMasterAddress: try the address in the master URL before the advertised address
spark.firesteel.worker.driverMaxBackOff: maximum delay before a failed supervised driver is restarted
spark.firesteel.worker.massLoss.hold: how long worker removals pause after a mass failure
spark.firesteel.worker.massLoss.share: a mass failure is the loss of more than this fraction of the workers, and more than 3
spark.firesteel.worker.replaceAfter: silence of a worker after which its executors [may be replaced](masters.md#unresponsive-workers); spark.worker.timeout or more disables early replacement
spark.firesteel.worker.cpuLimit: hard [CPU limit](../operations/workers.md#cpu-and-process-limits) of each executor and driver, as a percentage of its cores, such as 100%
spark.firesteel.worker.cpuWeights: executors and drivers share CPU time in proportion to their cores, if the worker has cgroups
spark.firesteel.worker.maxProcesses: processes and threads of each executor and driver: a number, unlimited, or auto for up to 4,096 per core
spark.firesteel.worker.memoryLimit: total memory limit for a worker's executors and drivers, such as 60g or 90%; auto for 95% if the worker has cgroups
spark.firesteel.worker.memoryBurst: maximum heap of an executor or driver that [borrows memory](../operations/workers.md#memory-borrowing), as a multiple of its request; requires memoryLimit
spark.firesteel.worker.memoryOverhead: non-heap memory limit for each executor and driver, such as 1g or 20%; exceeding it causes an OOM kill
spark.firesteel.worker.quarantine.enabled: temporarily stop placing work on workers that fail repeatedly
spark.firesteel.worker.quarantine.max: maximum quarantine duration
spark.firesteel.eventLog.dir: shared directory for [event logs](../user-guide/history-server.md): a path, or a file, hdfs or s3a URI
spark.firesteel.history.idleTimeout: time without requests after which a History Server stops
spark.firesteel.history.memory: heap size of a History Server, in MiB unless it has a unit
spark.firesteel.history.trustedOwners: accounts that may own the event log of any application, comma-separated; * for all
spark.firesteel.worker.eventLog.maxSize: size limit of an event log that the masters store; 0 disables these logs
spark.firesteel.worker.privateView: give each user their own /tmp and /var/tmp, and each executor and driver its own /dev/shm; implies hideProcesses
spark.firesteel.worker.hideProcesses: hide the processes of other accounts from executors and drivers
spark.firesteel.worker.isolateUsers: run each managed user under a generated Unix account if the worker is privileged
spark.firesteel.worker.uidBase: the UID of a managed user's generated account is this plus the user's number
spark.firesteel.worker.runAs: Unix account for executors and drivers, or a mapping such as alice=ACCOUNT,bob=ACCOUNT,DEFAULT
spark.firesteel.worker.shuffle.service.sparkHome: Spark home of the shuffle service; default: the newest of --spark-home
spark.local.dir: comma-separated scratch directories for executors
spark.master.rest.allowedAppResourcePatterns: not supported; setting it prevents startup, because it would not be enforced
spark.master.rest.enabled: accept driver submissions over REST
spark.master.rest.filters: org.apache.spark.ui.JWSFilter requires signed tokens; other filters are not supported
spark.master.rest.host: listen address for REST; default: the master's address
spark.master.rest.port: REST submission port
spark.master.ui.decommission.allow.mode: clients that can drain workers through the web UI: LOCAL, ALLOW or DENY
spark.master.ui.historyServerUrl: history server that completed applications link to
spark.master.ui.port: master web UI port
spark.master.ui.title: cluster name shown in the web UI
spark.master.ui.visibleEnvVarPrefixes: prefixes of the environment variables that the web UI shows
spark.master.useAppNameAsAppId.enabled: use an application's name as its ID
spark.master.useDriverIdAsAppName.enabled: use the driver ID as the name of a cluster-mode application
spark.firesteel.authenticate.usersFile: [users file](../operations/security.md#users-file) with one user and secret per line
spark.firesteel.authenticate.previousSecret: old secret that is still accepted during a rotation
spark.firesteel.authenticate.required: if false, also accept applications without a secret; for enabling authentication on a running cluster
spark.firesteel.authenticate.sparkWorkers: accept stock Spark Workers; false by default after clusterd init
spark.network.crypto.authEngineVersion: key exchange version for connections to drivers: 1 or 2
spark.network.crypto.cipher: cipher for connections to drivers: AES/CTR/NoPadding or AES/GCM/NoPadding
spark.network.crypto.enabled: encrypt RPC traffic to drivers with AES
spark.network.crypto.saslFallback: accept applications without spark.network.crypto.enabled; if false with AES/GCM, also reject AES/CTR
spark.port.maxRetries: number of additional ports to try if a port is in use
spark.redaction.regex: pattern for secret names and values, which are redacted everywhere
spark.resources.discoveryPlugin: ignored with a warning; use a discovery script
spark.shuffle.service.enabled: run Spark's external shuffle service alongside the worker
spark.shuffle.service.fetch.rdd.enabled: serve cached blocks of exited executors from the shuffle service
spark.shuffle.service.port: shuffle service port
spark.firesteel.ssl.rpc.required: if false, also accept applications without TLS when spark.ssl.rpc.enabled is set
spark.ssl.rpc.certChain: PEM certificate chain for RPC
spark.ssl.rpc.enabled: use TLS for Spark RPC; requires Spark 4
spark.ssl.rpc.enabledAlgorithms: comma-separated cipher suites for RPC
spark.ssl.rpc.keyPassword: password of the key in a JKS key store for RPC; default: the key store password
spark.ssl.rpc.keyStore: key store for RPC, in JKS or PKCS #12 format
spark.ssl.rpc.keyStorePassword: password of the RPC key store
spark.ssl.rpc.needClientAuth: not supported; true prevents startup, because Spark does not request client certificates
spark.ssl.rpc.privateKey: PEM private key for RPC, instead of a key store
spark.ssl.rpc.privateKeyPassword: password of the RPC private key
spark.ssl.rpc.protocol: TLS version for RPC: TLSv1.2 or TLSv1.3; default: both
spark.ssl.rpc.trustStore: trust store with the certificates of applications, or their issuers; default: the daemon's own certificates
spark.ssl.rpc.trustStorePassword: password of the RPC trust store
spark.ssl.standalone.enabled: use TLS for the web UI and REST; default: spark.ssl.enabled
spark.ssl.standalone.certChain: PEM certificate chain for the web UI
spark.ssl.standalone.enabledAlgorithms: comma-separated cipher suites for the web UI
spark.ssl.standalone.keyPassword: password of the key in a JKS key store for the web UI; default: the key store password
spark.ssl.standalone.keyStore: key store for the web UI, in JKS or PKCS #12 format
spark.ssl.standalone.keyStorePassword: password of the web UI key store
spark.ssl.standalone.privateKey: PEM private key for the web UI, instead of a key store
spark.ssl.standalone.privateKeyPassword: password of the web UI private key
spark.ssl.standalone.protocol: TLS version for the web UI: TLSv1.2 or TLSv1.3; default: both
spark.ssl.standalone.needClientAuth: not supported; true prevents startup. Users log in with a token or SSO
spark.ssl.standalone.port: HTTPS port of the web UI, in addition to its own port; default: that port + 400
spark.ssl.port: ignored with a warning, since Spark does not inherit the port; set spark.ssl.standalone.port
spark.ssl.standalone.trustStore: trust store with the web UI certificates of workers, or their issuers; default: the daemon's own certificates
spark.ssl.standalone.trustStorePassword: password of the web UI trust store
spark.firesteel.ssl.rest.required: reject REST requests without TLS, which includes those of spark-submit
spark.storage.cleanupFilesAfterExecutorExit: delete the files of exited executors, except those that the shuffle service serves
spark.ui.filters: not supported; setting it prevents startup. Use a reverse proxy instead of servlet filters
spark.ui.requestHeaderSize: maximum size of the headers of an HTTP request, in bytes
spark.ui.strictTransportSecurity: value of the Strict-Transport-Security header on HTTPS responses
spark.ui.killEnabled: allow killing applications and drivers from the web UI
spark.ui.reverseProxy: link to the web UIs of drivers and workers through the masters' proxy
spark.ui.reverseProxyUrl: URL of a reverse proxy in front of the masters
spark.worker.cleanup.appDataTtl: retention of a completed application's directory, counted from its last change
spark.worker.cleanup.enabled: delete the directories of completed applications and drivers
spark.worker.cleanup.interval: interval between scans for expired directories
spark.worker.decommission.signal: signal that drains a worker
spark.worker.driverTerminateTimeout: time that a killed driver has to exit before it gets SIGKILL
spark.worker.idPattern: Java format string for worker IDs; its arguments are the time, host and port
spark.worker.resource.<name>.amount: amount of a custom resource, such as gpu, on this worker
spark.worker.resource.<name>.discoveryScript: script that prints the addresses of the resource
spark.worker.resourcesFile: JSON file with the addresses of all custom resources
spark.worker.timeout: how long a silent worker keeps its drivers and tasks before it is marked DEAD; also the longest time that the agent of a Firesteel worker may take to restart
spark.worker.ui.port: worker web UI port
spark.worker.ui.retainedDrivers: number of completed drivers that the worker web UI lists
spark.worker.ui.retainedExecutors: number of completed executors that the worker web UI lists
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
		rows := [][]string{{"Setting", "Default", "Description"}}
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

Masters and workers read these properties from ` + "`-D` options in `SPARK_MASTER_OPTS`, `SPARK_WORKER_OPTS` and\n" +
		"`SPARK_DAEMON_JAVA_OPTS`, then from `--properties-file` or `conf/spark-defaults.conf`" + `.
Properties that are not listed here belong to applications; see Spark's documentation.
[Compatibility with Spark standalone](spark-compatibility.md#settings) lists the daemon settings of Spark that
Firesteel does not use.

## Masters

` + table(masters, false) + `
` + "`spark.firesteel.connect.default.PROPERTY`" + ` sets the default of a Spark property for all
[Spark Connect servers](../operations/connect.md).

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

// TestMasterSettings compares the table for masters in docs/reference/spark-compatibility.md with what masters read.
func TestMasterSettings(t *testing.T) {
	masters, _ := read(t)
	text, err := os.ReadFile("../docs/reference/spark-compatibility.md")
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
	case int64: // a size in bytes
		for i, suffix := range []string{"g", "m", "k"} {
			if unit := int64(1) << (30 - 10*i); v >= 1<<16 && v%unit == 0 {
				return fmt.Sprintf("`%d%s`", v/unit, suffix)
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
