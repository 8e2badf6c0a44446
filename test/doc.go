// Package test and the packages below it test whole clusters: real processes, unmodified Spark,
// real faults.
//
//   - harness has what such tests need: clusters of Firesteel and of stock Spark, the reference
//     deployment, clients and load, and networks and disks that fail. testutil has the helpers of
//     unit tests.
//   - e2e has the tests of features, most of them with real Spark (build tag realspark).
//   - chaos injects faults: chaos/fault is ./scripts/chaos, and chaos/virtual tests quorums in
//     virtual time, without processes.
//   - compat tests stored data, rolling upgrades and rollbacks against earlier releases.
//   - bench is ./scripts/bench, and demo is ./scripts/demo. Their binaries are in cmd.
//   - tools has the programs that read the test plan, plant bugs, and rebuild the embedded jars.
//
// No package of the product imports them, except in tests.
package test
