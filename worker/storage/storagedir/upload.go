package storagedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"golang.org/x/sys/unix"
)

// abandonedAge is when a partial file counts as that of a killed client.
const abandonedAge = 24 * time.Hour

// Write carries out a request in the directory of a user or a group, with the caller's permissions. name is
// a result of Relative. It follows no symbolic link. Long after the deadline, it replaces no file.
func Write(dir, name string, w *clusterpb.StorageWrite, deadline time.Time) (*clusterpb.StorageFile, error) {
	parentName := path.Dir(name)
	if w.GetDirectory() {
		parentName = name
	}
	parts := strings.Split(parentName, "/")
	hasOwners := parts[0] == storage.Users || parts[0] == storage.Groups
	if !hasOwners || len(parts) < 2 || strings.HasPrefix(parts[1], ".") {
		return nil, fmt.Errorf("%w %s: only paths below users/USER and groups/GROUP can be written", ErrInvalidPath,
			name)
	}
	if parts[0] == storage.Users && w.GetOffset() == 0 {
		own := path.Join(dir, parts[0], parts[1])
		if err := MakeOwnDir(own); err != nil {
			return nil, err
		}
		// A user's account cannot read the parent.
		if err := account.AsWorker(func() error { return atomicfile.SyncName(own) }); err != nil {
			return nil, err
		}
	}
	parent, err := makeDirs(dir, parts, w.GetOffset() == 0)
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	u := upload{StorageWrite: w, parent: parent, name: name, deadline: deadline,
		partial: fmt.Sprintf("%s%016x", storage.PartialPrefix, w.GetUploadId())}
	switch {
	case w.GetDirectory():
		return &clusterpb.StorageFile{Path: name, Directory: true}, nil
	case w.GetDiscard():
		return nil, u.unlink(u.partial)
	}
	return u.writeChunk()
}

// makeDirs opens the directory with a path in root. It creates the elements after the first two.
// With durable, it syncs their names, also if a job or an interrupted attempt has created them.
func makeDirs(root string, parts []string, durable bool) (*os.File, error) {
	above, _, err := locate(root, path.Join(parts[:2]...))
	if err != nil {
		return nil, err
	}
	for i, part := range parts[1:] {
		next, err := openDir(int(above.Fd()), part)
		if errors.Is(err, fs.ErrNotExist) && i > 0 {
			next, err = makeDir(int(above.Fd()), part, parts[0] == storage.Groups)
		}
		if err == nil && durable && i > 0 {
			if err = syncDir(above); err != nil {
				next.Close()
			}
		}
		above.Close()
		if err != nil {
			return nil, fmt.Errorf("cannot write in %s: %w", path.Join(parts...), err)
		}
		above = next
	}
	return above, nil
}

func makeDir(parent int, name string, ofGroup bool) (*os.File, error) {
	made := unix.Mkdirat(parent, name, 0o775)
	if made != nil && !errors.Is(made, fs.ErrExist) {
		return nil, made
	}
	dir, err := openDir(parent, name)
	if err == nil && made == nil && ofGroup { // without a default ACL, the umask has applied
		if err := dir.Chmod(0o770 | fs.ModeSetgid); err != nil {
			return nil, errors.Join(err, dir.Close())
		}
	}
	return dir, err
}

// syncDir makes the names in an open directory durable, unless its file system cannot sync directories.
func syncDir(dir *os.File) error {
	if err := dir.Sync(); !errors.Is(err, unix.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

// upload is one request for a file. All its state is in the partial file, so any worker can continue it.
type upload struct {
	*clusterpb.StorageWrite
	parent        *os.File
	name, partial string
	deadline      time.Time
}

func (u upload) writeChunk() (*clusterpb.StorageFile, error) {
	flags, end := unix.O_WRONLY, u.GetOffset()+int64(len(u.GetData()))
	if u.GetOffset() == 0 {
		flags |= unix.O_CREAT
		if !u.GetLast() {
			u.removeAbandoned()
		}
	}
	var st unix.Stat_t
	f, err := openFile(int(u.parent.Fd()), path.Join(path.Dir(u.name), u.partial), flags, &st)
	if errors.Is(err, fs.ErrNotExist) && u.GetLast() && u.stat(path.Base(u.name), &st) == nil {
		if st.Ino == u.GetInode() && st.Size == end { // the response to an earlier attempt was lost
			return fileOf(u.name, &st), u.parent.Sync() // that attempt may have ended before its sync
		}
	}
	if err != nil {
		return nil, err
	}
	if st.Size < u.GetOffset() {
		err = fmt.Errorf("upload of %s has lost data, as after a crash of the host: copy it again", u.name)
	} else if _, err = f.WriteAt(u.GetData(), u.GetOffset()); err == nil {
		// A sync of each chunk keeps that of the last one within the time limit.
		err = errors.Join(f.Chmod(u.mode()), f.Sync(), unix.Fstat(int(f.Fd()), &st))
	}
	if err = errors.Join(err, f.Close()); err == nil && u.GetLast() {
		err = u.commit()
	}
	return fileOf(u.name, &st), err
}

// mode gives other accounts no access that they do not have to the replaced file.
func (u upload) mode() fs.FileMode {
	mode := fs.FileMode(0o644)
	if strings.HasPrefix(u.name, storage.Groups+"/") {
		mode = 0o660
	}
	var replaced unix.Stat_t
	if u.stat(path.Base(u.name), &replaced) == nil {
		mode &= fs.FileMode(replaced.Mode) | 0o600
	}
	if u.GetExecutable() {
		mode |= (mode & 0o440) >> 2 // for those who can read it
	}
	return mode
}

func (u upload) commit() error {
	if time.Since(u.deadline) > Overrun { // the user has been told that the mount hangs
		return mountcall.ErrHung
	}
	parent, base := int(u.parent.Fd()), path.Base(u.name)
	if u.stat(base, new(unix.Stat_t)) == nil {
		if err := u.unlink(storage.ChecksumName(base)); err != nil {
			return err
		}
	}
	if err := unix.Renameat(parent, u.partial, parent, base); err != nil {
		return &fs.PathError{Op: "write", Path: u.name, Err: err}
	}
	return u.parent.Sync()
}

func (u upload) stat(entry string, st *unix.Stat_t) error {
	return unix.Fstatat(int(u.parent.Fd()), entry, st, unix.AT_SYMLINK_NOFOLLOW)
}

// unlink removes an entry if it exists.
func (u upload) unlink(entry string) error {
	err := unix.Unlinkat(int(u.parent.Fd()), entry, 0)
	if err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENAMETOOLONG) {
		return nil
	}
	return &fs.PathError{Op: "remove", Path: entry, Err: err}
}

// removeAbandoned removes old partial files beside the upload, as far as it can.
func (u upload) removeAbandoned() {
	for time.Now().Before(u.deadline) {
		entries, err := u.parent.Readdirnames(batchSize)
		if err != nil {
			return
		}
		for _, entry := range entries {
			var st unix.Stat_t
			isPartial := strings.HasPrefix(entry, storage.PartialPrefix) && u.stat(entry, &st) == nil
			if isPartial && time.Since(time.Unix(st.Mtim.Unix())) > abandonedAge {
				_ = u.unlink(entry)
			}
		}
	}
}
