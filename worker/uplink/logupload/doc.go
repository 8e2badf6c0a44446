// Package logupload sends the ends of the logs of executors and drivers to two masters, so that they
// can be read when this machine is gone (package master/logs/logstore): what has changed every 10 s, and
// at once when a process has ended. Only new text is sent, never more than 64 KiB of a log. If its
// files have been rolled, the whole end is sent again.
package logupload
