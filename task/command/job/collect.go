package job

import (
	"archive/tar"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/firesteel/firesteel/task/command"
)

// collect stores the files of a task. Each appears whole, by a rename. The archive comes from another
// machine, so only names that the user has asked for are taken.
func (r *Report) collect(item Item, archive io.Reader) error {
	if err := os.MkdirAll(r.Into, 0o777); err != nil {
		return err
	}
	root, err := os.OpenRoot(r.Into)
	if err != nil {
		return err
	}
	defer root.Close()
	patterns := r.Spec.Command(item).Collect
	for t := tar.NewReader(archive); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		name := path.Clean(h.Name)
		switch {
		case !filepath.IsLocal(name) ||
			!slices.ContainsFunc(patterns, func(pattern string) bool { return command.Covers(pattern, name) }):
			err = fmt.Errorf("it has sent %q, which --collect does not ask for", h.Name)
		case h.Typeflag == tar.TypeDir:
			err = root.MkdirAll(r.avoidClash(root, item, name, true), 0o777)
		default:
			r.files++
			name = r.freeName(item, r.avoidClash(root, item, name, false))
			if err = r.keepEarlier(root, name); err == nil {
				err = replaceFile(root, name, fs.FileMode(h.Mode)&fs.ModePerm|0o600, t)
			}
		}
		if err != nil {
			return err
		}
	}
}

// avoidClash returns name, or the same below a directory of the task if a file is where it needs a
// directory, or the other way round.
func (r *Report) avoidClash(root *os.Root, item Item, name string, isDir bool) string {
	info, err := root.Stat(name)
	if errors.Is(err, syscall.ENOTDIR) || err == nil && info.IsDir() != isDir {
		other := fmt.Sprintf("task-%d/%s", item.Seq, name)
		r.Console.Say("something else is in the place of %s: that of task %d is %s", name, item.Seq, other)
		return other
	}
	return name
}

var nameSeed = maphash.MakeSeed()

// freeName returns name, unless another task of the job has made a file of that name.
func (r *Report) freeName(item Item, name string) string {
	if r.collected == nil {
		r.collected = map[uint64]bool{}
	}
	free := name
	for r.collected[maphash.String(nameSeed, free)] {
		free += fmt.Sprint(".", item.Seq)
	}
	r.collected[maphash.String(nameSeed, free)] = true
	if free != name {
		r.Console.Say("another task has made %s too: that of task %d is %s", name, item.Seq, free)
	}
	return free
}

// keepEarlier renames a file that is in the way of a resumed job: it may be the result of a task that
// does not run again.
func (r *Report) keepEarlier(root *os.Root, name string) error {
	exists := func(name string) bool { _, err := root.Lstat(name); return err == nil }
	if !r.Resumed || !exists(name) {
		return nil
	}
	for n := 1; ; n++ {
		if backup := fmt.Sprintf("%s.~%d~", name, n); !exists(backup) {
			r.Console.Say("%s of the earlier run is now %s", name, backup)
			return root.Rename(name, backup)
		}
	}
}

func replaceFile(root *os.Root, name string, mode fs.FileMode, content io.Reader) error {
	if err := root.MkdirAll(path.Dir(name), 0o777); err != nil {
		return err
	}
	temporary := path.Join(path.Dir(name), ".collect-"+rand.Text())
	f, err := root.OpenFile(temporary, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	if err = errors.Join(err, f.Close()); err == nil {
		err = root.Rename(temporary, name)
	}
	if err != nil {
		_ = root.Remove(temporary) // the first error says more
	}
	return err
}
