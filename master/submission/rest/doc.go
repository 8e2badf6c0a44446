// Package rest is the server's side of Spark's REST submission protocol
// (org.apache.spark.deploy.rest): paths, requests, answers, status codes and quirks as Spark 4.x
// serves them on port 6066. A Backend executes the requests; the package has no state and does not
// depend on masters.
//
// Package contract holds the answers of Spark's own Master of 3.5.9 and 4.3.0 to a table of
// requests; the tests compare ours with them. Two things differ on purpose: where the original
// answers with a Java stack trace, this server returns the exception's first line and the reason;
// and a request for fewer than zero cores is refused.
package rest
