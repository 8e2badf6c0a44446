package appconf

import (
	"maps"
	"slices"
	"strings"
)

// ServerKey returns the name under which a server is started with a property. Like the session builder of a
// classic application, it treats every name without Spark's prefix as one of Hadoop.
func ServerKey(key string) string {
	if strings.HasPrefix(key, "spark.") {
		return key
	}
	return "spark.hadoop." + key
}

// common are frequently used properties.
var common names = strings.Fields(`
	spark.app.name spark.archives spark.cores.max spark.default.parallelism spark.files spark.jars spark.jars.packages
	spark.jars.repositories spark.pyspark.python spark.scheduler.mode spark.serializer spark.task.cpus
	spark.driver.cores spark.driver.extraClassPath spark.driver.extraJavaOptions spark.driver.maxResultSize
	spark.driver.memory spark.driver.memoryOverhead
	spark.executor.cores spark.executor.extraClassPath spark.executor.extraJavaOptions spark.executor.instances
	spark.executor.memory spark.executor.memoryOverhead spark.executor.resource.gpu.amount
	spark.task.resource.gpu.amount spark.executorEnv.FIRESTEEL_SPARK_VERSION
	spark.dynamicAllocation.enabled spark.dynamicAllocation.executorIdleTimeout
	spark.dynamicAllocation.initialExecutors spark.dynamicAllocation.maxExecutors spark.dynamicAllocation.minExecutors
	spark.firesteel.labels spark.firesteel.priority spark.firesteel.python.requirements spark.firesteel.queue
	spark.hadoop.fs.defaultFS spark.hadoop.fs.s3a.endpoint spark.hadoop.hive.metastore.uris hive.metastore.uris
	spark.sql.ansi.enabled spark.sql.catalog.spark_catalog spark.sql.defaultCatalog spark.sql.session.timeZone
	spark.sql.shuffle.partitions spark.firesteel.catalog spark.firesteel.replaceAfter`)

// Spelling returns the name of a well-known property that equals key if case is ignored.
func Spelling(key string) (name string, ok bool) {
	for _, name := range slices.AppendSeq(slices.Clone(common), maps.Keys(rows)) {
		if strings.EqualFold(name, key) && !strings.HasSuffix(name, ".") {
			return name, true
		}
	}
	return "", false
}

// ofConnectClient configure the process of a driver that is a Connect client, or who may read its logs.
var ofConnectClient names = strings.Fields(`
	spark.master spark.submit.deployMode spark.driver.cores spark.driver.memory spark.driver.memoryOverhead
	spark.driver.memoryOverheadFactor spark.driver.resource. spark.driver.supervise spark.driver.extraLibraryPath
	spark.pyspark.driver.python spark.ui.view.acls spark.ui.view.acls. spark.executorEnv.FIRESTEEL_VIEW_USERS
	spark.executorEnv.FIRESTEEL_VIEW_GROUPS spark.firesteel.connect.client spark.firesteel.driverEnv.
	spark.firesteel.droppedEnv spark.firesteel.submission. spark.firesteel.token`)

// IsOfConnectClient reports whether a property of a Connect client's submission is not meant for its server.
func IsOfConnectClient(key string) bool { return ofConnectClient.has(key) }

// ServerSettings returns the properties with which a session's settings start a server. The others stay in
// the session, so they neither reach later sessions nor rule out a warm server.
func ServerSettings(settings map[string]string) map[string]string {
	out := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(settings)) { // spark.hadoop.hive.x replaces hive.x
		if scope := ScopeOf(key); scope.Fixed() || scope == Application {
			out[ServerKey(key)] = settings[key]
		}
	}
	return out
}

// PythonSettings returns those of a session's settings that select its Python environment.
func PythonSettings(settings map[string]string) map[string]string {
	out := map[string]string{}
	for key, value := range settings {
		if ScopeOf(key) == Python {
			out[key] = value
		}
	}
	return out
}
