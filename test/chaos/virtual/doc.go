// Package virtual tests whole quorums of three and five masters in virtual time (see
// [testing/synctest]), under thousands of random faults within a minute.
//
// The tests run the real raftnode, hashicorp/raft, state machine (package fsm), scheduler, both
// sides of workers' sessions (master/workers, worker/uplink/session), dispatcher (master/workers/dispatch),
// failure detector (master/workers/health), driver lease (internal/job/lease) and the worker's supervision of
// drivers (worker/launch). Simulated are the network (delays, cuts in one or both directions,
// messages that arrive after their sender timed out), the disks (a write takes time, and is lost in
// a crash before it is durable), and the clients.
//
// Also simulated are the processes of drivers, and the supervisor and the reaper that keep and kill
// them: a kernel's processes do not run in virtual time. The real ones are tested in the packages of
// the worker, and together with Spark, gRPC and gossip in test/e2e.
//
//   - disk_test.go and network_test.go are the simulated disk and network, master_test.go a master
//     on them, cluster_test.go the quorum.
//   - clients_test.go has the clients, faults_test.go the faults, ledger_test.go the checks.
//   - virtual_test.go has the tests. sabotage_test.go breaks one part at a time, which the checks
//     must detect.
//   - drivers_*_test.go test that two processes of a supervised driver never run at the same time,
//     under faults of workers, their agents and masters, and that a restart of an agent loses nothing.
//   - oracle_*_test.go enumerate the faults of one worker, and compare the state with the processes of
//     every kind of work. The driver of tasks (task/driver) is real, and executors are simulated.
//   - pools_test.go runs the controller of worker pools (master/pools) with an unreliable provider.
//
// A seed determines the faults: kinds, targets, durations, order. It determines neither how
// goroutines interleave nor the random timeouts of raft, so a failure may need several runs
// (-count) to recur.
package virtual
