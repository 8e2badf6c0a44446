// Package client has the clients of a cluster that tests need, without Spark:
//
//   - reads of what masters and workers report: GET /json/ of a Spark Master or Worker, ours or the
//     original, and GET /v1/... of ours. Neither can be watched, so [Poll] repeats a read every 20
//     ms;
//   - submissions of cluster-mode drivers, by REST as curl and Airflow send them and by Spark's RPC
//     as org.apache.spark.deploy.Client does;
//   - [App], the driver of an application, as far as masters see it.
//
// The requests are written down here, not taken from Spark. That Spark's own clients are served is
// tested with Spark's own clients, in package e2e.
package client
