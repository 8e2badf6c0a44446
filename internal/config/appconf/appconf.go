// Package appconf classifies the Spark properties of applications: which of them belong to the daemons, to the
// cluster or to one host, and which a Spark Connect session can still change.
package appconf

import (
	"slices"
	"strings"
)

// names is a set of properties. An entry that ends with a dot is a prefix.
type names []string

func (n names) has(key string) bool {
	return slices.ContainsFunc(n, func(name string) bool {
		return key == name || strings.HasSuffix(name, ".") && strings.HasPrefix(key, name)
	})
}

// ofDaemons configure masters, workers and History Servers, or protect their connections. A worker gives each
// driver the cluster's settings for authentication and encryption.
var ofDaemons names = strings.Fields(`
	spark.deploy. spark.master. spark.worker. spark.dead.worker.persistence spark.history. spark.firesteel.
	spark.authenticate spark.authenticate. spark.ssl. spark.network.crypto.enabled spark.network.crypto.cipher
	spark.network.crypto.authEngineVersion spark.network.crypto.saslFallback spark.executorEnv._SPARK_AUTH_SECRET`)

// ofApplications are the exceptions from ofDaemons.
var ofApplications names = strings.Fields(`
	spark.firesteel.queue spark.firesteel.priority spark.firesteel.labels spark.firesteel.driverEnv.
	spark.firesteel.python. spark.firesteel.catalog spark.firesteel.replaceAfter spark.firesteel.checkSharedPaths`)

// IsSiteDefault reports whether a property of a spark-defaults.conf is meant for any driver on any worker.
func IsSiteDefault(key, value string) bool {
	const restFilter = "org.apache.spark.ui.JWSFilter" // its parameter is the key of the masters' REST tokens
	return strings.HasPrefix(key, "spark.") && (!ofDaemons.has(key) || ofApplications.has(key)) &&
		rowOf(key).trait != processTrait && !strings.Contains(key, restFilter) && !strings.Contains(value, restFilter)
}

// appliedByDaemons are site defaults that the daemons apply to every application themselves. As a property of a
// driver, a view ACL would share the driver's logs, and log rotation would override the setting of a worker's host.
var appliedByDaemons names = strings.Fields(`
	spark.acls.enable spark.admin.acls spark.admin.acls. spark.modify.acls spark.modify.acls. spark.ui.view.acls
	spark.ui.view.acls. spark.executor.logs. spark.storage.cleanupFilesAfterExecutorExit`)

// IsAppliedByDaemons reports whether a property stays with the daemons if it is among their settings.
func IsAppliedByDaemons(key string) bool { return appliedByDaemons.has(key) }

var ofShuffleService names = strings.Fields(
	`spark.shuffle.service. spark.shuffle.io. spark.shuffle.maxChunksBeingTransferred`)

// ConfiguresShuffleService reports whether a property of applications also configures the workers' external shuffle
// service, which reads it when it starts.
func ConfiguresShuffleService(key string) bool { return ofShuffleService.has(key) }

// ofPlacement are read by the masters before a driver has a worker.
var ofPlacement names = strings.Fields(`
	spark.driver.memory spark.driver.cores spark.driver.resource. spark.driver.supervise spark.firesteel.queue
	spark.firesteel.priority spark.firesteel.labels spark.firesteel.replaceAfter
	spark.executorEnv.FIRESTEEL_SPARK_VERSION`)

// AffectsPlacement reports whether a property comes too late once its driver has a worker.
func AffectsPlacement(key string) bool { return ofPlacement.has(key) }

// ofStorage configure Hadoop's file systems and their credentials.
var ofStorage names = strings.Fields(`
	spark.hadoop.fs. spark.hadoop.dfs. spark.hadoop.ipc. spark.hadoop.hadoop. spark.hadoop.google. spark.hadoop.ozone.`)

// ReachesStorage reports whether a property decides how a file system is reached.
func ReachesStorage(key string) bool { return ofStorage.has(key) }

var ofLibraries names = strings.Fields(
	`spark.jars spark.jars. spark.driver.extraClassPath spark.driver.extraLibraryPath`)

// AddsLibraries reports whether a property adds libraries to a driver, or configures their download.
func AddsLibraries(key string) bool { return ofLibraries.has(key) }
