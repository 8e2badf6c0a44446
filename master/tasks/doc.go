// Package tasks serves the drivers of task applications, those that are not Spark's (package
// task): it registers them, tells them of their executors, and ends the application of a driver that
// is gone.
//
// Every master takes their calls (Server). The leader answers them (Leader); the others pass them on
// to it. Placement does not tell task applications from Spark's.
package tasks
