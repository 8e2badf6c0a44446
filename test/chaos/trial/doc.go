// Package trial runs the same jobs on the reference deployment or on stock Spark's Master and
// Workers, injects a fault, and reports what became of each job. It needs root.
//
// A job completes a round of work every second or two until a file tells it to stop, so it can take
// several faults in turn. What it has done is read from its own journal, not from the cluster.
//
// Both sites have a login host and two workers, and place the jobs alike. The second worker joins
// after the cluster-mode drivers have started on the first, and then gets the Spark executors,
// because it has more free cores. Stock Spark has one Master, which recovers its state from files.
//
// Shared storage is a bind mount, so a partitioned host still writes to the journals. The JVMs use
// options that save CPU time. No timeout of Spark or Firesteel is changed, except that the Connect
// server keeps an idle executor.
package trial
