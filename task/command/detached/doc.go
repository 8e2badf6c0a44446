// Package detached runs a job of "clusterctl run" on the cluster, so that its user may leave.
//
// [Client.Submit] stores the request on the masters: the job's description, inputs and files. A worker
// starts the job's driver ([Main]), which runs package job and writes each task that has ended to the
// journal, with its output and files. A driver that is started again leaves out the tasks in the
// journal. [Client.Follow] reads the journal for the user. Until the masters have a task, it is in a spool on the
// worker's disk, which the worker can [Deliver] if the driver is stopped.
//
// The masters keep both as chunks (package master/filestore). The formats are in spec.go, request.go and journal.go.
// They are read by later releases: fields may be added, but not renamed.
package detached
