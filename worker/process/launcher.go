package process

import (
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/firesteel/firesteel/lib/priority"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
	"golang.org/x/sys/unix"
)

var errLauncherClosed = errors.New("the launcher is closed")

// Launcher starts processes from one OS thread that exists as long as the Launcher. This matters
// because Linux sends the parent death signal when the thread that forked ends, not the process: a
// child started from an ordinary goroutine could be killed when the Go runtime ends its thread.
type Launcher struct {
	reaper   *reaper.Reaper // nil for none
	tagging  *tagging       // used if there is no reaper; nil for none
	requests chan launchRequest
	quit     chan struct{}
	done     chan struct{}
	once     sync.Once

	// inNamespaces starts a second thread, for children with mount namespaces, and returns its requests. It is a
	// pointer because Launcher must stay a comparable type.
	inNamespaces *func() chan launchRequest
	second       sync.WaitGroup
	namespace    *os.File // see In
	cgroups      *Cgroups // see Within; nil for none
}

// tagging numbers the children of a process whose parent cleans up after it.
type tagging struct {
	prefix      reaper.Tag
	count       atomic.Uint64
	beforeStart func()
}

type launchRequest struct {
	cmd       *exec.Cmd
	namespace *os.File // nil for that of this process
	cgroups   *Cgroups
	reply     chan error
}

func (r launchRequest) start() error {
	if r.namespace == nil {
		return r.cmd.Start()
	}
	return hostview.Within(r.namespace, r.cmd.Start)
}

// NewLauncher starts the thread. The reaper watches all processes that are started with Start, and
// is not closed here. With a nil reaper, descendants that have left the session of a process survive
// it.
func NewLauncher(g *reaper.Reaper) *Launcher {
	l := &Launcher{reaper: g, requests: make(chan launchRequest), quit: make(chan struct{}), done: make(chan struct{})}
	go l.loop()
	l.inNamespaces = new(sync.OnceValue(func() chan launchRequest {
		requests := make(chan launchRequest)
		l.second.Go(func() { _ = hostview.OnOwnThread(func() error { l.serve(requests); return nil }) })
		return requests
	}))
	return l
}

// In returns a Launcher whose children start in a mount namespace; l itself for nil. It is closed together
// with l, which kills those children.
func (l *Launcher) In(namespace *os.File) *Launcher {
	if namespace == nil {
		return l
	}
	derived := l.derive()
	derived.requests, derived.namespace = (*l.inNamespaces)(), namespace
	return derived
}

// derive returns a Launcher that uses the threads and the settings of l.
func (l *Launcher) derive() *Launcher {
	return &Launcher{reaper: l.reaper, tagging: l.tagging, requests: l.requests, quit: l.quit,
		inNamespaces: l.inNamespaces, namespace: l.namespace, cgroups: l.cgroups}
}

// NewTaggingLauncher returns a Launcher for a process whose parent cleans up after it. The tags of its
// children begin with prefix, which ends in a slash. beforeStart is called before each child starts.
func NewTaggingLauncher(prefix reaper.Tag, beforeStart func()) *Launcher {
	l := NewLauncher(nil)
	l.tagging = &tagging{prefix: prefix, beforeStart: beforeStart}
	return l
}

// newTag returns the tag of the next child; "" for none.
func (l *Launcher) newTag() reaper.Tag {
	switch {
	case l.reaper != nil:
		return l.reaper.NewTag()
	case l.tagging != nil && l.tagging.prefix != "":
		l.tagging.beforeStart()
		return l.tagging.prefix + reaper.Tag(strconv.FormatUint(l.tagging.count.Add(1), 10))
	}
	return ""
}

// Start runs cmd.Start on the launcher's thread.
func (l *Launcher) Start(cmd *exec.Cmd) error {
	req := launchRequest{cmd: cmd, namespace: l.namespace, cgroups: l.cgroups, reply: make(chan error, 1)}
	select {
	case l.requests <- req:
		return <-req.reply
	case <-l.quit:
		return errLauncherClosed
	}
}

// Close ends the launcher. Running processes keep running: the thread returns to the runtime and
// stays alive.
func (l *Launcher) Close() {
	l.once.Do(func() { close(l.quit) })
	<-l.done
	l.second.Wait()
}

func (l *Launcher) loop() {
	defer close(l.done)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread() // a locked thread would end here, and its children with it
	l.serve(l.requests)
}

// serve starts processes from the calling thread until the launcher is closed.
func (l *Launcher) serve(requests <-chan launchRequest) {
	if err := priority.LowerThread(); err != nil {
		slog.Warn("priority of child processes not lowered", "error", err)
	}
	if err := clearInheritable(); err != nil {
		slog.Warn("capabilities of child processes not dropped", "error", err)
	}
	for {
		select {
		case req := <-requests:
			req.reply <- req.cgroups.within(req.start)
		case <-l.quit:
			return
		}
	}
}

// clearInheritable empties the calling thread's inheritable capabilities, and with them the ambient
// ones (capabilities(7)). Its children would have both sets even as another user.
func clearInheritable() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return err
	}
	sets[0].Inheritable, sets[1].Inheritable = 0, 0
	return unix.Capset(&header, &sets[0])
}
