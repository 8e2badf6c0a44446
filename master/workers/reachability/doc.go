// Package reachability finds out whether many workers have failed, or the leader is cut off from them.
// The leader's progress check asks the other masters, whose [Server] probes the workers.
package reachability
