// Package servers runs servers on demand as unsupervised cluster-mode drivers: Spark Connect
// servers and History Servers. Any master can start, find and dial one; the state guarantees one
// server for each kind, user and name. The leader also keeps spare Connect servers warm, see
// Spares.
//
// Because a server is an ordinary driver, queues, accounts, logs and failover apply to it. Gateways
// that race to start a server get the same driver. The server's worker reports its port, because
// the registration of its application comes too early, and does not prove who owns the address.
//
// # Selecting a server
//
// A session gets a variant of its server that equals the one that it would start, or else a new one,
// which replaces an unused variant (variants.go). Each client has its own cache there
// (SessionStates.java). Only the first call has a session's settings, and the state records only the
// sessions of jobs. A gateway that does not know a session therefore asks the variants for it.
//
// One function decides whether a server suits a notebook, a job or a spare (differences.go). It
// takes the meaning of each setting from the table of package appconf, which the Java code reads
// too.
//
// # Jobs
//
// A job can be a client of a Connect server (fsm.ConnectClient). Its worker starts only Python,
// and relays its calls to the leader's gateway. The gateway accepts a token that is derived for the
// run, and commits each of the run's sessions. The state then refuses to idle or replace the
// server, and the server ignores its timeouts, even without a leader.
//
// No API resets everything that the sessions of a JVM share, so a run gets an unused server
// (roles.go), which the leader stops afterwards (releases.go). The servers of a user take turns at
// their private catalog; sole_catalog.go handles those that cannot.
//
// A run waits for its server at the gateway (turns.go) rather than in the scheduler, because only
// its first call shows which catalog and settings it needs. Before forwarding that call, the
// gateway gives the session the job's settings and files (configure.go). It then marks the session
// on the server, so that the next gateway does not overwrite what the script has set since.
//
// # Idle and spare servers
//
// A server reports its own idleness through its worker, because only the server knows of streaming
// queries and of sessions on other gateways. An idle server occupies only memory, and waking it
// never fails. It may run without its core for a while, so that no worker is overcommitted and no
// query waits for a driver. See docs/internals/scheduling.md, "Idle servers".
//
// A spare has no user yet, so a server gets its storage after it has started (storage.go). It
// creates the user's directory with its own permissions, so that a privileged worker never writes
// where a user can plant a link. The Python environment belongs to the session, and is built only
// when Spark plans a Python function (SessionPython.java).
//
// A spare warms up on a catalog of its own (WarmUp.java). It does not know its directory yet, and
// can be killed at any time, so it must have nothing to clean up. The files of the warm-up are in
// the driver's memory, because the executor may be on another host. The started metastore then
// passes to the user's catalog (StartedMetastore.java), and the Python process to the user's first
// session (PythonHeir.java). A new server starts its metastore in the same way, while it creates
// its SparkContext (HeadStart.java).
package servers
