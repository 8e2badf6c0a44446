package proc

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
)

// pipeCapacity is Linux's default.
const pipeCapacity = 64 << 10

// logPipe is a FIFO between a process and its log file. Its reader stands for journald or a container runtime.
type logPipe struct {
	path, logPath string

	mu      sync.Mutex
	reader  *os.File // nil while the pipe is closed
	copying sync.WaitGroup
}

// newLogPipe also returns the process's end of the pipe.
func newLogPipe(logPath string) (*logPipe, *os.File, error) {
	p := &logPipe{path: logPath + ".pipe", logPath: logPath}
	if err := syscall.Mkfifo(p.path, 0o600); err != nil {
		return nil, nil, fmt.Errorf("create %s: %w", p.path, err)
	}
	if err := p.resume(); err != nil {
		return nil, nil, err
	}
	writer, err := os.OpenFile(p.path, os.O_WRONLY, 0)
	return p, writer, err
}

func (p *logPipe) resume() (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reader == nil {
		// As a writer too, it sees no end of file before the process has opened the pipe.
		if p.reader, err = os.OpenFile(p.path, os.O_RDWR, 0); err != nil {
			return err
		}
	}
	log, err := os.OpenFile(p.logPath, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	err = p.reader.SetReadDeadline(time.Time{})
	p.copying.Go(func() {
		defer log.Close()
		_, _ = io.Copy(log, p.reader) // until the deadline that stop sets
		// The deadline may precede the last lines.
		_ = p.withoutBlocking(func(fd int) {
			rest := make([]byte, pipeCapacity)
			n, _ := syscall.Read(fd, rest)
			_, _ = log.Write(rest[:max(n, 0)])
		})
	})
	return err
}

// withoutBlocking calls f with the reader's descriptor, on which a call transfers only what is possible now.
func (p *logPipe) withoutBlocking(f func(fd int)) error {
	raw, err := p.reader.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(func(fd uintptr) { f(int(fd)) })
}

// stop ends the copying, and then calls a function unless the pipe is closed.
func (p *logPipe) stop(then func() error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reader == nil {
		return nil
	}
	if err := p.reader.SetReadDeadline(time.Now()); err != nil {
		return err
	}
	p.copying.Wait()
	return then()
}

func (p *logPipe) block() error {
	return p.stop(func() error {
		return p.withoutBlocking(func(fd int) {
			_, _ = syscall.Write(fd, bytes.Repeat([]byte(strings.Repeat(" ", 127)+"\n"), pipeCapacity/128))
		})
	})
}

func (p *logPipe) close() error {
	return p.stop(func() error {
		defer func() { p.reader = nil }()
		return p.reader.Close()
	})
}

// remove is called after the exit of the process. A nil pipe has nothing to remove.
func (p *logPipe) remove() {
	if p != nil {
		_ = errors.Join(p.close(), os.Remove(p.path)) // the run's directory is deleted later
	}
}

// BlockOutput stops reading the output of a process with [Config.Piped], and fills the pipe.
func (p *Process) BlockOutput() error { return p.pipe.block() }

// CloseOutput closes the reading end of the output of a process with [Config.Piped].
func (p *Process) CloseOutput() error { return p.pipe.close() }

// ResumeOutput undoes BlockOutput and CloseOutput. It does nothing after the exit of the process.
func (p *Process) ResumeOutput() error {
	if !p.Running() {
		return nil
	}
	return p.pipe.resume()
}
