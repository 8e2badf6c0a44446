package appconf

import (
	"maps"
	"slices"
	"strings"

	"github.com/xrash/smetrics"
)

// ofSites are frequent in a spark-defaults.conf, besides the common properties and those of settings.txt.
var ofSites names = strings.Fields(`
	spark.eventLog.enabled spark.eventLog.dir spark.eventLog.compress spark.eventLog.rolling.enabled
	spark.dynamicAllocation.shuffleTracking.enabled spark.dynamicAllocation.cachedExecutorIdleTimeout
	spark.shuffle.service.enabled spark.shuffle.service.port spark.shuffle.compress spark.io.compression.codec
	spark.kryoserializer.buffer.max spark.locality.wait spark.memory.fraction spark.memory.storageFraction
	spark.memory.offHeap.enabled spark.memory.offHeap.size spark.network.timeout spark.port.maxRetries
	spark.rpc.message.maxSize spark.ui.enabled spark.ui.showConsoleProgress spark.jars.ivy spark.jars.excludes
	spark.sql.adaptive.enabled spark.sql.adaptive.coalescePartitions.enabled spark.sql.adaptive.skewJoin.enabled
	spark.sql.adaptive.advisoryPartitionSizeInBytes spark.sql.autoBroadcastJoinThreshold spark.sql.broadcastTimeout
	spark.sql.caseSensitive spark.sql.execution.arrow.pyspark.enabled spark.sql.files.maxPartitionBytes
	spark.sql.legacy.timeParserPolicy spark.sql.parquet.compression.codec spark.sql.sources.default
	spark.sql.sources.partitionOverwriteMode spark.sql.storeAssignmentPolicy
	spark.hadoop.fs.s3a.path.style.access spark.hadoop.fs.s3a.aws.credentials.provider`)

var separators = strings.NewReplacer(".", "", "_", "", "-", "")

// NearMiss returns the well-known property that key seems to misspell: the two differ only in case, in separators,
// and in one wrong, missing or additional letter or two swapped letters. Spark ignores such a key without a message.
func NearMiss(key string) (name string, ok bool) {
	known := slices.Concat(common, ofSites, slices.Sorted(maps.Keys(rows)))
	if slices.Contains(known, key) {
		return "", false
	}
	plain := func(name string) string { return strings.ToLower(separators.Replace(name)) }
	for _, name := range known {
		// Hadoop's file systems have similar names, such as s3, s3a and s3n.
		isNear := plain(name) == plain(key) || !ReachesStorage(key) && isOneEditApart(plain(name), plain(key))
		if isNear && !strings.HasSuffix(name, ".") {
			return name, true
		}
	}
	return "", false
}

// isOneEditApart reports whether at most one edit, or a swap of adjacent letters, turns a into b.
func isOneEditApart(a, b string) bool {
	for i := 0; len(a) == len(b) && i+1 < len(a); i++ {
		if a[i] != b[i] && a[i] == b[i+1] && a[i+1] == b[i] && a[:i] == b[:i] && a[i+2:] == b[i+2:] {
			return true
		}
	}
	return smetrics.WagnerFischer(a, b, 1, 1, 1) <= 1
}
