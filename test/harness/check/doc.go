// Package check records what the clients of a cluster did and saw during faults, and checks
// afterwards that a single server without faults could have answered the same: linearizability, by
// porcupine.
//
// There are four models, each with one small history for every key, which is checked in
// milliseconds:
//
//   - an application, by the name of its driver: it is registered once, under one id that every
//     answer repeats. It is active until its driver unregistered or disconnected, and ended
//     permanently after that. Linearizable reads must fit in: they show what was acknowledged
//     before they began, and no later read shows an application active again.
//   - a cluster-mode driver, by the name of its submission: however often it is sent, there is one
//     driver. It ends in a state for which there was a reason.
//   - an executor, by application and id: it is on one worker, which starts it at most once; it
//     runs only after its start, and is killed and disappears only if there was a reason.
//   - a worker's cores, by worker: its executors never hold more than it has.
//
// A request without an answer may have been carried out at any later time, or not at all.
package check
