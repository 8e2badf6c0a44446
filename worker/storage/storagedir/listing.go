package storagedir

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"golang.org/x/sys/unix"
)

// A page is identified by the name that precedes it, so that any worker can continue a listing. The worker that has
// sorted the directory retains the names, so that it does not read them again for each page.

const (
	// pageSize is the most entries in one response.
	pageSize = 1000
	// maxListings bounds the unfinished listings that are retained, and listingLifetime the wait for their next page.
	maxListings     = 16
	listingLifetime = 10 * time.Second
	// listingSeparator follows the name in a page, before the ID of its listing. No name contains it.
	listingSeparator = "\x00"
)

// listing has the sorted names of a directory.
type listing struct {
	device, inode uint64
	names         []string
}

// listings has the unfinished listings of this process.
type listings struct {
	mu   sync.Mutex
	byID map[string]listing
}

var unfinished = listings{byID: map[string]listing{}}

// retain returns the ID under which take finds a listing for a while, or "" if there are too many.
func (l *listings) retain(rest listing) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.byID) >= maxListings {
		return ""
	}
	id := rand.Text()
	l.byID[id] = rest
	time.AfterFunc(listingLifetime, func() { l.take(id) })
	return id
}

// take removes and returns a listing.
func (l *listings) take(id string) (listing, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	found, ok := l.byID[id]
	delete(l.byID, id)
	return found, ok
}

// namesAfter returns the names of an open directory from a page on.
func namesAfter(dir *os.File, page string) (listing, error) {
	var st unix.Stat_t
	if err := unix.Fstat(int(dir.Fd()), &st); err != nil {
		return listing{}, err
	}
	after, id, _ := strings.Cut(page, listingSeparator)
	if rest, ok := unfinished.take(id); ok && rest.device == st.Dev && rest.inode == st.Ino {
		return rest, nil
	}
	names, err := dir.Readdirnames(0)
	names = slices.DeleteFunc(names, func(entry string) bool { return entry <= after })
	slices.Sort(names)
	return listing{device: st.Dev, inode: st.Ino, names: names}, err
}

// readPage adds the entries of a page to a reply. The first page is "".
func readPage(parent int, name, page string, reply *clusterpb.StorageReply) error {
	dir, err := openDir(parent, path.Base(name))
	if err != nil {
		return err
	}
	defer dir.Close()
	rest, err := namesAfter(dir, page)
	if err != nil {
		return err
	}
	entries := rest.names[:min(len(rest.names), pageSize)]
	for _, entry := range entries {
		var st unix.Stat_t
		err := unix.Fstatat(int(dir.Fd()), entry, &st, unix.AT_SYMLINK_NOFOLLOW)
		if err == nil {
			reply.Entries = append(reply.Entries, fileOf(path.Join(name, entry), &st))
		} else if !errors.Is(err, fs.ErrNotExist) {
			return &fs.PathError{Op: "access", Path: path.Join(name, entry), Err: err}
		}
	}
	rest.names = rest.names[len(entries):]
	if len(rest.names) > 0 {
		reply.NextPage = []byte(entries[pageSize-1] + listingSeparator + unfinished.retain(rest))
	}
	return nil
}
