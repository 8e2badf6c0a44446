// Package cgroups limits the memory, CPU time and processes of executors and drivers with the kernel's
// control groups (cgroups), version 1 or 2. Linux only.
//
// [Limits] is the group of all children of a worker. It is below the worker's own group, so that the
// limits of a container or a systemd service apply as well. A [Group] holds one process tree:
//
//	firesteel-PID-START-N/   the total memory and process limits
//	  app-1-0-1/             the CPU weight
//	    tree/                the processes, with their memory, process and CPU limits
//
// The weight is on a level of its own because JDKs without the fix for JDK-8281181 derive their
// processor count from the weight of the group that they are in. For the same reason that group repeats
// the settings of the worker's own group, which is what a JVM would read without this package.
package cgroups
