// Package bench measures what Firesteel promises, with real processes, and prints a table of goals
// and figures. Spark's own Master is measured in the same run, on the same machine, with the same
// traffic.
//
// A [Row] is one measurement with its goal; [All] returns all. [Bench.Run] runs rows one after the
// other, each with processes of its own and a time limit. A row that fails does not stop the
// others.
//
// A missed goal is no error, since figures depend on the machine. Package e2e tests what must
// always hold.
package bench
