package reaper

import (
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/job/processtag"
	"github.com/firesteel/firesteel/lib/procstat"
)

// Tag identifies a child process and all of its descendants: <incarnation>/<number of the child>. A
// tag that ends in a slash stands for all children of an incarnation.
type Tag string

// Env returns the tag as an environment variable. Append it last: os/exec keeps the last of equal
// variables, and the intended environment may contain the tag of another process.
func (t Tag) Env() string { return processtag.Variable + "=" + string(t) }

// tagOf returns the tag of the n-th child of an incarnation, or of all its children if n is 0.
func tagOf(incarnation string, n uint64) Tag {
	if n == 0 {
		return Tag(incarnation + "/")
	}
	return Tag(incarnation + "/" + strconv.FormatUint(n, 10))
}

// matches reports whether a process with this value in its environment belongs to the tag.
func (t Tag) matches(value string) bool {
	return t != "" && (value == string(t) || strings.HasSuffix(string(t), "/") && strings.HasPrefix(value, string(t)))
}

// Descendants selects the processes of one child, or of all children of an incarnation.
type Descendants struct {
	// Tag finds them in any session; "" matches none.
	Tag Tag
	// Session is the one that the child leads, or 0. It finds processes that removed the tag from
	// their environment.
	Session int
	// Since is the start time of the child or of the worker. Older processes are never descendants.
	Since uint64
	// Except is a process that is not killed, such as the child itself until it is waited for; 0
	// for none.
	Except int
}

// Kill sends SIGKILL to all living descendants and returns their pids.
func (d Descendants) Kill() []int {
	var killed []int
	for _, s := range d.candidates() {
		if d.includes(s) && killIf(s.PID, func(now procstat.Stat) bool { return now.Start == s.Start }) {
			killed = append(killed, s.PID)
		}
	}
	return killed
}

// scanning allows one scan of /proc at a time, which bounds the memory when many children exit together.
var scanning sync.Mutex

// candidates returns the living processes that are young enough to be descendants.
func (d Descendants) candidates() (all []procstat.Stat) {
	scanning.Lock()
	defer scanning.Unlock()
	for _, s := range procstat.All() {
		if s.PID != d.Except && s.Alive() && s.Start >= d.Since {
			all = append(all, s)
		}
	}
	return all
}

func (d Descendants) includes(s procstat.Stat) bool {
	if d.Session != 0 && s.Session == d.Session {
		return true
	}
	if d.Tag == "" {
		return false
	}
	value, ok := environmentVariable(s.PID, processtag.Variable)
	return ok && d.Tag.matches(value)
}

// KillAll kills until two scans in a row find no process, as a fork may fall between scan and kill.
// It gives up after limit, because a process may hang in the kernel. It returns the number of
// processes killed.
func (d Descendants) KillAll(limit time.Duration) int {
	return killRounds(limit, d.Kill)
}

func killRounds(limit time.Duration, kill func() []int) int {
	seen := map[int]bool{}
	deadline := Now().Add(limit)
	for quiet := 0; quiet < 2; {
		pids := kill()
		quiet++
		for _, pid := range pids {
			seen[pid], quiet = true, 0
		}
		if quiet == 0 {
			if Now() > deadline {
				break
			}
			time.Sleep(5 * time.Millisecond) // for the kernel to end them
		}
	}
	return len(seen)
}
