// Package demo shows a failover on a cluster of three masters and two workers. The brief form kills
// the leader under one Spark application. The tour does so with two Spark versions in client mode, in
// cluster mode and with Spark Connect. Both print what they observe, and fail if a result is wrong.
package demo
