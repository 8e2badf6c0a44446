package hostview

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	sharedMemory = "/dev/shm"
	// everybody is the mode of /tmp.
	everybody = 0o777 | fs.ModeSticky
)

// replaced is a directory of the host that a view covers.
type replaced struct {
	name string // as programs write it
	path string // without symbolic links
}

// replacedDirs returns those that exist, each once: /var/tmp may be a link to /tmp.
func replacedDirs() (dirs []replaced) {
	for _, name := range []string{"/tmp", "/var/tmp", sharedMemory} {
		path, err := filepath.EvalSymlinks(name)
		if err == nil && !slices.ContainsFunc(dirs, func(d replaced) bool { return d.path == path }) {
			dirs = append(dirs, replaced{name: name, path: path})
		}
	}
	return dirs
}

// relative returns the rest of a path below the directory; "" for other paths.
func (d replaced) relative(path string) string {
	for _, prefix := range []string{d.name, d.path} {
		if rest, below := strings.CutPrefix(filepath.Clean(path), prefix+"/"); below {
			return rest
		}
	}
	return ""
}

// entries returns the names in the directory through which paths lead, each once.
func (d replaced) entries(paths []string) (names []string) {
	for _, path := range paths {
		if name, _, _ := strings.Cut(d.relative(path), "/"); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// detach moves the calling thread into a new namespace, whose mounts do not reach the host.
func detach() error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return os.NewSyscallError("unshare", err)
	}
	return mount("", "/", "", unix.MS_SLAVE|unix.MS_REC, "")
}

// build moves the calling thread into a new namespace with the view.
func (v *View) build(dir string) error {
	if err := detach(); err != nil {
		return err
	}
	private, err := openPath(dir, 0) // it may be below a directory that is about to be covered
	if err != nil {
		return err
	}
	defer private.Close()
	for _, d := range replacedDirs() {
		if err := v.replace(d, pathOf(private)); err != nil {
			return err
		}
	}
	return replaceProc()
}

// in returns the directory that replaces d among the private ones.
func (d replaced) in(private string) string {
	return filepath.Join(private, strings.ReplaceAll(d.name[1:], "/", "-"))
}

// replace covers a directory with one in private, or with a tmpfs.
func (v *View) replace(d replaced, private string) error {
	host, err := openPath(d.path, 0)
	if err != nil {
		return err
	}
	defer host.Close()
	source := d.in(private)
	if d.name == sharedMemory {
		missing := v.toMake(d)
		if err = mountSharedMemory(d.path); err == nil {
			for _, name := range missing {
				_ = makeForEverybody(filepath.Join(d.path, name)) // its user reports an invalid name
			}
		}
	} else {
		if _, err = os.Lstat(source); err != nil {
			err = makeForEverybody(source)
		}
		if err == nil {
			err = mount(source, d.path, "", unix.MS_BIND, "")
		}
	}
	if err != nil {
		return err
	}
	return keepAll(pathOf(host), d.path, source, d.entries(v.Keep))
}

// toMake returns the paths of Make that are in a directory and not kept, relative to it. The
// directory must not be covered yet.
func (v *View) toMake(d replaced) (names []string) {
	for _, path := range v.Make {
		for _, top := range d.entries([]string{path}) {
			if _, err := os.Lstat(filepath.Join(d.path, top)); err != nil || !slices.Contains(d.entries(v.Keep), top) {
				names = append(names, d.relative(path))
			}
		}
	}
	return names
}

func makeForEverybody(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.Chmod(dir, everybody)
}

// mountSharedMemory covers a tmpfs with an empty one of the same size.
func mountSharedMemory(path string) error {
	options := "mode=1777"
	var st unix.Statfs_t
	if unix.Statfs(path, &st) == nil && st.Type == unix.TMPFS_MAGIC {
		options += ",nr_blocks=" + strconv.FormatUint(st.Blocks, 10)
	}
	return mount("tmpfs", path, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV|uintptr(st.Flags&unix.ST_NOEXEC), options)
}

// replaceProc mounts a /proc that shows an account only its own processes. What the host or a container
// runtime has mounted on the previous one stays in place.
func replaceProc() error {
	table, err := os.ReadFile("/proc/thread-self/mountinfo")
	if err != nil {
		return err
	}
	host, err := openPath("/proc", 0)
	if err != nil {
		return err
	}
	defer host.Close()
	// Unlike hidepid=invisible, this makes no exception for the members of group 0.
	err = mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "hidepid=ptraceable")
	if errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("hiding processes requires Linux 5.8 or later: %w", err)
	} else if err != nil {
		return err
	}
	for _, name := range mountsOnProc(string(table)) {
		err := mount(filepath.Join(pathOf(host), name), "/proc/"+name, "", unix.MS_BIND|unix.MS_REC, "")
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// mountsOnProc returns the outermost mount points below /proc in a mountinfo table, relative to it.
func mountsOnProc(table string) (outermost []string) {
	var all []string
	for line := range strings.Lines(table) {
		if fields := strings.Fields(line); len(fields) > 4 && strings.HasPrefix(fields[4], "/proc/") {
			all = append(all, strings.TrimPrefix(fields[4], "/proc/"))
		}
	}
	slices.Sort(all)
	for _, name := range slices.Compact(all) {
		if !slices.ContainsFunc(outermost, func(outer string) bool { return strings.HasPrefix(name, outer+"/") }) {
			outermost = append(outermost, name)
		}
	}
	return outermost
}

func openPath(path string, flags int) (*os.File, error) {
	return os.OpenFile(path, unix.O_PATH|flags, 0)
}

// pathOf returns a path that leads to an open file even if a mount covers it.
func pathOf(f *os.File) string { return "/proc/thread-self/fd/" + strconv.Itoa(int(f.Fd())) }

func mount(source, target, kind string, flags uintptr, options string) error {
	if err := unix.Mount(source, target, kind, flags, options); err != nil {
		return &fs.PathError{Op: "mount", Path: target, Err: err}
	}
	return nil
}
