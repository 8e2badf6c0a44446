// Package diskguard keeps one application from filling a worker's disks. It measures the work and scratch
// space of each application and driver, reports a disk that is nearly full, and stops the largest consumer
// if cleanup cannot free enough and stopping it would. It also enforces a limit per consumer.
//
// It polls, and needs neither quotas nor privileges. Free space is read more often the less there is;
// directories are read rarely, and at once when a disk is nearly full.
package diskguard
