// Package faststart gives client-mode drivers a class data archive, with the code that workers use.
//
// Only Spark's launcher knows a driver's final options and class path. So the script that clusterctl env
// installs passes the launcher's command line through "launch", which adds the archive or reports why it
// cannot. If that fails in any way, the script runs the original command line.
//
// If the archive is missing, "launch" starts "build" in a session of its own. That waits until the driver has
// exited, so it takes no CPU time or memory from the application that has caused it.
package faststart

// Command is the first argument of clusterctl that selects this package. It is not for users.
const Command = "internal-class-data"
