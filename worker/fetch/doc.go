// Package fetch copies a driver's jar or file to its worker, as Spark's Worker does
// (DriverRunner.downloadUserJar, Utils.fetchFile), from
//
//	a path, file:          copied
//	local:                 used in place
//	http:, https:
//	spark://HOST:PORT/...  the file server of a running driver (not supported by Spark's Worker)
//	all other schemes      by the Hadoop libraries of the driver's Spark home, see WithHome
//	s3a:, s3:              by a built-in client if that home has no S3 connector
//
// Hadoop runs in a short-lived JVM that sends the file to the worker, so every scheme has the same
// limits and checks. A failed fetch leaves nothing in the driver's directory. Its error is one line
// for the driver's user: what was tried (without secrets), what happened, what to do. A fetch ends at
// once with its context, and its memory does not depend on the size of the file. The error of a source
// that is unavailable is transient, see package starterror.
//
// The package does not unpack archives or resolve globs, Maven coordinates or --jars: drivers do
// that themselves.
package fetch
