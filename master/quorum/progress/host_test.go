package progress

import (
	"bytes"
	"os"
	"syscall"
	"testing"
)

func TestOutOfDescriptors(t *testing.T) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || OutOfDescriptors() {
		t.Fatalf("out of descriptors within the limit %v: %v", limit, err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	out := OutOfDescriptors()
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || !out {
		t.Errorf("out of descriptors with a limit of 0: %t, %v", out, err)
	}
}

func TestCPUWaitReadsTheKernelsCounters(t *testing.T) {
	data, _ := os.ReadFile("/proc/self/schedstat")
	if fields := bytes.Fields(data); len(fields) < 2 || string(fields[1]) == "0" {
		t.Skip("the kernel reports no wait")
	}
	if waited := CPUWait(); waited <= 0 {
		t.Errorf("waited %s, but the main thread has %s", waited, data)
	}
}
