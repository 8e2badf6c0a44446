// Package discovery finds the leader for a worker. A [MasterList] has the addresses of masters, configured
// and learned; [RequestView] asks them who leads; a [LeaderSearch] says which one to try next, and when.
// It opens no session.
package discovery
