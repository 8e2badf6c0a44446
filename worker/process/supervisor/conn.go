package supervisor

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	maxMessage = 256 << 20 // in bytes; above every launch command
	maxFiles   = 16        // per message
)

// conn carries messages over a Unix stream socket: a length of four bytes, to which the files are
// attached, and then the CBOR. Any goroutine may send; only one may receive.
type conn struct {
	socket  *net.UnixConn
	sending sync.Mutex
}

// newConn takes ownership of f.
func newConn(f *os.File) (*conn, error) {
	defer f.Close()
	c, err := net.FileConn(f)
	if err != nil {
		return nil, err
	}
	socket, ok := c.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(errors.New("not a Unix socket"), c.Close())
	}
	return &conn{socket: socket}, nil
}

// send returns when the kernel has the whole message, so it arrives even if this process is killed.
func (c *conn) send(m message) error {
	body := Encode(m)
	frame := append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(body)), uint32(len(body))), body...)
	var rights []byte
	if len(m.files) > 0 {
		rights = unix.UnixRights(m.files...)
	}
	c.sending.Lock()
	defer c.sending.Unlock()
	n, _, err := c.socket.WriteMsgUnix(frame, rights, nil)
	if err == nil && n < len(frame) {
		_, err = c.socket.Write(frame[n:])
	}
	return err
}

// receive returns the next message. If this process is out of descriptors, it has fewer files than
// were sent.
func (c *conn) receive() (m message, err error) {
	var length [4]byte
	control := make([]byte, unix.CmsgSpace(4*maxFiles))
	n, controlBytes, _, _, err := c.socket.ReadMsgUnix(length[:], control)
	if err != nil {
		return m, err
	}
	files := descriptorsOf(control[:controlBytes])
	defer func() {
		if err != nil {
			closeAll(files)
		}
	}()
	if _, err := io.ReadFull(c.socket, length[n:]); err != nil {
		return m, err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size > maxMessage {
		return m, fmt.Errorf("message of %d bytes exceeds the limit of %d", size, maxMessage)
	}
	body, err := io.ReadAll(io.LimitReader(c.socket, int64(size)))
	if err != nil {
		return m, err
	}
	if len(body) < int(size) {
		return m, io.ErrUnexpectedEOF
	}
	if err := Decode(body, &m); err != nil {
		return m, fmt.Errorf("decode a message: %w", err)
	}
	m.files = files
	return m, nil
}

func descriptorsOf(control []byte) (all []int) {
	messages, _ := unix.ParseSocketControlMessage(control) // the kernel has written them
	for _, m := range messages {
		fds, _ := unix.ParseUnixRights(&m)
		all = append(all, fds...)
	}
	return all
}

func closeAll(fds []int) {
	for _, fd := range fds {
		_ = unix.Close(fd)
	}
}

// duplicate returns a new descriptor of a file or socket. Unlike os.File.Fd it does not switch to
// blocking mode, which all descriptors of a file share.
func duplicate(f syscall.Conn) (fd int, err error) {
	raw, err := f.SyscallConn()
	if err != nil {
		return 0, err
	}
	if controlErr := raw.Control(func(old uintptr) { fd, err = duplicateAbove(int(old), 0) }); controlErr != nil {
		return 0, controlErr
	}
	return fd, err
}

// duplicateAbove returns a new descriptor whose number is greater than floor.
func duplicateAbove(fd, floor int) (int, error) {
	return unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, floor+1)
}
