// Package process starts child processes that cannot outlive the worker.
//
// A [Launcher] forks from one long-lived thread, so that the kernel's parent death signal means the
// death of the worker. A [Process] leads a session of its own; when it ends, all of its descendants
// are killed with it. Package reaper does the same if the worker itself is killed. Linux only.
package process
