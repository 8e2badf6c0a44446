// Package workdir records which directories of a work directory were made by which worker process,
// and which of them are in use. The cleanup deletes by these records alone: a name such as
// app-2026...-0001 proves nothing, and several workers may share one work directory.
//
// Everything is in files below <work>/.firesteel, so that it outlives the worker. Each worker
// process has an incarnation id.
//
//	workers/<incarnation>/lock       locked (flock) while the process is alive, however it ends
//	workers/<incarnation>/origin     boot id and pid namespace; for people also the worker's id and pid
//	workers/<incarnation>/processes  its child processes (package reaper)
//	workers/<incarnation>/scratch    the scratch directories that it has made elsewhere, one per line
//	dirs/<name>/made                 <work>/<name> was made by a worker: its kind, device and inode
//	dirs/<name>/<incarnation>        that process uses the directory; if it contains a time, until then
//	dirs/<name>/fetched              the file that the worker has fetched into it: name, inode, size and time
//	dirs/<name>/stripped             fetched files have been deleted
//	exits/                           unreported exits of drivers, see Exits
//	trash/                           what is being deleted is moved here first, in one step
//	lock                             shared while a directory is claimed, exclusive while one is deleted
//
// The package does not decide what is deleted when; that is up to the worker's cleanup.
package workdir
