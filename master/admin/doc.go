// Package admin serves operators: clusterctl by gRPC, and the forms of the web UI.
//
// It shows what the replicated state has, reads workers' logs from their pages, and turns each
// request to change something into a command. Members of the quorum are added and removed in
// package quorum. Queues, pools and schedules have their own services, in the packages of those
// names.
package admin
