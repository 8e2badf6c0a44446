// Package hostview makes mount namespaces in which a process has its own /tmp, /var/tmp and /dev/shm, and
// sees only the processes of its own account. It also makes those in which a job cannot change its owner's tables.
//
// A namespace is prepared on a thread that ends afterwards, and is passed on as an open file. The thread
// that forks the process enters it for that moment, so no privileged program runs on a user's behalf, and
// the process keeps its parent, its PID namespace and its control groups. The namespace receives the
// host's later mounts, sends none back, and disappears with its last process.
package hostview

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"golang.org/x/sys/unix"
)

// View describes a namespace. Agents of other versions read it: do not rename the fields.
type View struct {
	// Keep are absolute paths that must stay accessible. For one below a replaced directory, such as
	// /tmp/a/b, the host's /tmp/a is mounted in the view if it exists.
	Keep []string
	// Make are absolute paths of directories to create if they are below a replaced one, see MakeDirs.
	Make []string
}

const ownNamespace = "/proc/thread-self/ns/mnt"

// Open makes the namespace. The subdirectories tmp and var-tmp of dir become /tmp and /var/tmp,
// and may be in use by other views. Only the worker must be able to write to dir itself.
func (v *View) Open(dir string) (*os.File, error) {
	return newNamespace(func() error { return v.build(dir) })
}

// MakeDirs creates the directories of Make in the private /tmp and /var/tmp. The caller must have
// the file permissions of their account, whose processes can put symbolic links there.
func (v *View) MakeDirs(dir string) {
	for _, d := range replacedDirs() {
		if d.name == sharedMemory {
			continue // new in each namespace
		}
		for _, name := range v.toMake(d) {
			_ = os.MkdirAll(filepath.Join(d.in(dir), name), 0o700) // its user reports an invalid name
		}
	}
}

// HideProcesses makes a namespace that differs from the host's only in /proc.
func HideProcesses() (*os.File, error) {
	return newNamespace(func() error {
		if err := detach(); err != nil {
			return err
		}
		return replaceProc()
	})
}

func newNamespace(build func() error) (namespace *os.File, err error) {
	err = OnOwnThread(func() error {
		if err := build(); err != nil {
			return err
		}
		namespace, err = os.Open(ownNamespace)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("create the private view: %w", err)
	}
	return namespace, nil
}

// Within calls f in a namespace, and returns to the previous one, with / as the working directory. The
// caller must be running in [OnOwnThread].
func Within(namespace *os.File, f func() error) error {
	previous, err := os.Open(ownNamespace)
	if err != nil {
		return err
	}
	defer previous.Close()
	if err := enter(namespace); err != nil {
		return fmt.Errorf("enter the private view: %w", err)
	}
	// A thread that cannot return only keeps the namespace alive until its next call.
	defer func() { _ = unix.Setns(int(previous.Fd()), unix.CLONE_NEWNS) }()
	return f()
}

// enter moves the calling thread into a namespace.
func enter(namespace *os.File) error {
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return err
	}
	return unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNS)
}

// OnOwnThread calls f on a thread that ends afterwards, so that f may change its namespaces.
func OnOwnThread(f func() error) error {
	result := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() { // the main thread cannot end, and /proc/self describes it
			defer runtime.UnlockOSThread()
			result <- OnOwnThread(f)
			return
		}
		result <- f()
	}()
	return <-result
}

// Check returns why this process cannot give others a view, or nil. It tries one in dir, see [View.Open].
func Check(dir string) error {
	if missing := missingCapabilities(); len(missing) > 0 {
		return fmt.Errorf("the worker is not privileged: run it as root, or give it %s", strings.Join(missing, ", "))
	}
	root, errRoot := os.Stat("/")
	proc, errProc := os.Stat("/proc")
	if err := errors.Join(errRoot, errProc); err != nil {
		return err
	}
	namespace, err := new(View).Open(dir)
	if err != nil {
		return err
	}
	defer namespace.Close()
	return OnOwnThread(func() error {
		return Within(namespace, func() error {
			switch {
			case !isSame("/", root):
				return errors.New("the worker is running in a chroot")
			case isSame("/proc", proc): // older kernels have one instance of it
				return errors.New("hiding processes requires Linux 5.8 or later")
			}
			return nil
		})
	})
}

func isSame(path string, other fs.FileInfo) bool {
	info, err := os.Stat(path)
	return err == nil && os.SameFile(info, other)
}

func missingCapabilities() (names []string) {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var have [2]unix.CapUserData
	_ = unix.Capget(&header, &have[0]) // after an error, all are missing
	if have[0].Effective&(1<<unix.CAP_SYS_ADMIN) == 0 {
		names = append(names, "CAP_SYS_ADMIN")
	}
	if have[0].Effective&(1<<unix.CAP_SYS_CHROOT) == 0 {
		names = append(names, "CAP_SYS_CHROOT") // setns(2) requires it
	}
	return names
}

// resolveTimeout bounds the wait for a path on a hung mount.
const resolveTimeout = 3 * time.Second

// Hidden returns those paths that a view hides unless it keeps them, both as written and with their
// symbolic links resolved. A path on a hung mount counts only as written.
func Hidden(paths ...string) (hidden []string) {
	resolved := make([]string, len(paths))
	var all sync.WaitGroup
	for i, path := range paths {
		if filepath.IsAbs(path) {
			all.Go(func() {
				resolved[i], _ = mountcall.Get(context.Background(), path, resolveTimeout,
					func() (string, error) { return filepath.EvalSymlinks(path) }) // it may be created later
			})
		}
	}
	all.Wait()
	dirs := replacedDirs()
	for i, path := range paths {
		for _, d := range dirs {
			for _, name := range d.entries([]string{path, resolved[i]}) {
				hidden = append(hidden, filepath.Join(d.path, name))
			}
		}
	}
	return hidden
}
