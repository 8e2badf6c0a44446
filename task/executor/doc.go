// Package executor is the process that runs the tasks of a task application: Spark's
// CoarseGrainedExecutorBackend.
//
// It is started with an [Identity] in its environment, dials the driver, and runs tasks until the
// application ends. Which functions it can run is up to the program: package task has those of Go
// programs.
package executor
