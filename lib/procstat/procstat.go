// Package procstat reads /proc/<pid>/stat. Linux only.
package procstat

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/procfs"
)

// Stat is what the kernel reports about a process.
type Stat struct {
	PID     int
	Parent  int
	Session int
	State   byte
	Start   uint64        // clock ticks since boot; together with the PID it identifies a process
	CPU     time.Duration // user and system time, of all threads
	// EndedCPU is that of the children that have ended and were waited for, and of theirs.
	EndedCPU time.Duration
	Resident int64 // memory in bytes
}

// Alive reports whether the process is neither a zombie nor dead.
func (s Stat) Alive() bool { return s.State != 'Z' && s.State != 'X' }

var proc = sync.OnceValues(procfs.NewDefaultFS)

// tick is the unit of CPU times. Linux fixes USER_HZ at 100 for everything that /proc shows.
const tick = time.Second / 100

// Read reads the entry of one process. The error is fs.ErrNotExist or ESRCH if there is no such
// process.
func Read(pid int) (Stat, error) {
	fs, err := proc()
	if err != nil {
		return Stat{}, err
	}
	p, err := fs.Proc(pid)
	if err != nil {
		return Stat{}, err
	}
	return statOf(p)
}

func statOf(p procfs.Proc) (Stat, error) {
	s, err := p.Stat()
	if err != nil {
		return Stat{}, err
	}
	return Stat{
		PID: s.PID, Parent: s.PPID, Session: s.Session, State: s.State[0], Start: s.Starttime,
		CPU: time.Duration(s.UTime+s.STime) * tick, EndedCPU: time.Duration(s.CUTime+s.CSTime) * tick,
		Resident: int64(s.ResidentMemory()),
	}, nil
}

// All returns the entries of all processes that this one may see.
func All() []Stat {
	fs, err := proc()
	if err != nil {
		return nil
	}
	processes, _ := fs.AllProcs()
	var all []Stat
	for _, p := range processes {
		if s, err := statOf(p); err == nil {
			all = append(all, s)
		}
	}
	return all
}

// Alive reports whether a process exists and is not a zombie.
func Alive(pid int) bool {
	s, err := Read(pid)
	return err == nil && s.Alive()
}

// OwnArguments returns the addresses between which this process has its command line and its first
// environment.
func OwnArguments() (begin, end int64, err error) {
	text, err := os.ReadFile("/proc/self/stat")
	if err != nil {
		return 0, 0, err
	}
	const argStart, envEnd = 45, 48 // proc(5): fields 48 and 51
	// procfs does not read these fields. They follow the command's name, which may contain anything.
	if fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:])); len(fields) > envEnd {
		_, err = fmt.Sscan(fields[argStart]+" "+fields[envEnd], &begin, &end)
	}
	if err != nil || begin <= 0 || end <= begin {
		return 0, 0, fmt.Errorf("find the command line: unexpected /proc/self/stat: %q", text)
	}
	return begin, end, nil
}
