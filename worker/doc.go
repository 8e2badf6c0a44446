// Package worker is the agent that runs on every worker machine: it keeps a session open with the
// leading master and carries out its commands.
//
// Its parts are packages of their own and do not know the agent:
//
//	discovery  finds the leader
//	session    the connection to the leader
//	launch     runs executors and drivers
//	supervisor the parent process, which keeps executors and drivers running while the agent is replaced
//	process    starts child processes that cannot outlive the worker
//	guard      a second process that kills them if the worker is killed
//	logs       their stdout and stderr
//	measure    what the processes really use
//	logupload  copies of the ends of logs on two masters
//	fetch      downloads a driver's jar
//	resources  custom resources such as GPUs
//	shuffle    Spark's external shuffle service
//	exitstore  keeps the exits of drivers on the disk until a leader has them
//	workdir    records which directories belong to which worker, for the cleanup
//	cleanup    deletes them when they are old
//	programs   programs of task drivers
//	account    the accounts that children run as
//	memlimit   their cgroups: CPU weights, and limits of memory, CPU time and processes
//	ui         web pages
//
// Below internal, these have the worker's own state. Each takes what it needs in a Deps; open.go connects them.
//
//	workerdata   the data directory
//	workspace    the work directory, the guard and the launcher
//	isolation    accounts, cgroups and temporary directories
//	caches       class data archives, Python environments and Maven packages
//	hoststorage  the directory of saved tables
//	examine      checks of the host
//	masterclient calls to masters outside the session
//	journals     completed tasks that the masters lack
//	logcopies    uploads of log tails and event logs
//	shufflehost  the shuffle service and its relay
//
// The masters decide what runs here. The agent sends them its full list at the start of a session
// (hello), so a new leader needs no other source. docs/reference/settings.md lists the settings.
//
// # Reloads
//
// A reload of the agent takes the same path as a crash. The agent stores every fact with the
// supervisor before it acts on it, so it has nothing to save when it exits. For a reload, it only
// notifies the leader, and finishes writing the log text that it has read.
//
// A new agent repeats the stored launch commands before its hello. It adopts a process that exists,
// and repeats a preparation that was interrupted. Helpers such as pip exit with their agent. The
// new agent also inherits the lease, the highest term, the drain and pending kills. With a new
// lease, it could restart a driver that is already running elsewhere.
//
// A worker inside another process, as in clusterd dev and in tests, has a nil supervisor.Client and
// starts its children itself.
//
// # Memory
//
// An idle worker does not return clean pages to the kernel. They are about 10 MiB of shared page
// cache, which the kernel reclaims by itself.
package worker
