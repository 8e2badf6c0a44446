package workertest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"
)

// HangMount covers a directory with a FUSE file system whose server never responds.
func HangMount(t *testing.T, dir string) (unmount func()) {
	t.Helper()
	_, unmount = mountFUSE(t, dir)
	return unmount
}

// StallMount is HangMount with a server that receives requests. awaitRequest returns after it has
// received one from a process, whose thread then cannot be killed until the unmount.
func StallMount(t *testing.T, dir string) (awaitRequest func(pid int), unmount func()) {
	t.Helper()
	device, unmount := mountFUSE(t, dir)
	request := make([]byte, 1<<16)
	receive := func() error {
		_, err := device.Read(request)
		return err
	}
	err := errors.Join(device.SetReadDeadline(time.Now().Add(Patience)), receive()) // FUSE_INIT
	if err == nil {
		// struct fuse_out_header and the oldest struct fuse_init_out, from the kernel's fuse.h.
		err = binary.Write(device, binary.NativeEndian, struct {
			Length, Error uint32
			Unique        uint64
			Major, Minor  uint32
			Limits        [4]uint32
		}{Length: 40, Unique: binary.NativeEndian.Uint64(request[8:]), Major: 7, Minor: 22})
	}
	if err != nil {
		unmount()
		t.Fatal("initialize the FUSE file system:", err)
	}
	return func(pid int) {
		t.Helper()
		for {
			if err := receive(); err != nil {
				t.Fatal("no FUSE request received:", err)
			}
			thread := binary.NativeEndian.Uint32(request[32:]) // in struct fuse_in_header
			if _, err := os.Stat(fmt.Sprintf("/proc/%d/task/%d", pid, thread)); err == nil {
				return
			}
		}
	}, unmount
}

func mountFUSE(t *testing.T, dir string) (device *os.File, unmount func()) {
	t.Helper()
	fd, err := syscall.Open("/dev/fuse", syscall.O_RDWR|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err == nil {
		err = syscall.Mount("hung", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fd))
		device = os.NewFile(uintptr(fd), "/dev/fuse") // it can be polled only after the mount
	}
	if err != nil {
		device.Close()
		t.Skip("no FUSE file system can be mounted:", err)
	}
	return device, func() { device.Close(); _ = syscall.Unmount(dir, syscall.MNT_DETACH) }
}
