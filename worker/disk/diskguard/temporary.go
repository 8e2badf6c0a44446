package diskguard

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
	"github.com/firesteel/firesteel/worker/sandbox/usertmp"
	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// A user's temporary directory is a consumer, and its members are the running consumers that share
// it. A top-level entry also counts for the member that has evidently created it. What a completed
// application has left there is its output, and is never deleted to free space.

func (c Consumer) isUser() bool { return c.App == "" && c.Run == "" }

// claims determines the entries of a user's temporary directory that belong to a consumer.
type claims struct {
	// An entry that was created after listed is the consumer's if the consumer is writing to it.
	listed time.Time
	// No other consumer can have created an entry between these times. For a user's directory, no
	// consumer that has exited can.
	aloneFrom, aloneUntil time.Time
	// A directory from before sharedUntil may have the output of another member, which has exited.
	sharedUntil time.Time
	// created has the entries that were found so far, by path. The map is never modified.
	created map[string]time.Time
}

// groupByUser updates the members of the users' directories, and notes who has used them alone.
func (g *Guard) groupByUser(now time.Time) {
	members := map[usertmp.Dir][]*consumer{}
	for _, c := range g.consumers {
		if !c.isUser() && c.Running && c.Temporary != "" {
			members[c.Temporary] = append(members[c.Temporary], c)
		}
	}
	for _, user := range g.consumers {
		if !user.isUser() {
			continue
		}
		current := members[user.Temporary]
		exited := slices.ContainsFunc(user.members, func(m *consumer) bool { return !slices.Contains(current, m) })
		if exited || len(user.members) == 0 {
			user.claims.aloneFrom = now
		}
		if exited {
			user.last, user.scan, user.measured, user.next = user.last.retained(), nil, time.Time{}, now
		}
		for _, m := range current {
			if exited {
				m.claims.listed, m.claims.sharedUntil = now, now
			}
			if m.claims.aloneUntil = now; exited || len(current) > 1 {
				m.claims.aloneFrom = now
			}
		}
		user.members, user.Running, user.claims.aloneUntil = current, len(current) > 0, now
	}
}

// retained returns a copy in which nothing is freeable.
func (m measurement) retained() measurement {
	out := measurement{}
	for dev, s := range m {
		out[dev] = share{used: s.used}
	}
	return out
}

// find returns the consumer's entries with their creation times. pids are its processes.
func (c claims) find(dir usertmp.Dir, pids []int) map[string]time.Time {
	found := map[string]time.Time{}
	if dir == "" {
		return found
	}
	open := writtenFiles(pids)
	for _, part := range dir.Parts() {
		writing := topLevelNames(part, open)
		entries, _ := os.ReadDir(part.Path) // like a walk, it skips what it cannot read
		for _, e := range entries {
			path := filepath.Join(part.Path, e.Name())
			at, known := creationTime(path)
			ours := at.Equal(c.created[path]) || at.After(c.aloneFrom) && at.Before(c.aloneUntil) ||
				at.After(c.listed) && writing[e.Name()]
			shared := e.IsDir() && at.Before(c.sharedUntil)
			if known && ours && !shared && !hostview.IsKept(path) {
				found[path] = at
			}
		}
	}
	return found
}

// creationTime returns when a file was created. If the file system does not record that, it returns
// the last change of a regular file, and nothing for a directory.
func creationTime(path string) (at time.Time, known bool) {
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &st) != nil {
		return at, false
	}
	if st.Mask&unix.STATX_BTIME == 0 {
		return time.Unix(st.Ctime.Sec, int64(st.Ctime.Nsec)), st.Mode&unix.S_IFMT == unix.S_IFREG
	}
	return time.Unix(st.Btime.Sec, int64(st.Btime.Nsec)), true
}

// writtenFiles returns the paths that processes have open for writing, as the processes see them.
func writtenFiles(pids []int) (paths []string) {
	for _, pid := range pids {
		account.Inspect(pid, func() { paths = append(paths, writtenBy(pid)...) })
	}
	return paths
}

func writtenBy(pid int) (paths []string) {
	dir := "/proc/" + strconv.Itoa(pid) + "/fd"
	fds, _ := os.ReadDir(dir) // the process may have exited
	for _, fd := range fds {
		if info, err := fd.Info(); err == nil && info.Mode()&0o200 != 0 {
			target, _ := os.Readlink(filepath.Join(dir, fd.Name()))
			paths = append(paths, target)
		}
	}
	return paths
}

// topLevelNames returns the entries of a directory through which paths lead.
func topLevelNames(part usertmp.Part, paths []string) map[string]bool {
	names := map[string]bool{}
	resolved, _ := filepath.EvalSymlinks(part.Path) // a missing directory has no entries
	for _, path := range paths {
		for _, prefix := range []string{resolved, part.InView} {
			if rest, below := strings.CutPrefix(path, prefix+"/"); below {
				name, _, _ := strings.Cut(rest, "/")
				names[name] = true
			}
		}
	}
	return names
}

// temporary adds a member's entries, or all of a user's directory. Only the entries are freeable.
func (w *walk) temporary(c Consumer, entries map[string]time.Time) {
	if !c.isUser() {
		for path := range entries {
			w.tree(path, nil)
		}
		return
	}
	for _, part := range c.Temporary.Parts() {
		var st unix.Stat_t
		if unix.Lstat(part.Path, &st) == nil {
			w.directory(unix.AT_FDCWD, part.Path, st.Dev, 0, func(name string) bool {
				return !entries[filepath.Join(part.Path, name)].IsZero()
			})
		}
	}
}

// defersToMember reports whether stopping a single member may free as much as stopping all would.
func (c *consumer) defersToMember(d *disk, resource int) bool {
	_, all := c.estimate(d.dev, resource)
	return slices.ContainsFunc(c.members, func(m *consumer) bool {
		_, own := m.estimate(d.dev, resource)
		return m.measured.Before(d.relief.began) || m.stopping.runningAt(d.at) ||
			2*own >= all && all >= d.minFree[resource]/4
	})
}

// suspects returns the members that have written a relevant part of what a user's directory uses.
// If the kernel's counters do not explain that usage, it returns all.
func (c *consumer) suspects(resource int, usage int64) (writers []Consumer) {
	var all []Consumer
	explained := int64(0)
	for _, m := range c.members {
		all = append(all, m.Consumer)
		if n := m.output.Load(); n >= usage/retainedDivisor {
			writers, explained = append(writers, m.Consumer), explained+n
		}
	}
	if resource != space || explained <= usage/2 {
		return all
	}
	return writers
}

// bytesWritten returns what processes and their exited children have written to any file or pipe.
func bytesWritten(pids []int) (sum int64) {
	for _, pid := range pids {
		if p, err := procfs.NewProc(pid); err == nil {
			counters, _ := p.IO() // the process may have exited
			sum += int64(max(counters.WChar, counters.WriteBytes))
		}
	}
	return sum
}
