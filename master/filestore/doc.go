// Package filestore keeps the detached jobs of "clusterctl run": it takes their requests, submits their
// drivers, and stores their journals, so that a job outlives the machine of its driver.
//
// Files are too large for Raft. They are cut into chunks that never change, and a chunk is stored when
// a majority of the masters has it on disk. The state has only the numbers of chunks that count
// (fsm.DetachedJob), so all readers see the same journal, and a driver that was replaced cannot add to it. Each
// master fetches the chunks that it lacks, and removes a job a week after its end.
//
// The same chunks hold files without a job: uploads of cluster-mode drivers, and event logs. Such a file exists
// once its record is on a majority. Records are not in the state: masters copy them from each other, and each
// applies the same rules of retention to its own disk. The state only pins the uploads of drivers (fsm.Uploads).
//
// The state retains only the last completed drivers. Each master therefore writes a record of a job that completes,
// and copies the records that it has missed from the other masters.
//
// A new master has none of these files, so the leader takes a Census of those that work needs. A master that is
// asked for a file that it lacks copies it at once. Package storedfiles draws the conclusions.
//
// The package does not read what is in the chunks: see package task/command/detached.
package filestore
