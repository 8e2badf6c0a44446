// Package dispatch makes workers run what the replicated state says they should run.
//
// A worker that connects lists what it runs; Attach compares that inventory with the state and
// sends the difference. From then on, Handle sends every change as it is committed. Each connection
// remembers the index of the state it was attached at, so a change that Attach has covered is not
// sent twice.
//
// The package only sends. Reports from workers are committed by package workers.
//
// ApplicationFinished is sent only to the workers that ran the application, so its cost does not
// grow with the cluster.
package dispatch
