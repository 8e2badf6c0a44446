// Package procstat reads /proc/<pid>/stat. Linux only.
package procstat

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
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

// ErrFormat is returned for text that is not in the format of /proc/<pid>/stat.
var ErrFormat = errors.New("not the format of /proc/<pid>/stat")

// Read reads the entry of one process. The error is fs.ErrNotExist or ESRCH if there is no such
// process.
func Read(pid int) (Stat, error) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return Stat{}, err
	}
	return parse(pid, string(text))
}

// All returns the entries of all processes that this one may see.
func All() []Stat {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1)
	var all []Stat
	for _, name := range names {
		pid, err := strconv.Atoi(name)
		if err != nil {
			continue
		}
		if s, err := Read(pid); err == nil {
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
	if fields := fieldsAfterName(string(text)); len(fields) > envEnd {
		_, err = fmt.Sscan(fields[argStart]+" "+fields[envEnd], &begin, &end)
	}
	if err != nil || begin <= 0 || end <= begin {
		return 0, 0, fmt.Errorf("find the command line: %w: %q", ErrFormat, text)
	}
	return begin, end, nil
}

// tick is the unit of CPU times. Linux fixes USER_HZ at 100 for everything that /proc shows.
const tick = time.Second / 100

// fieldsAfterName skips the command's name, which is in parentheses and may contain anything.
func fieldsAfterName(text string) []string {
	return strings.Fields(text[strings.LastIndexByte(text, ')')+1:])
}

func parse(pid int, text string) (Stat, error) {
	// proc(5): fields 3, 4, 6, 14 to 17, 22 and 24
	const state, parent, session, userTime, endedUserTime, start, resident = 0, 1, 3, 11, 13, 19, 21
	fields := fieldsAfterName(text)
	if len(fields) <= resident || len(fields[state]) != 1 {
		return Stat{}, fmt.Errorf("process %d: %w: %q", pid, ErrFormat, text)
	}
	var errs error
	number := func(field int) uint64 {
		n, err := strconv.ParseUint(fields[field], 10, 64)
		errs = errors.Join(errs, err)
		return n
	}
	s := Stat{
		PID: pid, Parent: int(number(parent)), State: fields[state][0], Session: int(number(session)),
		Start:    number(start),
		CPU:      time.Duration(number(userTime)+number(userTime+1)) * tick,
		EndedCPU: time.Duration(number(endedUserTime)+number(endedUserTime+1)) * tick,
		Resident: int64(number(resident)) * int64(os.Getpagesize()),
	}
	if errs != nil {
		return Stat{}, fmt.Errorf("process %d: %w: %w", pid, ErrFormat, errs)
	}
	return s, nil
}
