// Package logstore keeps the ends of the logs of executors and drivers on masters, so that the
// reason of a failure can be read when the worker's machine is gone.
//
// Workers send what is new to two masters (package worker/uplink/logupload), which keep the last 64 to 128
// KiB of each log in a file of [Store]. Nothing of it is replicated or in the state: to read a log,
// a master looks into its own store and asks the other masters ([Server.Newest]).
package logstore
