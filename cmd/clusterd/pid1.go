package main

import (
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// runAsInit runs a program as process 1 of a container should: it forwards signals to it and reaps
// the orphans that the kernel reparents to process 1, which would stay zombies otherwise. It
// returns the program's exit code, 128+n after signal n. When process 1 ends, the kernel ends
// everything else in the container.
//
// The calling process must have no other children, since all exit statuses are collected here.
func runAsInit(path string, args []string) (code int, err error) {
	signals := make(chan os.Signal, 64)
	signal.Notify(signals, append(forwardedSignals(), syscall.SIGCHLD)...)
	defer signal.Stop(signals)
	child, err := os.StartProcess(path, args, &os.ProcAttr{
		Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		// A group of its own: Ctrl-C of a terminal comes once, through here. A second one would end
		// the program at once.
		Sys: &syscall.SysProcAttr{Setpgid: true},
	})
	if err != nil {
		return 0, fmt.Errorf("start %s as a child of PID 1: %w", path, err)
	}
	for s := range signals {
		if s != syscall.SIGCHLD {
			_ = syscall.Kill(child.Pid, s.(syscall.Signal)) // it may have ended: SIGCHLD follows
			continue
		}
		if code, ended := reap(child.Pid); ended {
			return code, nil
		}
	}
	return 0, nil // not reached: signals is never closed
}

// reap collects all exit statuses that are there, and reports whether the program has ended, with
// which code.
func reap(program int) (code int, ended bool) {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		switch {
		case err == syscall.EINTR:
		case err != nil || pid <= 0:
			return code, ended
		case pid == program && status.Signaled():
			code, ended = 128+int(status.Signal()), true
		case pid == program:
			code, ended = status.ExitStatus(), true
		}
	}
}

// forwardedSignals returns the signals that are forwarded to the program. Signals that are ignored
// stay ignored in both processes.
func forwardedSignals() []os.Signal {
	own := []syscall.Signal{ // sent by the kernel or used by Go's runtime, or not to be caught
		syscall.SIGKILL, syscall.SIGSTOP, syscall.SIGCHLD, syscall.SIGURG, syscall.SIGPIPE, syscall.SIGPROF,
		syscall.SIGSEGV, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGILL, syscall.SIGTRAP,
		syscall.SIGABRT, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU,
	}
	var all []os.Signal
	const last = 31 // before the real-time signals
	for s := syscall.Signal(1); s <= last; s++ {
		if !slices.Contains(own, s) && !signal.Ignored(s) {
			all = append(all, s)
		}
	}
	return all
}
