package launch

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// killedCode is the exit code of a process that was ended by SIGKILL.
const killedCode = 128 + int(syscall.SIGKILL)

// memoryWatch finds out whether the kernel has killed a process for want of memory. The kernel counts
// them for the whole machine, so only an increase shortly before a process ended is evidence.
type memoryWatch struct {
	file  string
	known string // the counter at the last look
	tick  *time.Ticker
}

// memoryWatchInterval is how often the kernel's counter of kills is read.
const memoryWatchInterval = 10 * time.Second

func newMemoryWatch(file string) *memoryWatch {
	w := &memoryWatch{file: file, tick: time.NewTicker(memoryWatchInterval)}
	w.look()
	return w
}

func (w *memoryWatch) stop() { w.tick.Stop() }

func (w *memoryWatch) look() { w.known = memoryKills(w.file) }

// killed reports whether the kernel has killed a process since the last look.
func (w *memoryWatch) killed() bool {
	now := memoryKills(w.file)
	return now != "" && w.known != "" && now != w.known
}

// memoryKills returns how many processes the kernel has killed for want of memory; "" if it does not
// say.
func memoryKills(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	for line := range strings.Lines(string(text)) {
		if n, ok := strings.CutPrefix(strings.TrimSpace(line), "oom_kill "); ok {
			if _, err := strconv.ParseUint(n, 10, 64); err == nil {
				return n
			}
		}
	}
	return ""
}
