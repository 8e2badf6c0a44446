// Package processtag names the environment variable by which a worker finds the processes that it
// started, and all of their descendants (package worker/process/reaper). It is set for each child of a
// worker and must not be passed on: neither from the worker's own environment nor from that of a
// program that submits a driver.
package processtag

// Variable is the environment variable.
const Variable = "FIRESTEEL_PROCESS_TAG"
