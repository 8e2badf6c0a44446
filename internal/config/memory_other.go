//go:build !linux

package config

// physicalMemory returns Spark's guess for an unknown host. Workers require Linux.
func physicalMemory() int64 { return 2 * GiB }
