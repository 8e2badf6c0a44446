// Package jobs keeps the detached jobs of "clusterctl run": it takes their requests, submits their
// drivers, and stores their journals, so that a job outlives the machine of its driver.
//
// Files are too large for Raft. They are cut into chunks that never change, and a chunk is stored when
// a majority of the masters has it on disk. The state has only the numbers of chunks that count
// (fsm.Job), so all readers see the same journal, and a driver that was replaced cannot add to it. Each
// master fetches the chunks that it lacks, and removes a job a week after its end.
//
// The package does not read what is in the chunks: see package task/command/detached.
package jobs
