// Package reaper makes sure that no process started by a worker outlives it, even if the worker is
// killed or frozen.
//
// Every child process carries a [Tag] in its environment, which all of its descendants inherit,
// whatever session or process group they move to. [Descendants] finds and kills them by that tag.
//
// A [Reaper] runs a second process, the reaper: the worker's own binary, started again. It holds the
// read end of a pipe. When the pipe breaks, the worker is dead and the reaper kills everything that
// the worker started, and then tells the leader so on the worker's port.
// It also keeps the worker's lease: supervised drivers are killed when the
// lease expires, because a frozen worker could not do that. If both processes were killed, the next
// worker of the same work directory calls [Sweep].
//
// A process escapes only if it has removed the tag from its environment and left its session. The
// worker needs [account.Privileged] for children that run as other users. The package does
// not start the worker's children and knows nothing of executors and drivers. Linux only.
//
// A lease ends at an [Instant] of CLOCK_BOOTTIME, which worker and reaper share and which advances
// while the machine is suspended. A virtual machine that is paused by its host has no running clock
// at all: there an expired lease is noticed only when the machine runs again.
package reaper
