// Package differential gives the same environment, conf files, flags and submissions to stock Spark's
// Master and Worker and to Firesteel's, and compares the results. It has only tests, which need the
// build tag realspark.
//
// An installation (installations_test.go) is run once on each side and yields named observations. They
// must be equal, except for the intended differences (differences_test.go), which
// docs/reference/spark-compatibility.md must list. TestConnectServer does the same for Spark's own
// Connect server and the gateway.
//
// TestSiteDefaultsAsInSparkSubmit generates sites and submissions from the table in
// defaults_cases_test.go, and compares the properties of each kind of driver with spark-submit's.
//
// # The corpus
//
// TestCorpus runs the programs in testdata/corpus on the reference deployment. With FIRESTEEL_FULL, each
// runs in all its modes, with two workers and with one. Their output, exit status and files in $OUT and
// /tmp/firesteel-corpus must be those on stock Spark. Client mode uses a class data archive, as it does
// for users. A new program is one file, with optional directives:
//
//	# modes: client cluster    the modes that apply; by default also connect. job is for TestCorpusAsJobs
//	# hosts: one               it uses a local path, which stock Spark supports only on one host
//	# spark: 4                 run it on Spark 4 in all modes, not only with Spark Connect
//	# args: --output "$OUT"    its arguments, for a shell; $OUT is a new path on the shared file system
//	# conf: KEY=VALUE ...      properties of the application or the Connect server
//	# submit: --files a.json   further flags of spark-submit and clusterctl driver submit
//	# setup: COMMAND           a shell command that runs in its directory first (repeatable)
//	# exit: 3                  its exit status on stock Spark, if not 0
//	# may-fail: client         in this mode, it may fail with a documented error that names the cause
//	# supervise: yes           it fails once, and is restarted
//	# stop-after: TEXT         it is stopped gracefully when a line of its output begins with TEXT
//
// # Runs on a used server
//
// TestRunsStartClean runs testdata/shared_state.py after and beside a predecessor that has left its mark
// on each kind of state in the server's JVM. To add a kind, report it in that program.
//
// # The fault matrix
//
// The tests in fault_test.go inject faults into the reference deployment, under real jobs, and need
// root. The suites fencing, host-faults, master-faults and master-outages together cover each fault and
// each duration. The full matrix, in the suite exhaustive, has a test for each kind of fault, such as
// TestFaultMastersCut. Its subtests are the durations: 2, 10 and 40 s, or 4 minutes for
// TestFaultMastersLongDown. TestFaultOutage is the 10 s row of TestFaultMastersCut.
//
//	MastersCut                            the masters are cut from all workers
//	ClientCut                             the login host is cut from the masters
//	MastersPaused, MastersDown            all masters get SIGSTOP, or SIGKILL and a restart
//	DriverHostCut, DriverHostPaused       the worker that has the cluster-mode drivers
//	ExecutorHostCut, ExecutorHostPaused   the worker that has the Spark executors
//	DriverHostFirewall                    the drivers' host rejects new inbound connections and datagrams
//	ExecutorHostFirewall                  the same firewall on the executors' host
//	ExecutorBoundJobs                     faults of the executors' host, under localCheckpoint() and a barrier stage
//
// All jobs share the fault; package trial has them. A test logs a table with each job's outcome,
// executions, lost executors and delay. A cell fails in these cases:
//
//   - A client-mode application, a cluster-mode or supervised driver, or a stream fails or runs again,
//     but does not under the same fault on stock Spark's Master and Workers.
//   - A Spark Connect job, a scheduled run, or an attached or detached task array fails or runs again.
//   - A job loses an executor in a fault of up to 40 s, unless a worker's fault also fails or restarts
//     it on stock Spark.
//
// A job that has survived must also succeed when it is told to stop. Stock Spark runs only if a verdict
// depends on it, or if FIRESTEEL_STOCK is set:
//
//	FIRESTEEL_STOCK=yes go test -tags realspark -timeout 1h -v -run TestFaultMastersDown/10s ./test/e2e/differential
package differential
