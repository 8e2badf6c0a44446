// Package storage keeps the log, the term, the vote and the snapshots of one Raft member in a data
// directory. It knows hashicorp/raft's interfaces and nothing of elections or members.
//
// What it adds to raft-boltdb and raft's own snapshot store:
//
//   - What is read is what was written, or [ErrCorrupt]: every record has a checksum, and [Open]
//     checks the whole directory before raft sees any of it.
//   - A full disk does not end the process: [DiskSpace] keeps a reserve for Raft's own writes, and
//     writes that find no space wait for some. Every other failure of the disk does ([ErrDisk]).
//   - A disk that does not answer is noticed while raft waits for it ([StallDetector]).
//
// Files in reading order: store.go opens and checks a directory; checkedlog.go is the log, with
// checksum.go and boltcheck.go; snapshots.go and partial.go are the snapshots; diskspace.go and
// stall.go watch the disk; readonly.go reads the directory of a node that does not run, and
// salvage.go its log file if that is corrupt.
package storage
