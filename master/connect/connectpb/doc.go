// Package connectpb has the few messages of the Spark Connect protocol that the masters send themselves.
package connectpb

// ServicePath is the prefix of the paths of all methods.
const ServicePath = "/spark.connect.SparkConnectService/"
