package jobdir

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
)

// bytecodeDir is where Python caches compiled modules. It does not count as output.
const bytecodeDir = "__pycache__"

// installation brings a directory from its manifest to a source.
type installation struct {
	Dir
	*manifest
	ctx      context.Context
	buffer   []byte // for copies from an archive
	source   Source
	tables   tables
	isUpdate bool // the version changes
	isIdle   bool // no job is running, as in any update
	result   Entered

	// The plan. Each list has a directory before its entries.
	toRename, toRemove, toWrite []string
}

func (d Dir) install(ctx context.Context, s Source, isIdle bool) (Entered, error) {
	m, err := d.readManifest()
	if err != nil {
		return Entered{}, err
	}
	_, noMarker := os.Lstat(d.Marker(s))
	in := installation{Dir: d, manifest: m, source: s, tables: d.findTables(m, s), isUpdate: noMarker != nil,
		isIdle: isIdle, ctx: ctx}
	in.result.Created = m.Modified == 0
	names := slices.AppendSeq(slices.Collect(s.Names()), maps.Keys(m.Files))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if err := in.plan(name); err != nil {
			return Entered{}, err
		}
	}
	if err := in.apply(); err != nil {
		return Entered{}, err
	}
	in.listOtherTimes()
	return in.result, errors.Join(os.WriteFile(d.state(startedFile), nil, 0o600), os.WriteFile(d.Marker(s), nil, 0o600))
}

// plan decides what happens to one name.
func (in *installation) plan(name string) error {
	old := in.Files[name]
	next, wanted := in.source.files[name]
	found, err := old.conditionAt(in.file(name))
	if err != nil {
		return err
	}
	changed := next.content != old.Content
	restored := changed || old.Pruned || isCode(name) // otherwise, input that a job has consumed would return
	write := false
	switch {
	case changed && in.tables.contain(name):
		in.noteDifference(name, found, &in.result.InTables)
	case found == intact && changed:
		in.toRemove = append(in.toRemove, name)
		write = wanted
	case found == intact:
		write = old.Pruned || in.attributesChanged(old, next)
	case found == missing && wanted && restored:
		write = true
	case found == written && isCode(name) && in.isUpdate:
		if current, err := contentOf(in.file(name)); err != nil || current != next.content {
			in.toRename = append(in.toRename, name)
		}
		write = wanted
	default:
		in.noteDifference(name, found, &in.result.Diverged)
	}
	if write {
		in.toWrite = append(in.toWrite, name)
	}
	return nil
}

// attributesChanged reports whether a file with unchanged content is written again. A running job could
// have it open, so a new time waits until the directory is idle.
func (in *installation) attributesChanged(old installed, next sourceFile) bool {
	if !next.isRegular() {
		return false
	}
	isDescribed := !next.modified.IsZero()
	differs := !next.modified.Equal(old.Origin) || next.mode != old.Mode
	needsUpdate := in.isIdle && isDescribed && differs
	return next.isExecutable() != old.Executable || needsUpdate
}

// noteDifference lists a file that the installation leaves as it is, unless it matches the source anyway.
func (in *installation) noteDifference(name string, found condition, notTaken *[]string) {
	next, wanted := in.source.files[name]
	switch {
	case next.content == directory:
	case wanted:
		if current, err := contentOf(in.file(name)); err != nil || current != next.content {
			*notTaken = append(*notTaken, name)
		}
	case found != missing && in.Files[name].Content != directory:
		in.result.NotDeleted = append(in.result.NotDeleted, name)
	}
}

// apply records the plan before it carries it out, so that no installed file is ever taken for output.
func (in *installation) apply() error {
	dirs := in.statDirectories()
	if !in.isUpdate && len(in.toWrite) == 0 && !slices.ContainsFunc(dirs, datedDirectory.needsTime) {
		return nil
	}
	planned, err := in.chooseTimes(dirs)
	if err != nil {
		return err
	}
	in.Modified = max(in.Modified+1, time.Now().Add(-time.Hour).Unix())
	in.Pending = map[string]installed{}
	for _, name := range slices.Concat(in.toRename, in.toRemove) {
		in.Pending[name] = installed{}
	}
	for _, name := range in.toWrite {
		in.Pending[name] = planned[name]
	}
	if err := in.writeManifest(in.manifest); err != nil {
		return err
	}
	slices.Reverse(in.toRemove)
	for _, step := range []struct {
		names []string
		do    func(name string) error
	}{{in.toRename, in.rename}, {in.toRemove, in.remove}, {in.toWrite, in.write}} {
		for _, name := range step.names {
			if err := in.ctx.Err(); err != nil {
				return err
			}
			if err := step.do(name); err != nil {
				return err
			}
		}
	}
	if err := in.syncNames(); err != nil {
		return err
	}
	maps.Copy(in.Files, in.Pending)
	maps.DeleteFunc(in.Files, func(_ string, i installed) bool { return i == installed{} })
	in.Pending, in.AsOf = nil, max(in.AsOf, in.source.record.AsOf)
	if err := in.dateDirectories(dirs, planned); err != nil {
		return err
	}
	return in.writeManifest(in.manifest)
}

// syncNames makes the pending changes of a lasting directory durable, before the manifest lists them as done.
// Otherwise a file that a power failure has undone would count as one that a job has changed or deleted.
func (in *installation) syncNames() error {
	if !in.Lasting {
		return nil
	}
	synced := map[string]bool{} // by directory
	for name := range in.Pending {
		for ; name != "." && !synced[filepath.Dir(name)]; name = filepath.Dir(name) {
			synced[filepath.Dir(name)] = true
			err := atomicfile.SyncName(in.file(name))
			removed := errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
			if err != nil && !removed {
				return err
			}
		}
	}
	return nil
}

func (in *installation) rename(name string) error {
	renamed := fmt.Sprintf("%s.retained-%d", name, in.Modified)
	in.result.Renamed = append(in.result.Renamed, renamed)
	return os.Rename(in.file(name), in.file(renamed))
}

// remove deletes an installed entry, unless it is a directory with output.
func (d Dir) remove(name string) error {
	path := d.file(name)
	if info, err := os.Lstat(path); err == nil && info.IsDir() {
		if err := os.RemoveAll(filepath.Join(path, bytecodeDir)); err != nil {
			return err
		}
	}
	if err := os.Remove(path); !errors.Is(err, syscall.ENOTEMPTY) {
		return err
	}
	return nil
}

func (in *installation) write(name string) error {
	if err := in.removeBytecode(name); err != nil {
		return err
	}
	err := in.create(in.file(name), in.source.files[name], in.Pending[name].time())
	if errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.EEXIST) {
		return fmt.Errorf("%s of the project conflicts with what a job has written; rename it, or use clusterctl "+
			"storage remove: %w", name, err)
	}
	return err
}

// removeBytecode deletes the compiled versions of a module. Python would use them for a new source with the
// same size and a time in the same second.
func (in *installation) removeBytecode(name string) error {
	module, isModule := strings.CutSuffix(filepath.Base(name), ".py")
	if !isModule {
		return nil
	}
	cache := filepath.Join(filepath.Dir(name), bytecodeDir)
	entries, _ := os.ReadDir(in.file(cache)) // Python cannot use what is missing or unreadable
	for _, e := range entries {
		compiled := filepath.Join(cache, e.Name())
		if !strings.HasPrefix(e.Name(), module+".") || in.source.Has(compiled) {
			continue
		}
		if err := os.RemoveAll(in.file(compiled)); err != nil {
			return err
		}
		if err := atomicfile.SyncName(in.file(compiled)); err != nil {
			return err
		}
	}
	return nil
}

func (in *installation) create(path string, f sourceFile, modified time.Time) error {
	if f.content == directory {
		return os.MkdirAll(path, 0o777)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	if target, isLink := f.content.linkTarget(); isLink {
		return os.Symlink(target, path)
	}
	staged := in.state(stagedFile)
	if err := os.RemoveAll(staged); err != nil { // one that an interrupted call has left may be read-only
		return err
	}
	if err := in.copy(f, staged, modified); err != nil {
		return errors.Join(err, os.RemoveAll(staged))
	}
	return os.Rename(staged, path)
}

func (in *installation) copy(f sourceFile, path string, modified time.Time) error {
	to, err := os.Create(path)
	if err != nil {
		return err
	}
	err = in.copyContent(to, f)
	// The time must be durable too, because a file with another time counts as output.
	err = errors.Join(err, to.Chmod(f.mode), os.Chtimes(path, time.Time{}, modified))
	if err == nil && in.Lasting {
		err = to.Sync()
	}
	return errors.Join(err, to.Close())
}

func (in *installation) copyContent(to *os.File, f sourceFile) error {
	if f.packed.archive != nil {
		if in.buffer == nil {
			in.buffer = make([]byte, 32<<10)
		}
		from, err := f.packed.open(in.ctx)
		if err == nil {
			_, err = io.CopyBuffer(struct{ io.Writer }{to}, from, in.buffer) // ReadFrom would allocate a buffer
		}
		return err
	}
	from, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer from.Close()
	_, err = io.Copy(to, from)
	return err
}
