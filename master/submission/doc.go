// Package submission takes drivers of cluster mode, on any master: by REST, by the RPC of Spark's
// own submission client and by gRPC. It also ends them and reports where they stand.
//
// Each request becomes one command, which is forwarded to the leader, or is answered from a state
// that is not older than the request. The format of REST requests is that of package
// master/submission/rest. Where and when a driver runs is not decided here.
package submission
