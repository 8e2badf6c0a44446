// Package reachability finds out whether many workers have failed, or the leader is cut off from them.
// The leader's [Inspector] asks the other masters, whose [Server] probes the workers. What follows from
// the answers is decided in master/health.
package reachability
