package config

import "golang.org/x/sys/unix"

func physicalMemory() int64 {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return 2 * GiB // Spark's guess when it cannot tell
	}
	return int64(info.Totalram) * int64(info.Unit)
}
