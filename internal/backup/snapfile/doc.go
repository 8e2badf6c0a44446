// Package snapfile reads and writes the file of clusterctl snapshot save: the state of a cluster at
// one log index, a description, and a checksum over both. A file that was truncated or changed is
// refused before any of it is used.
//
// It is not the format of the snapshots in a master's data directory, which belong to its Raft log.
package snapfile
