// Package test and the packages below it test whole clusters: real processes, unmodified Spark,
// real faults.
//
//   - cluster runs clusterd masters and workers; original runs Spark's own Master and Workers for
//     comparison.
//   - client reads what a cluster reports, submits drivers and registers applications, without
//     Spark.
//   - scripted is a cluster-mode driver that follows the commands of a test.
//   - traffic loads a cluster with simulated workers, applications and submissions.
//   - fault is ./scripts/chaos: random faults under load; check verifies afterwards what clients
//     saw.
//   - bench is ./scripts/bench, demo is ./scripts/demo, month is ./scripts/chaos --month, and
//     sparksuites is ./scripts/chaos --spark-suites. Their binaries are in cmd.
//   - e2e has the tests with real Spark (build tag realspark); virtual tests quorums in virtual
//     time, without processes.
//   - tutorial runs the tutorial, and the manual's other commands that need a secured cluster.
//   - native tests clusterctl run and package task on clusters of real processes.
//   - compat tests stored data, rolling upgrades and rollbacks against earlier releases.
//   - browser opens pages in a headless Chromium, and windows runs clusterctl.exe under Wine.
//   - proc starts processes and finds what they leave behind, netns gives them hosts on a network
//     that can be cut, diskfault gives them disks that fail, and spark finds installed Spark
//     releases and runs jobs with them.
//
// Command internal/genjars rebuilds the jars that Firesteel embeds.
//
// No package of the product imports them, except in tests.
package test
