// Package master is a master process. It starts and stops the parts of a master, each a package of
// its own that asks for what it needs, and connects them (parts.go and features.go).
//
// What remains here is the leader (leader.go), which exists for one term. It hands the changes of
// the replicated state to the parts that act on them and has the scheduler plan. A new leader needs
// no recovery phase: it starts from the state and goes on as any leader does.
//
// # Performance
//
// These choices keep the CPU time per application low, in order of gain:
//
//   - A registration costs one write, although a driver registers with all masters. A follower
//     forwards its copy only if the application does not appear in the log.
//   - An untouched ballast (cmd/clusterd/master_heap.go) keeps the small live heap from being
//     collected very often.
//   - With Spark's default selection policy, the scheduler takes workers from an index by free
//     cores, and stops when every kind of request has failed once. Other policies, and the
//     placement of drivers, list all free workers.
//   - Pending drivers are indexed by the resources that they need, so the cost of a pass does not
//     grow with the backlog.
//   - A command that is proposed on the leader needs no goroutine or system call of its own.
//
// The remaining cost is connections, Java serialization, and two synced writes for each log entry.
// Syncs are never weakened for speed.
//
// # Large clusters
//
// Some work grows with the cluster, and competes with applications for the leader's CPU. It has
// these bounds:
//
//   - Garbage collection scans each worker's records and goroutines. An idle connection on the
//     Spark port has one goroutine and a 512-byte buffer. A gRPC session has five goroutines, three of
//     them in grpc-go.
//   - Up to 8,000 Firesteel workers send at most 1,000 heartbeats a second in total. In a larger
//     cluster, each sends one every 8 s. A worker with a driver sends one at least every 3.5 s.
//   - The leader pings 100 stock Spark Workers a second, but each at least every 15 s.
//   - The failure detector examines all workers five times a second, or 5,000 workers a second in
//     larger clusters. A suspicion or a new session updates only that worker.
//   - A mass failure causes at most 2,000 probes and 1,000 repeated probes a second, and 16
//     removals in the log at a time. WorkerRemoved is sent only to applications that may have used
//     the host.
//   - A failover commits the inventory of each worker, but repeats no registration. The new leader
//     dials 500 stock Spark Workers a second. It reports the first 200 running executors to their
//     drivers again, and after that only those that started in the last 10 s, at 1,000 a second.
//
// Spark messages that all workers send at once, or that all drivers receive at once, pass through a
// limits.Lane. Otherwise thousands of ready goroutines would delay Raft's heartbeats and users'
// requests.
package master
