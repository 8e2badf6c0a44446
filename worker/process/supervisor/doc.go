// Package supervisor keeps a worker's executors and drivers running while its agent is replaced.
//
// The supervisor ([Run]) is the process that the operator starts. It is the parent of the agent, which
// does all of a worker's work, and of the processes that the agent starts through its [Client]. It knows
// nothing of Spark or of the masters. It holds:
//
//   - child processes by key, with their exit codes, until the agent deletes them;
//   - opaque values and open files by key, such as launch commands, listening sockets and locks;
//   - the reaper, which enforces the lease of supervised drivers.
//
// A new agent loads its configuration while the previous one is still running, and then takes over: it
// receives all of this after the previous agent has exited and its last request has been carried out.
// Only one agent has the state at any time. While none is ready, the supervisor answers connections to
// the worker's port with a greeting.
//
// An agent counts as exited as soon as none of its threads can run its code again. A thread that
// waits for a hung mount cannot always be killed, and keeps the process and its open files in
// existence until the mount responds. Only the system call that such a thread has already made can
// still take effect.
//
// The supervisor is not replaced by a reload, so it must work with agents of later versions. Fields and
// message kinds are only added, and an agent may rely on them according to the supervisor's version.
// The same holds for the values that agents store, which an earlier agent reads after a rollback.
//
// The supervisor starts processes as any user, so the only way to reach it is the socket pair that the
// agent inherits. Linux only.
//
// Because the new agent starts first, most failed reloads interrupt nothing. If it fails after the
// takeover, the supervisor runs the previous binary again from an open descriptor. The greeting
// lets the leader tell a restart from a failure. An agent sends no heartbeat and accepts no probe
// unless the supervisor responds, so the leader detects a hung worker if either process hangs.
package supervisor
