package machine

import (
	"os"
	"strings"
	"testing"
)

func TestTmpfsIsReported(t *testing.T) {
	t.Parallel()
	if mounts, _ := os.ReadFile("/proc/self/mounts"); !strings.Contains(string(mounts), " /dev/shm tmpfs ") {
		t.Skip("/dev/shm is not a tmpfs")
	}
	if !examineDisk(Dir{Path: "/dev/shm"}).GetInMemory() || examineDisk(Dir{Path: "/proc"}).GetInMemory() {
		t.Error("only /dev/shm is a tmpfs")
	}
}
