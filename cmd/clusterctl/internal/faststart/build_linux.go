package faststart

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/priority"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/firesteel/firesteel/spark/releases"
	"golang.org/x/sys/unix"
)

const (
	maxBytes = 2 << 30
	// minMemory is the lowest memory limit of a container in which a build runs. The kernel may kill all its
	// processes at the limit.
	minMemory = 4 << 30
	// retryAfter is how long a failed build is not repeated.
	retryAfter   = 24 * time.Hour
	pollInterval = 500 * time.Millisecond
)

// networkFileSystems are the statfs types of NFS, SMB2, CIFS, Ceph, Lustre, GPFS and BeeGFS.
var networkFileSystems = []uint32{0x6969, 0xfe534d42, 0xff534d42, 0x00c36400, 0x0bd00bd0, 0x47504653, 0x19830326}

// cacheDir returns the directory of the user's archives. Hosts do not share it, because a JVM crashes if
// another host deletes the file that it has mapped.
func cacheDir() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "firesteel", "class-data")
	var fs unix.Statfs_t
	for path := dir; unix.Statfs(path, &fs) != nil && path != filepath.Dir(path); {
		path = filepath.Dir(path)
	}
	if !slices.Contains(networkFileSystems, uint32(fs.Type)) {
		return dir, nil
	}
	host, err := os.Hostname()
	return dir + "-" + host, err
}

// build is the request for one archive.
type build struct {
	Dir       string
	Home      classdata.Home
	LargeHeap bool
	Driver    int // the PID of the process that must exit first
}

// file returns the path of the build's lock ("lock"), its output ("log") or its last error ("failed").
func (b build) file(suffix string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %t", b.Home.Dir, b.Home.Java, b.LargeHeap))
	return filepath.Join(b.Dir, fmt.Sprintf("client-%x.%s", sum[:8], suffix))
}

// lock returns cachedir.ErrLocked if the build is running, and another error if it has failed recently.
func (b build) lock() (unlock func(), err error) {
	if err := cachedir.Make(b.Dir); err != nil {
		return nil, err
	}
	if unlock, err = cachedir.TryLock(b.file("lock")); err != nil {
		return nil, err
	}
	if info, err := os.Stat(b.file("failed")); err == nil && time.Since(info.ModTime()) < retryAfter {
		defer unlock()
		reason, _ := os.ReadFile(b.file("failed")) // the path is reported in any case
		return nil, fmt.Errorf("the last build failed (%s); delete %s to retry now", reason, b.file("failed"))
	}
	return unlock, nil
}

// request starts the build if that is possible, and describes the outcome for the user.
func (b build) request() string {
	unlock, err := b.lock()
	if err == nil {
		unlock()
		err = b.start()
	}
	switch {
	case errors.Is(err, cachedir.ErrLocked):
		return "a build is running"
	case err != nil:
		return "no build is started: " + err.Error()
	}
	return "it will be built in the background after this application exits, which takes a few minutes and about " +
		"300 MiB in " + b.Dir
}

// start starts the process that runs the build.
func (b build) start() error {
	for _, file := range []string{"memory.max", "memory/memory.limit_in_bytes"} {
		text, _ := os.ReadFile("/sys/fs/cgroup/" + file) // only a container has a limit there
		if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && limit < minMemory {
			return errors.New("the container's memory limit is below 4 GiB")
		}
	}
	program, errProgram := os.Executable()
	request, errRequest := json.Marshal(b)
	inherited, err := os.ReadDir("/proc/self/fd")
	if err := errors.Join(errProgram, errRequest, err); err != nil {
		return err
	}
	for _, entry := range inherited { // the build must not hold the locks and pipes of the user's script
		if fd, _ := strconv.Atoi(entry.Name()); fd > 2 {
			unix.CloseOnExec(fd)
		}
	}
	cmd := exec.Command(program, Command, "build", string(request))
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Setsid: true}
	return cmd.Start()
}

// runBuild waits for the driver to exit, and builds the archive unless another process does.
func runBuild(ctx context.Context, request string) error {
	var b build
	if err := json.Unmarshal([]byte(request), &b); err != nil {
		return err
	}
	if !awaitExit(ctx, b.Driver) {
		return ctx.Err()
	}
	unlock, err := b.lock()
	if err != nil {
		return err
	}
	defer unlock()
	if err = b.run(ctx); err == nil {
		return errors.Join(os.RemoveAll(b.file("failed")), os.RemoveAll(b.file("log")))
	}
	if ctx.Err() != nil { // an interrupted build is repeated after the next application
		return err
	}
	return errors.Join(err, os.WriteFile(b.file("failed"), []byte(err.Error()), 0o600))
}

// awaitExit reports whether a process has exited before the context ended.
func awaitExit(ctx context.Context, pid int) bool {
	for procstat.Alive(pid) {
		if !delay.For(ctx, pollInterval) {
			return false
		}
	}
	return true
}

func (b build) run(ctx context.Context) error {
	installed, err := releases.InspectHome(b.Home.Dir)
	if err != nil {
		return err
	}
	home := b.Home
	home.Scala, home.ModuleOptions, home.Env = installed.Scala, installed.ModuleOptions, config.EnvOf(os.Environ())
	return newCache(b.Dir, home, b.runCommand).Build(ctx, home, b.LargeHeap)
}

// runCommand is the classdata.Runner of a build.
func (b build) runCommand(ctx context.Context, cmd *exec.Cmd) error {
	log, err := os.OpenFile(b.file("log"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	runtime.LockOSThread() // Pdeathsig is sent when the starting thread exits
	defer runtime.UnlockOSThread()
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	priority.Background(cmd.Process.Pid)
	kill := func() { _ = unix.Kill(-cmd.Process.Pid, unix.SIGKILL) } // the group may be empty
	defer kill()
	defer context.AfterFunc(ctx, kill)()
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%w; its output is in %s", cmp.Or(context.Cause(ctx), err), log.Name())
	}
	return nil
}
