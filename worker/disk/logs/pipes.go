package logs

import (
	"errors"
	"io"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// pipeSize is how much a child can write while no agent reads, before it blocks. All pipes of an
// unprivileged user share 64 MiB (fs.pipe-user-pages-soft).
const pipeSize = 256 << 10

// Pipe returns a pipe for the output of a child process.
func Pipe() (read, write *os.File, err error) {
	if read, write, err = os.Pipe(); err != nil {
		return nil, nil, err
	}
	if raw, err := read.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _, _ = unix.FcntlInt(fd, unix.F_SETPIPE_SZ, pipeSize) }) // optional
	}
	return read, write, nil
}

// copying is held for reading while text has left a pipe and is not written yet.
var copying sync.RWMutex

// StopCopying waits until all text that this process has read from pipes is written, and blocks every Copy
// for good. An agent calls it before it exits, so that the next one finds the rest in the pipes.
func StopCopying() { copying.Lock() }

// Copy writes what arrives in a pipe to dst, until the last writer has closed the pipe or its read deadline
// has passed. It ignores write errors, so that the child never blocks.
func Copy(dst io.Writer, pipe *os.File) {
	raw, err := pipe.SyscallConn()
	buf := make([]byte, 32<<10)
	for open := true; open && err == nil; {
		err = raw.Read(func(fd uintptr) (done bool) {
			copying.RLock()
			defer copying.RUnlock()
			n, err := unix.Read(int(fd), buf)
			switch {
			case n > 0:
				_, _ = dst.Write(buf[:n])
			case errors.Is(err, unix.EAGAIN):
				return false
			default:
				open = errors.Is(err, unix.EINTR)
			}
			return true
		})
	}
}
