package sparkenv

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// firstDescriptor is above the descriptors that shell scripts use, and those that bash saves them in.
const firstDescriptor = 40

// memoryFile returns a file without a name in any directory, positioned at its start.
func memoryFile(content []byte) (*os.File, error) {
	fd, err := unix.MemfdCreate("spark-env", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a file in memory: %w", err)
	}
	f := os.NewFile(uintptr(fd), "spark-env")
	if _, err := f.WriteAt(content, 0); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// inheritable returns the descriptor of a file in memory that stays open in an executed program.
func inheritable(content []byte) (int, error) {
	f, err := memoryFile(content)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return unix.FcntlInt(f.Fd(), unix.F_DUPFD, firstDescriptor)
}

func closeDescriptor(fd int) { _ = unix.Close(fd) }
