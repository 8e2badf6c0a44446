// Package sharesim simulates applications that share a cluster. Time, workers and tasks are simulated. The
// state machine, placement and the preemption planner are the real ones.
package sharesim
