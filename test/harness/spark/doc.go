// Package spark finds installed Spark releases and runs jobs with them as users do: by the
// unmodified spark-submit or by python, in client mode. It also has the environment in which
// Spark's own Master and Worker are started.
//
// The jobs are Python programs in jobs/, embedded. Each checks its own result and prints one line,
//
//	RESULT ok ...     or     RESULT wrong ...
//
// and lines about its progress, at which tests inject faults. Some jobs take commands over a
// loopback connection ([Job.Tell]), since spark-submit does not pass its standard input to Python.
package spark
