package storagedir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"unicode/utf8"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"golang.org/x/sys/unix"
)

// Read returns the status of a path, with the requested part of its content or entries. name is a result
// of Relative. It follows no symbolic link.
func Read(dir, name string, r *clusterpb.StorageRead) (*clusterpb.StorageReply, error) {
	if r.GetOffset() < 0 || r.GetLength() < 0 || r.GetLength() > storage.ChunkSize {
		return nil, fmt.Errorf("invalid range: read at most %d bytes at a time", storage.ChunkSize)
	}
	parent, st, err := locate(dir, name)
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	reply := &clusterpb.StorageReply{File: fileOf(name, st)}
	if reply.File.Directory && r.GetList() {
		return reply, readPage(int(parent.Fd()), name, string(r.GetPage()), reply)
	}
	if !reply.File.Regular || r.GetLength() == 0 {
		return reply, nil
	}
	f, err := openFile(int(parent.Fd()), name, unix.O_RDONLY, st)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data := make([]byte, max(0, min(int64(r.GetLength()), st.Size-r.GetOffset())))
	n, err := f.ReadAt(data, r.GetOffset())
	if err == nil || errors.Is(err, io.EOF) {
		err = unix.Fstat(int(f.Fd()), st) // after the read, so that the client notices a concurrent write
	}
	return &clusterpb.StorageReply{File: fileOf(name, st), Data: data[:n]}, err
}

func fileOf(name string, st *unix.Stat_t) *clusterpb.StorageFile {
	named := utf8.ValidString(name)
	return &clusterpb.StorageFile{Path: valid(name), Directory: named && isDir(st), Regular: named && isRegular(st),
		Executable: st.Mode&0o100 != 0, Size: st.Size, ModifiedNs: st.Mtim.Nano(), Inode: st.Ino}
}

func isRegular(st *unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFREG }

// openFile opens the regular file with the last element of name in parent, and stores its status in st.
func openFile(parent int, name string, flags int, st *unix.Stat_t) (*os.File, error) {
	fd, err := unix.Openat(parent, path.Base(name), flags|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	if err := unix.Fstat(fd, st); err != nil || !isRegular(st) {
		unix.Close(fd)
		return nil, errors.Join(err, fmt.Errorf("%w %s: it is not a regular file", ErrInvalidPath, name))
	}
	return os.NewFile(uintptr(fd), name), nil
}
