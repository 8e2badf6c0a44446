// Package cgroup reads the limits of CPU time and memory of this process: those of a container, or
// of a systemd service. It supports cgroup v1, v2 and both at once, and reads the same files as the
// JVM (CgroupSubsystemFactory).
//
// Limits of parent groups count too, since the kernel enforces them. The JVM considers them from
// JDK 24 on. [MemoryKills] counts the processes that were killed for lack of memory.
package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Limits are what a process may use.
type Limits struct {
	Cores  float64 // CPU time in each second, as 1.5; 0 for no limit
	Memory int64   // bytes; 0 for no limit
}

// Read returns the limits of this process. Without cgroups there are none. The error names a file
// that cannot be read or parsed; the limits that were found are returned with it.
func Read() (Limits, error) { return read("/") }

// group is this process's place in one hierarchy.
type group struct {
	mount string // where the hierarchy is mounted
	path  string // of the group below it: "/" or "/a/b"
	v2    bool
}

// read reads below another root, for tests.
func read(root string) (l Limits, err error) {
	groups, mounts, err := readProc(root)
	if err != nil {
		return l, err
	}
	cpu, hasCPU := find("cpu", groups, mounts)
	memory, hasMemory := find("memory", groups, mounts)
	var errCPU, errMemory error
	if hasCPU {
		l.Cores, errCPU = lowest(root, cpu, cores)
	}
	if hasMemory {
		var bytes float64
		bytes, errMemory = lowest(root, memory, memoryBytes)
		l.Memory = int64(bytes)
	}
	return l, errors.Join(errCPU, errMemory)
}

// readProc returns the groups and the mounts of this process; both are empty without cgroups.
func readProc(root string) (groups, mounts string, err error) {
	g, err := os.ReadFile(filepath.Join(root, "proc/self/cgroup"))
	if errors.Is(err, fs.ErrNotExist) {
		return "", "", nil
	}
	m, errMounts := os.ReadFile(filepath.Join(root, "proc/self/mountinfo"))
	if err := errors.Join(err, errMounts); err != nil {
		return "", "", fmt.Errorf("find the cgroup of this process: %w", err)
	}
	return string(g), string(m), nil
}

// find finds the group that controls a resource: one of v1 where such a hierarchy is mounted, else
// that of v2.
func find(controller, groups, mounts string) (found group, ok bool) {
	v1, v2 := "", ""
	for line := range strings.Lines(groups) { // 4:cpu,cpuacct:/docker/1 or 0::/user.slice
		f := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3)
		switch {
		case len(f) < 3:
		case slices.Contains(strings.Split(f[1], ","), controller):
			v1 = f[2]
		case f[0] == "0" && f[1] == "":
			v2 = f[2]
		}
	}
	for line := range strings.Lines(mounts) { // 33 32 0:30 /root /mount/point rw - cgroup cgroup rw,cpu
		before, after, _ := strings.Cut(line, " - ")
		place, kind := strings.Fields(before), strings.Fields(after)
		if len(place) < 5 || len(kind) < 3 {
			continue
		}
		root, mount := unescape(place[3]), unescape(place[4])
		switch {
		case kind[0] == "cgroup" && v1 != "" && slices.Contains(strings.Split(kind[2], ","), controller):
			return group{mount: mount, path: below(root, v1)}, true
		case kind[0] == "cgroup2" && v2 != "" && !ok:
			found, ok = group{mount: mount, path: below(root, v2), v2: true}, true
		}
	}
	return found, ok
}

// below returns the path of a group under a mount that shows only what is below root. In a
// container the group may be outside of it; the container's own limits are at the top of its mount
// then.
func below(root, path string) string {
	if root == "/" {
		return filepath.Join("/", path)
	}
	rest, ok := strings.CutPrefix(path, root)
	if !ok || rest != "" && rest[0] != '/' {
		return "/"
	}
	return filepath.Join("/", rest)
}

// unescape reads the octal escapes of mountinfo.
func unescape(s string) string {
	return strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace(s)
}

// lowest returns the lowest limit from the group up to the top of its mount; 0 for none.
func lowest(root string, g group, limit func(dir string, v2 bool) (float64, error)) (float64, error) {
	found := 0.0
	for path := g.path; ; path = filepath.Dir(path) {
		n, err := limit(filepath.Join(root, g.mount, path), g.v2)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the topmost group of v2 has no limits
			return found, fmt.Errorf("read the limits of a cgroup: %w", err)
		}
		if n > 0 && (found == 0 || n < found) {
			found = n
		}
		if path == "/" {
			return found, nil
		}
	}
}

// cores returns quota / period of a group's CPU time; 0 for no limit.
func cores(dir string, v2 bool) (float64, error) {
	if v2 {
		path := filepath.Join(dir, "cpu.max") // "150000 100000" or "max 100000"
		text, err := os.ReadFile(path)
		if err != nil {
			return 0, err
		}
		quota, period, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
		return ratio(path, quota, period)
	}
	path := filepath.Join(dir, "cpu.cfs_quota_us")
	quota, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	period, err := os.ReadFile(filepath.Join(dir, "cpu.cfs_period_us"))
	if err != nil {
		return 0, err
	}
	return ratio(path, strings.TrimSpace(string(quota)), strings.TrimSpace(string(period)))
}

func ratio(path, quota, period string) (float64, error) {
	if quota == "max" || quota == "-1" {
		return 0, nil
	}
	q, errQuota := strconv.ParseFloat(quota, 64)
	p, errPeriod := strconv.ParseFloat(period, 64)
	if err := errors.Join(errQuota, errPeriod); err != nil || p <= 0 {
		return 0, fmt.Errorf("%s: a quota of %q in a period of %q: %w",
			path, quota, period, errors.Join(err, strconv.ErrRange))
	}
	return q / p, nil
}

// memoryBytes returns a group's limit of memory. v1 has a number near 2^63 for none.
func memoryBytes(dir string, v2 bool) (float64, error) {
	path := filepath.Join(dir, "memory.limit_in_bytes")
	if v2 {
		path = filepath.Join(dir, "memory.max")
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	limit := strings.TrimSpace(string(text))
	if limit == "max" {
		return 0, nil
	}
	n, err := strconv.ParseInt(limit, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", path, err)
	}
	const unlimited = 1 << 62
	if n >= unlimited {
		return 0, nil
	}
	return float64(n), nil
}
