package cgroup

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/lib/kernelfile"
)

// UnifiedMount is where a host that uses only cgroup v2 mounts it.
const UnifiedMount = "/sys/fs/cgroup"

// OwnV1 returns the directory of this process's group in the cgroup v1 hierarchy of a controller; "" if
// that is not mounted.
func OwnV1(controller string) string {
	groups, mounts, _ := readProc("/") // empty after an error
	if g, ok := find(controller, groups, mounts); ok && !g.v2 {
		return filepath.Join(g.mount, g.path)
	}
	return ""
}

// OwnV2 returns the directory of this process's group below UnifiedMount; "" if there is none.
func OwnV2() string {
	groups, mounts, _ := readProc("/")
	dir := ""
	for mount := range strings.Lines(mounts) { // a later mount hides earlier ones
		if g, ok := find("none", groups, mount); ok && g.mount == UnifiedMount {
			dir = filepath.Join(g.mount, g.path)
		}
	}
	return dir
}

// At returns the limits that are set on the group in a directory, without those of its ancestors. A limit
// that cannot be read counts as none.
func At(dir string, v2 bool) Limits {
	quota, _ := cores(dir, v2)
	bytes, _ := memoryBytes(dir, v2)
	return Limits{Cores: quota, Memory: int64(bytes)}
}

// MaxProcesses returns how many processes and threads the kernel and this process's groups allow.
func MaxProcesses() int { return maxProcesses("/") }

func maxProcesses(root string) int {
	limit := 1 << 22 // PID_MAX_LIMIT
	lower := func(n int64) {
		if n > 0 && n < int64(limit) {
			limit = int(n)
		}
	}
	lower(Number(filepath.Join(root, "proc/sys/kernel/pid_max")))
	lower(Number(filepath.Join(root, "proc/sys/kernel/threads-max")))
	groups, mounts, _ := readProc(root)
	if g, ok := find("pids", groups, mounts); ok {
		n, _ := lowest(root, g, func(dir string, _ bool) (float64, error) {
			return float64(Number(filepath.Join(dir, "pids.max"))), nil
		})
		lower(int64(n))
	}
	return limit
}

// Number returns the number that a file holds; 0 if it is missing or holds something else, such as "max".
func Number(file string) int64 {
	text, _ := os.ReadFile(file)
	return parseNumber(string(text))
}

func parseNumber(text string) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// Counter returns a value of a file with lines such as "oom_kill 2"; 0 if the file or the key is missing.
func Counter(file, key string) int {
	text, _ := os.ReadFile(file)
	return parseCounter(string(text), key)
}

func parseCounter(text, key string) int {
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(strings.TrimSpace(line), key+" "); ok {
			n, _ := strconv.Atoi(value)
			return n
		}
	}
	return 0
}

// RejectedForks returns a function that counts the processes and threads which the present group of this process
// could not start because of a process limit. It also returns the limit of that group; 0 if it has none.
func RejectedForks() func() (count, limit int) {
	groups, mounts, _ := readProc("/")
	g, ok := find("pids", groups, mounts)
	if !ok {
		return func() (int, int) { return 0, 0 }
	}
	events := kernelfile.Reader(filepath.Join(g.mount, g.path, "pids.events"))
	limit := kernelfile.Reader(filepath.Join(g.mount, g.path, "pids.max"))
	return func() (int, int) { return parseCounter(events(), "max"), int(parseNumber(limit())) }
}
