package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/shell"
)

// workerAccount runs the worker of the Debian package.
const workerAccount = "firesteel-worker"

// beforeStart precedes the modification time of every file that this process writes, also on a file system
// with coarse timestamps.
var beforeStart = time.Now().Add(-2 * time.Second)

// foreignOwner returns the owner of a directory if this process is root and the owner is not; else nil.
func foreignOwner(dir string) *syscall.Stat_t {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 || !info.IsDir() || owner(info).Uid == 0 {
		return nil
	}
	return owner(info)
}

func owner(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

func accountName(uid uint32) string {
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return id
}

// returnToOwner gives the files that this process has written as root in another account's data directory
// to that account, so that its service can use them.
func returnToOwner(dir string) {
	to := foreignOwner(dir)
	if to == nil {
		return
	}
	root, err := os.OpenRoot(dir)
	if err == nil {
		defer root.Close()
		err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.IsDir() && !entry.Type().IsRegular() {
				return err
			}
			if err := chownFromRoot(root, name, to); !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			return nil // a temporary file
		})
	}
	if err != nil {
		slog.Warn("files of root left in the data directory", "error", err, "advice", chownAdvice(to.Uid, dir))
	}
}

// chownFromRoot changes the owner of a new file of root. The directory's owner can replace its entries at
// any time, so the file is checked after it is opened, and hard links are left alone.
func chownFromRoot(root *os.Root, name string, to *syscall.Stat_t) error {
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || owner(info).Uid != 0 || info.ModTime().Before(beforeStart) ||
		!info.IsDir() && owner(info).Nlink != 1 {
		return err
	}
	return f.Chown(int(to.Uid), int(to.Gid))
}

// checkWorkerOwner keeps a worker that runs as root out of the directories of the package's worker. Its
// files cannot be given to their owner afterwards, because they include those of other accounts.
func checkWorkerOwner(dirs ...string) error {
	for _, dir := range dirs {
		o := foreignOwner(dir)
		if o == nil {
			continue
		}
		if accountName(o.Uid) == workerAccount && fileOfRoot(dir) == "" {
			return fmt.Errorf("%s belongs to %s, which could not use files that root creates there: run systemctl "+
				"start firesteel-worker, or give the directory to root", dir, workerAccount)
		}
		slog.Warn("running as root in another account's directory", "dir", dir,
			"advice", "before that account runs a worker here, "+chownAdvice(o.Uid, dir))
	}
	return nil
}

// fileOfRoot returns a file that belongs to root in the first two levels of a directory; "" if there is none.
func fileOfRoot(dir string) string {
	for _, pattern := range []string{"*", "*/*"} {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		for _, name := range names {
			path := filepath.Join(dir, name)
			if info, err := os.Lstat(path); err == nil && owner(info).Uid == 0 && name != "lost+found" {
				return path
			}
		}
	}
	return ""
}

func chownAdvice(uid uint32, dir string) string {
	return fmt.Sprintf("run chown -R %s %s", accountName(uid), shell.Quote(dir))
}

// explainAccess adds advice to an error that is caused by the owner of a data directory's files, or by
// systemd's sandbox.
func explainAccess(err error, dataDir string) error {
	if errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%w; under systemd, add the directory to ReadWritePaths= with systemctl edit", err)
	}
	if !errors.Is(err, fs.ErrPermission) || dataDir == "" || os.Geteuid() == 0 {
		return err
	}
	path := fileOfRoot(dataDir)
	if info, missing := os.Stat(dataDir); missing == nil && owner(info).Uid == 0 {
		path = dataDir
	}
	if path == "" {
		return err
	}
	return fmt.Errorf("%w; %s belongs to root: %s", err, path, chownAdvice(uint32(os.Geteuid()), dataDir))
}
