// Package scripted is a cluster-mode driver that follows the commands of a test, and reports when
// each of its processes runs.
//
// A [Controller] listens on a Unix socket in the run's directory. Every process of a scripted
// driver connects to it at once, names itself, and follows commands from then on. The kernel closes
// the connection when the process ends, however it ends, and a socket in the file system is reached
// from every network namespace. So the controller knows when each process started and ended, also
// on workers that are cut off, and notices if two processes of one driver run at the same time
// ([Controller.Overlaps]).
//
// Two programs follow the same commands. [JavaHome] makes a Java home whose java is our own binary:
// it starts in milliseconds and most tests use it. Package test/harness/spark compiles the other, a Java
// program under the unmodified DriverWrapper of a Spark release, which can have an application
// (spark.DriverJar).
package scripted
