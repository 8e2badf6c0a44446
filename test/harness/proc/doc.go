// Package proc runs the processes of a test.
//
// Every process has a process group and a log file of its own. It writes to a file and not to a
// pipe since it may outlive this process (demo --keep). [Process.WaitFor] waits for lines of the
// log; inotify reports new ones.
//
// A [Run] marks its processes by an environment variable, which their children inherit. So
// everything that a run started is found in /proc, in any process group. Linux only.
package proc
