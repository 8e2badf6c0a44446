// Package oracle tests the guarantees of docs/reference/queues.md, "Guarantees". Time, workers and programs are
// simulated. The state machine and the planners are the real ones, with the default settings.
//
// The checks know nothing of the scheduler's order: they try every set of executors that could be removed. By
// default, the tests run a fixed sample of each family of workloads. This command runs all of them:
//
//	go test ./scheduler/internal/oracle -all
package oracle
