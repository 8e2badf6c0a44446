package appconf

import (
	"maps"
	"slices"
	"strings"
)

// Scope is where a property of a Spark Connect session takes effect.
type Scope int

// The scopes.
const (
	// Session properties take effect when a session sets them.
	Session Scope = iota
	// Server properties take effect only when the server starts.
	Server
	// Other properties are given to a starting server. Spark rejects its own in a running one, but those of
	// libraries and applications may take effect in a session.
	Other
	// Client properties describe the client's host or its cluster manager.
	Client
	// Cluster properties are not a session's to choose.
	Cluster
)

// staticSQL has the properties that Spark SQL reads only at startup. TestConnectServer in chaos/differential
// compares them with Spark's.
var staticSQL names = strings.Fields(`
	spark.python.sql.dataFrameDebugging.enabled spark.sql.artifact.copyFromLocalToFs.allowDestLocal
	spark.sql.avro.schemaUrlAllowedSchemes spark.sql.broadcastExchange.maxThreadThreshold spark.sql.cache.serializer
	spark.sql.catalog.spark_catalog.defaultDatabase spark.sql.catalogImplementation
	spark.sql.codegen.cache.maxEntries spark.sql.codegen.comments spark.sql.connect.ui.retainedSessions
	spark.sql.connect.ui.retainedStatements spark.sql.debug spark.sql.defaultUrlStreamHandlerFactory.enabled
	spark.sql.event.truncate.length spark.sql.extensions spark.sql.extensions.test.loadFromCp
	spark.sql.filesourceTableRelationCacheSize spark.sql.globalTempDatabase spark.sql.hive.metastore.
	spark.sql.hive.thriftServer.http.sniHostCheckEnabled spark.sql.hive.thriftServer.singleSession
	spark.sql.hive.version spark.sql.kafka.disallowedOptions
	spark.sql.legacy.hive.thriftServer.allowSettingSystemProperties
	spark.sql.legacy.sessionInitWithConfigDefaults spark.sql.metadataCacheTTLSeconds
	spark.sql.queryExecutionListeners spark.sql.reflect.allowList spark.sql.restrictedMode.enabled
	spark.sql.resultQueryStage.maxThreadThreshold spark.sql.shuffleExchange.maxThreadThreshold
	spark.sql.sources.disabledJdbcConnProviderList spark.sql.sources.schemaStringLengthThreshold
	spark.sql.streaming.streamingQueryListeners spark.sql.streaming.ui. spark.sql.subquery.maxThreadThreshold
	spark.sql.ui.retainedExecutions spark.sql.warehouse.dir`)

// ofContext configure the SparkContext. A running server accepts many of them without any effect.
var ofContext names = strings.Fields(`
	spark.hadoop. spark.hive. spark.driver. spark.executor. spark.executorEnv. spark.task. spark.metrics. spark.ssl.
	spark.ui. spark.firesteel.`)

// ofMetastore are Hadoop properties that the server's one metastore client and its login read. Queries read all
// other Hadoop properties from their session.
var ofMetastore names = strings.Fields(`hive. metastore. javax.jdo. datanucleus. hadoop.security.`)

// ofSession are the exceptions from the rules for names that do not begin with "spark.sql.".
var ofSession names = strings.Fields(`
	spark.app.name spark.connect.progress.reportInterval spark.connect.session.connectML.
	spark.connect.session.planCache.alwaysCacheDataSourceReadsEnabled spark.connect.session.planCache.enabled
	spark.connect.session.planCompression. spark.connect.session.resultChunking. spark.pythonWorkerEnv. hive.exec.`)

// ofClient complements ofSubmission and ofDriverProcess. A site can choose these for all of its hosts.
var ofClient names = strings.Fields(`
	spark.driver.port spark.driver.blockManager.port spark.ui.port spark.local.dir spark.pyspark.driver.python
	spark.executorEnv.SPARK_LOCAL_IP spark.executorEnv.SPARK_LOCAL_HOSTNAME spark.yarn. spark.kubernetes. spark.mesos.`)

// ofCluster complements ofServer.
var ofCluster names = strings.Fields(`
	spark.driver.supervise spark.authenticate.secret spark.authenticate.secret. spark.deploy. spark.master.
	spark.worker. spark.history. spark.firesteel.authenticate. spark.firesteel.connect. spark.firesteel.eventLog.
	spark.firesteel.history. spark.firesteel.idempotencyKey spark.firesteel.submission. spark.firesteel.token
	spark.firesteel.storage. spark.firesteel.ui. spark.firesteel.worker.`)

// ScopeOf returns the scope of a property, whatever its prefix.
func ScopeOf(key string) Scope {
	switch {
	case ofSession.has(key):
		return Session
	case ofSubmission.has(key), ofDriverProcess.has(key), ofClient.has(key):
		return Client
	case ofServer.has(key), ofCluster.has(key):
		return Cluster
	case staticSQL.has(key), ofContext.has(key), ofMetastore.has(key):
		return Server
	case strings.HasPrefix(key, "spark.") && !strings.HasPrefix(key, "spark.sql."):
		return Other
	}
	return Session
}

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
	for _, name := range slices.Concat(common, staticSQL, ofSubmission, ofDriverProcess, ofClient) {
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
		if scope := ScopeOf(key); scope == Server || scope == Other {
			out[ServerKey(key)] = settings[key]
		}
	}
	return out
}
