package reaper

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
)

// sweepKillLimit bounds a sweep if processes do not die because they hang in the kernel.
const sweepKillLimit = 10 * time.Second

// Sweep kills what an earlier incarnation of a worker left running: all processes with its tag, and
// the sessions of the children recorded in dir whose leader is still the recorded process. Call it
// only if that incarnation is known to be dead, on its machine and in its pid namespace. It returns
// the number of processes killed.
func Sweep(dir, incarnation string) (int, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("read process records: %w", err)
	}
	var sessions []Descendants
	for _, e := range entries {
		var pid int
		var w child
		if _, err := fmt.Sscanf(e.Name(), "%d-%d-%d", &pid, &w.start, &w.number); err != nil {
			continue
		}
		if s, err := procstat.Read(pid); err == nil && s.Start == w.start {
			sessions = append(sessions, Descendants{Session: pid, Since: w.start})
		}
	}
	all := Descendants{Tag: tagOf(incarnation, 0)}
	n := killRounds(sweepKillLimit, func() []int {
		pids := all.Kill()
		for _, k := range sessions {
			pids = append(pids, k.Kill()...)
		}
		return pids
	})
	return n, nil
}
