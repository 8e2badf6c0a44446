// Package backup collects the files of a master that a backup holds besides the state, and prepares a
// data directory from a backup for disaster recovery.
//
// The same backup is prepared on every master. At their next start they form a new cluster, whose first
// leader restores the state through the Raft log before it accepts workers. The new cluster has a new
// id, so a master of the old one that returns cannot take part in it.
package backup
