// Package original runs the unmodified Master and Workers of a Spark release, to compare Firesteel
// with them and to check the jobs of package spark.
package original
