// Package tpch provides a workload that is derived from TPC-H, for benchmarks and tests: its data,
// a PySpark application that runs its 22 queries, and a check of the answers against DuckDB.
//
// scripts/setup installs the tools. tpchgen-cli generates the data, and the query texts are read
// from the test jar of Apache Spark's SQL module. TPC-H is a benchmark and a trademark of the
// Transaction Processing Performance Council. The results of this workload are not comparable to
// published TPC-H results.
package tpch
