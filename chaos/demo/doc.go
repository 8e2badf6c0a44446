// Package demo shows a failover: a cluster of three masters and two workers, jobs of two Spark
// releases, a Spark Connect query, and a leader that is killed in the middle of each. It prints what
// happens and when, and PASS or FAIL.
package demo
