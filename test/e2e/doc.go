// Package e2e has the tests with real processes and real Spark: build tag realspark, run by
// ./scripts/test.
//
// Most tests use one cluster of three masters and two workers, one after the other, and repair it
// first if necessary. Every test checks the results of its jobs, the state of the masters
// afterwards, and that no process is left behind. Tests wait for events; timeouts only end tests
// that hang.
//
// Workers use class data archives, as they do by default. TestMain lets one worker build them, in
// a directory that all share.
package e2e
