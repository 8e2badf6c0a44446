// Package logs writes and reads the stdout and stderr files of executors and drivers.
//
// [Open] makes the two files of a child process, rolled if so configured ([RollingFile]). [Dir]
// reads a byte range across rolled and compressed files and refuses paths that lead out of the work
// directory. Each file of a rolled log has its offset in an extended attribute, so that a reader's
// position outlasts the deletion of older files. The package knows nothing of processes or HTTP.
package logs
