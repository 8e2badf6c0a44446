// Package worker is the agent that runs on every worker machine: it keeps a session open with the
// leading master and carries out its commands.
//
// Its parts are the packages below this one, which do not know the agent; DESIGN.md has their tree. open.go connects
// them.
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
