package cgroup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// machine writes files below a new root.
func machine(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

const (
	v1Mounts = "33 32 0:30 / /sys/fs/cgroup/cpu,cpuacct rw,relatime - cgroup cgroup rw,cpu,cpuacct\n" +
		"36 32 0:33 / /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory"
	v1Unlimited = "9223372036854771712"
)

func TestRead(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files map[string]string
		want  Limits
	}{
		"no cgroups": {nil, Limits{}},
		"v2 in a container": {map[string]string{
			"proc/self/cgroup":      "0::/",
			"proc/self/mountinfo":   "42 32 0:39 / /sys/fs/cgroup ro - cgroup2 cgroup rw,nsdelegate",
			"sys/fs/cgroup/cpu.max": "100000 100000", "sys/fs/cgroup/memory.max": "2147483648",
		}, Limits{Cores: 1, Memory: 2 << 30}},
		"v2 without limits": {map[string]string{
			"proc/self/cgroup": "0::/a", "proc/self/mountinfo": "42 32 0:39 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw",
			"sys/fs/cgroup/a/cpu.max": "max 100000", "sys/fs/cgroup/a/memory.max": "max",
		}, Limits{}},
		"v2 limits of a slice above": {map[string]string{
			"proc/self/cgroup":                   "0::/spark.slice/w.service",
			"proc/self/mountinfo":                `42 32 0:39 / /sys/fs/c\040group rw - cgroup2 cgroup2 rw`,
			"sys/fs/c group/spark.slice/cpu.max": "250000 100000", "sys/fs/c group/spark.slice/memory.max": "4096",
			"sys/fs/c group/spark.slice/w.service/cpu.max":    "max 100000",
			"sys/fs/c group/spark.slice/w.service/memory.max": "8192",
		}, Limits{Cores: 2.5, Memory: 4096}},
		"v1": {map[string]string{
			"proc/self/cgroup": "9:name=systemd:/x\n4:memory:/a\n1:cpu,cpuacct:/b/c\n0::/",

			"proc/self/mountinfo":                             v1Mounts,
			"sys/fs/cgroup/cpu,cpuacct/b/c/cpu.cfs_quota_us":  "150000",
			"sys/fs/cgroup/cpu,cpuacct/b/c/cpu.cfs_period_us": "100000",
			"sys/fs/cgroup/cpu,cpuacct/b/cpu.cfs_quota_us":    "-1",
			"sys/fs/cgroup/cpu,cpuacct/b/cpu.cfs_period_us":   "100000",
			"sys/fs/cgroup/memory/a/memory.limit_in_bytes":    "1073741824",
			"sys/fs/cgroup/memory/memory.limit_in_bytes":      v1Unlimited,
		}, Limits{Cores: 1.5, Memory: 1 << 30}},
		"v1 in a container that sees the host's paths": {map[string]string{
			"proc/self/cgroup":                            "4:memory:/docker/1\n1:cpu:/docker/1",
			"proc/self/mountinfo":                         strings.ReplaceAll(v1Mounts, " / /sys", " /docker/1 /sys"),
			"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us":  "50000",
			"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us": "100000",
			"sys/fs/cgroup/memory/memory.limit_in_bytes":  "1024",
		}, Limits{Cores: 0.5, Memory: 1024}},
		"memory by v1, CPU by v2": {map[string]string{
			"proc/self/cgroup": "4:memory:/\n0::/a",
			"proc/self/mountinfo": v1Mounts +
				"\n42 32 0:39 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": v1Unlimited,
			"sys/fs/cgroup/unified/a/cpu.max":            "300000 100000",
		}, Limits{Cores: 3}},
	} {
		if got, err := read(machine(t, c.files)); got != c.want || err != nil {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, c.want)
		}
	}
}

func TestReadWhatIsNoLimit(t *testing.T) {
	t.Parallel()
	got, err := read(machine(t, map[string]string{
		"proc/self/cgroup": "0::/\nx", "proc/self/mountinfo": "42 32 0:39 / /cg rw - cgroup2 cgroup2 rw\nx",
		"cg/cpu.max": "many", "cg/memory.max": "1024",
	}))
	if err == nil || !strings.Contains(err.Error(), "cpu.max") || got != (Limits{Memory: 1024}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestReadHere(t *testing.T) {
	t.Parallel()
	if l, err := Read(); err != nil || l.Cores < 0 || l.Memory < 0 {
		t.Errorf("got %+v, %v", l, err)
	}
}
