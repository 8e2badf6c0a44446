// Package sparksuites runs Spark's own test suites on Firesteel while its leaders are killed. It is
// ./scripts/chaos --spark-suites.
//
// Apache publishes the test classes of each Spark release. Many of them make a context with the
// master URL local-cluster[workers, cores, memory], for which Spark starts a Master and Workers
// inside the JVM by its class org.apache.spark.deploy.LocalSparkCluster. Ours of that name (java/)
// stands before it on the class path. It asks this package, over HTTP on loopback, for three
// clusterd masters and as many workers as the test wants. Neither the tests nor anything else of
// Spark is changed.
//
// scripts/setup --spark-suites puts the test classes into the cache directory.
package sparksuites
