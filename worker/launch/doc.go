// Package launch runs Spark executors and drivers as processes, exactly as Spark's own Worker
// would.
//
// [Executors] and [Drivers] are the registries: an id is launched at most once, and each launch
// ends in one final report, which stays in the list until the master has acknowledged it.
// Every process is prepared by the list of steps in steps.go. After that,
// [ExecutorCommandLine] and [DriverCommandLine] build the command line and environment;
// [SparkHomes] finds the Spark installation for an application's release.
//
// What to run, and when to stop it, is decided by the caller. The package does not talk to masters.
//
// The command line is built once, and the restart of a supervised driver reuses it. Golden files
// pin the stored descriptions (internal/job/driverspec/testdata) and what is launched from them
// (testdata).
package launch
