package diskguard

import (
	"cmp"
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"golang.org/x/sys/unix"
)

// logName matches stdout, stderr and their rolled files.
var logName = regexp.MustCompile(`^std(out|err)(--\d{4}-\d\d-\d\d[-\d]*(\.gz)?)?$`)

func isCurrentLog(name string) bool { return name == "stdout" || name == "stderr" }

// logBytes returns the space of an entry of a work directory if it is a log that the guard can trim, or else 0.
func logBytes(name string, st *unix.Stat_t) int64 {
	trimmable := st.Mode&unix.S_IFMT == unix.S_IFREG && st.Mode&unix.S_IWUSR != 0 && st.Nlink == 1
	if !trimmable || !logName.MatchString(name) {
		return 0
	}
	return min(st.Blocks*blockSize, st.Size)
}

// trimLogs deletes the rolled logs of a consumer, oldest first, and then frees the middle of its current logs,
// until it has freed the wanted bytes. Its processes keep writing. It returns the freed bytes.
func (g *Guard) trimLogs(c *consumer, wanted int64) (freed int64) {
	for _, current := range []bool{false, true} {
		for _, dir := range c.WorkDirs {
			_ = eachEntry(dir, func(path string) error { // an unreadable directory is not measured either
				if freed < wanted && isCurrentLog(filepath.Base(path)) == current {
					freed += freeLog(path)
				}
				return nil
			})
		}
	}
	if freed > 0 && !c.trimmed {
		c.trimmed = true
		g.cfg.Log.Warn("logs trimmed to free disk space", "consumer", c.id(), "bytes", freed)
	}
	return freed
}

// freeLog trims a current log or deletes a rolled log, and returns the freed bytes. It ignores other files.
func freeLog(path string) int64 {
	var st unix.Stat_t
	name := filepath.Base(path)
	if !logName.MatchString(name) || unix.Lstat(path, &st) != nil {
		return 0
	}
	size := logBytes(name, &st)
	if isCurrentLog(name) {
		if excess := size - logHead - logTail; excess > logHead && trimLog(path) {
			return excess
		}
	} else if size > 0 && unix.Unlink(path) == nil {
		return size
	}
	return 0
}

// logsToTrim returns the consumers whose logs may be trimmed, largest logs first. victim would otherwise be stopped
// for use bytes, and may be nil. If it is growing and larger than their logs, others keep those: it would only take
// their space.
func (g *Guard) logsToTrim(d *disk, victim *consumer, use int64) []*consumer {
	byLogs := func(a, b *consumer) int { return cmp.Compare(b.last[d.dev].logs, a.last[d.dev].logs) }
	all := slices.SortedFunc(maps.Values(g.consumers), byLogs)
	if victim == nil || use <= victim.before[d.dev].freeable[space] {
		return all
	}
	return slices.DeleteFunc(all, func(c *consumer) bool { return c != victim && c.last[d.dev].logs < use })
}

// relieveByLogs trims the logs of consumers until the work disk has twice its threshold free. It reports whether
// logs were the cause of the shortage, so that nothing has to be stopped.
func (g *Guard) relieveByLogs(d *disk, consumers []*consumer) bool {
	if d.dir != g.cfg.Dirs[0] {
		return false
	}
	wanted, freed := 2*d.threshold(space)-d.free[space], int64(0)
	for _, c := range consumers {
		if freed < wanted {
			freed += g.trimLogs(c, wanted-freed)
		}
	}
	return d.free[space]+freed >= d.threshold(space) || freed > d.minFree[space]/8
}
