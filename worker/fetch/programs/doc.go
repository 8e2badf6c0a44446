// Package programs keeps the programs that task drivers supply for their executors.
//
// A [Store] has a program under its SHA-256. It is fetched once, however many executors wait for it, written to a
// file of its own, checked, and renamed. Programs of jobs may read and run the files, not change them: the folder
// belongs to the worker. Where jobs run as the worker's own account they could, so a file that has changed since it
// was checked is checked again before each use.
//
// The package does not connect to drivers and starts nothing.
package programs
