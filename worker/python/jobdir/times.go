package jobdir

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// A file has the modification time that it has on the user's host, unless a job would then misjudge its age:
//
//   - It was edited after the previous version was packed, but is not newer than the directory's last use. The user's
//     clock is behind, or a schedule has run between the edit and the update. A job would skip it.
//   - It is in the future only because the user's clock is ahead. It would stay newer than its output.
//
// Such files get times just before the installation, in their original order. A file that the user has dated back
// or ahead keeps its time.

// maxSearched bounds the search for the newest output, in files.
const maxSearched = 10_000

// entry returns an entry of the source and its last installation. The name "." is the root.
func (in *installation) entry(name string) (next sourceFile, old installed) {
	if name == "." {
		return in.source.root, in.Root
	}
	return in.source.files[name], in.Files[name]
}

// chooseTimes returns the manifest's entries for the names that are written, and for the directories.
func (in *installation) chooseTimes(dirs []datedDirectory) (map[string]installed, error) {
	planned := map[string]installed{}
	var dated []string // those that get a new time
	names := slices.Clone(in.toWrite)
	for _, dir := range dirs {
		names = append(names, dir.name)
	}
	for _, name := range names {
		next, old := in.entry(name)
		entry := installed{Content: next.content, Origin: next.modified, Executable: next.isExecutable(),
			Mode: next.mode}
		if entry.Content == old.Content && entry.Origin.Equal(old.Origin) {
			planned[name] = entry.at(old.time())
		} else {
			planned[name], dated = entry.at(entry.Origin), append(dated, name)
		}
	}
	now, err := in.now()
	if err != nil {
		return nil, err
	}
	lastUse, hidesEdits := in.lastUseAfterEdits(dated, now)
	var moved []string
	floor := lastUse
	for _, name := range dated {
		origin := planned[name].Origin
		isAhead := !origin.Before(now) && !in.isDatedAhead(origin)
		if origin.IsZero() || isAhead || hidesEdits && in.isEdited(name) {
			moved = append(moved, name)
		} else if origin.Before(now) && origin.After(floor) {
			floor = origin
		}
	}
	in.spread(planned, moved, floor, now)
	in.listMisleadingTimes(planned)
	return planned, nil
}

// listMisleadingTimes lists the files that have their time on the user's host, but that a job would misjudge. That host
// may have another history than this directory: the user has two checkouts, or the cluster has been upgraded.
func (in *installation) listMisleadingTimes(planned map[string]installed) {
	if in.result.Created {
		return
	}
	lastStart := in.lastStart()
	for _, name := range in.toWrite {
		next, old := in.entry(name)
		at := planned[name].time()
		wasInexact := old.Origin.IsZero() || old.Origin.Equal(next.modified.Truncate(time.Second))
		switch {
		case !next.isRegular() || !at.Equal(next.modified):
		case next.content != old.Content && at.Before(lastStart):
			in.result.Backdated = append(in.result.Backdated, name)
		case next.content == old.Content && wasInexact && !at.Equal(old.time()):
			in.result.Corrected = append(in.result.Corrected, name)
		}
	}
}

// lastStart returns when the last job has entered the directory. Workers of 0.8.0 record only an earlier time.
func (in *installation) lastStart() time.Time {
	if info, err := os.Lstat(in.state(startedFile)); err == nil {
		return info.ModTime()
	}
	return time.Unix(in.Modified, 0)
}

// spread gives entries times shortly before now, in the order of their origins, and after floor if there is room.
func (in *installation) spread(planned map[string]installed, names []string, floor, now time.Time) {
	var origins []time.Time
	for _, name := range names {
		origins = append(origins, planned[name].Origin)
	}
	slices.SortFunc(origins, time.Time.Compare)
	origins = slices.CompactFunc(origins, time.Time.Equal)
	// Spark reads times in milliseconds.
	step := min(max(now.Sub(floor)/time.Duration(len(origins)+1), time.Microsecond), time.Millisecond)
	for _, name := range names {
		rank, _ := slices.BinarySearchFunc(origins, planned[name].Origin, time.Time.Compare)
		planned[name] = planned[name].at(now.Add(-step * time.Duration(len(origins)-rank)))
	}
}

// now returns the time of the clock that dates the output, which may be that of a file server.
func (in *installation) now() (time.Time, error) {
	path := in.state(stagedFile)
	if err := errors.Join(os.RemoveAll(path), os.WriteFile(path, nil, 0o600)); err != nil {
		return time.Time{}, err
	}
	info, err := os.Lstat(path)
	if err != nil {
		return time.Time{}, err
	}
	return info.ModTime(), os.Remove(path)
}

// isDatedAhead reports whether a time is in the future on the user's own clock.
func (in *installation) isDatedAhead(origin time.Time) bool {
	asOf := in.source.record.AsOf
	return asOf != 0 && origin.After(time.Unix(0, asOf))
}

// isEdited reports whether the user has written or touched an entry since the previous version was packed.
func (in *installation) isEdited(name string) bool {
	next, old := in.entry(name)
	isComparable := next.content != old.Content || !old.Origin.IsZero()
	previous := time.Unix(0, in.AsOf)
	if in.AsOf == 0 { // a client or a worker of 0.8.0 has installed it
		previous = time.Unix(in.Modified, 0)
	}
	return !in.result.Created && in.source.record.AsOf != 0 && isComparable && next.modified.After(previous) &&
		!in.isDatedAhead(next.modified)
}

// lastUseAfterEdits reports whether a job has started or written since the first edit among some files, and when.
func (in *installation) lastUseAfterEdits(names []string, now time.Time) (lastUse time.Time, found bool) {
	var edits []time.Time
	for _, name := range names {
		if next, _ := in.entry(name); next.isRegular() && in.isEdited(name) {
			edits = append(edits, next.modified)
		}
	}
	if len(edits) == 0 {
		return time.Time{}, false
	}
	lastUse = in.lastStart()
	searched := 0
	_ = in.walkWritten(in.manifest, func(info fs.FileInfo) bool { // it ends at a directory that it cannot read
		if at := info.ModTime(); at.After(lastUse) && !at.After(now) {
			lastUse = at
		}
		searched++
		return searched < maxSearched
	})
	// If the search is incomplete, the newer time is the safe one.
	return lastUse, searched == maxSearched || !slices.MinFunc(edits, time.Time.Compare).After(lastUse)
}

// datedDirectory is a directory of the source whose time on the user's host is known.
type datedDirectory struct {
	name    string
	before  time.Time // its time before the installation; zero if it is new
	changed bool      // its time or mode on the user's host differs from the last installation
}

func (d datedDirectory) needsTime() bool { return d.changed }

// statDirectories returns the directories that the installation dates after it has written their entries.
func (in *installation) statDirectories() (dirs []datedDirectory) {
	if !in.isIdle {
		return nil
	}
	for _, name := range slices.AppendSeq([]string{"."}, in.source.Names()) {
		next, old := in.entry(name)
		if next.content != directory || next.modified.IsZero() {
			continue
		}
		dir := datedDirectory{name: name, changed: !next.modified.Equal(old.Origin) || next.mode != old.Mode}
		info, err := os.Lstat(in.file(name))
		_, isWritten := slices.BinarySearch(in.toWrite, name)
		exists := err == nil && info.IsDir()
		if exists && !in.result.Created {
			dir.before = info.ModTime()
		}
		if exists || isWritten {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// dateDirectories sets the times and modes of directories. One in which a job has written later keeps that time.
func (in *installation) dateDirectories(dirs []datedDirectory, planned map[string]installed) error {
	for _, dir := range dirs {
		_, old := in.entry(dir.name)
		entry, path := planned[dir.name], in.file(dir.name)
		modified := entry.time()
		if !dir.before.IsZero() && dir.before.After(modified) && !old.hasTime(dir.before) {
			modified = dir.before
		}
		info, err := os.Lstat(path)
		if err == nil && (dir.changed || dir.before.IsZero()) {
			err = setPermissions(path, info, entry.Mode)
		}
		if err == nil && !info.ModTime().Equal(modified) {
			err = os.Chtimes(path, time.Time{}, modified)
		}
		if err != nil && !errors.Is(err, fs.ErrPermission) { // an administrator may have restored it as root
			return err
		}
		if dir.name == "." {
			in.Root = entry
		} else if in.Files[dir.name].Content == directory {
			in.Files[dir.name] = entry
		}
	}
	return nil
}

// setPermissions retains the other bits of a directory's mode, such as setgid. It does nothing for 0.
func setPermissions(path string, info fs.FileInfo, permissions fs.FileMode) error {
	if permissions == 0 || permissions == info.Mode().Perm() {
		return nil
	}
	return os.Chmod(path, info.Mode()&^fs.ModePerm|permissions)
}

// listOtherTimes lists the installed files whose time is not the one on the user's host.
func (in *installation) listOtherTimes() {
	for _, name := range slices.Sorted(maps.Keys(in.Files)) {
		next, entry := in.entry(name)
		switch {
		case !next.isRegular() || next.content != entry.Content:
		case !next.modified.IsZero() && !entry.time().Equal(next.modified):
			in.result.Redated = append(in.result.Redated, name)
		case entry.Origin.IsZero() && !strings.HasPrefix(name, "."): // packages that the client has built are hidden
			in.result.Undated = append(in.result.Undated, name)
		}
	}
}
