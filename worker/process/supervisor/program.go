package supervisor

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// ownProgram is the path by which a process starts its own binary.
const ownProgram = "/proc/self/exe"

// program is an open binary. It can be started even after its file has been replaced or deleted.
type program struct {
	fd       int
	path     string // where it was found
	settings []byte // see Hello
}

func openProgram(path string) (*program, error) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd)
	high, err := duplicateAbove(fd, agentSocket) // a child's own files replace the descriptors up to that
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return &program{fd: high, path: path}, nil
}

func (p *program) close() { _ = unix.Close(p.fd) }

// execPath returns the path by which a child of this process executes the program. One of the child's
// files must come from [program.above].
func (p *program) execPath() string { return "/proc/self/fd/" + strconv.Itoa(p.fd) }

// above returns a copy of a file for a child that executes the program. Between fork and exec, Go
// overwrites the descriptors that follow the highest one of the child's files.
func (p *program) above(fd int) (*os.File, error) {
	high, err := duplicateAbove(fd, p.fd)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(high), "child"), nil
}

// installedPath returns the path by which this process was started. Symbolic links are not resolved,
// since an upgrade may point one at another version.
func installedPath(arg0 string) (string, error) {
	if path, err := exec.LookPath(arg0); err == nil {
		found, errFound := os.Stat(path)
		own, errOwn := os.Stat(ownProgram)
		if errFound == nil && errOwn == nil && os.SameFile(found, own) {
			return filepath.Abs(path)
		}
	}
	return os.Executable()
}
