package trusted

import (
	"io/fs"
	"slices"
	"sync"
)

// acceptedOwners has the UID of each directory that Accept has found, by path.
var acceptedOwners sync.Map

// Accept makes this process trust the existing directories on a configured path that belong to one
// of the configured accounts. It returns those that Check would have rejected. Symbolic links, and
// other files of these accounts, remain untrusted.
func Accept(path string, uids []int) (accepted []string) {
	_ = walk(path, func(entry string, info, parent fs.FileInfo) error { // Check reports an error
		if isForeign(entry, info, parent) && info.IsDir() && slices.Contains(uids, Owner(info)) {
			acceptedOwners.Store(entry, Owner(info))
			accepted = append(accepted, entry)
		}
		return nil
	})
	return accepted
}

// isForeign reports whether an untrusted account may have planted an entry.
func isForeign(entry string, info, parent fs.FileInfo) bool {
	if uid, ok := acceptedOwners.Load(entry); ok && uid == Owner(info) && info.IsDir() {
		return false
	}
	return WorldWritable(parent) && !Own(info) && Owner(info) != Owner(parent)
}
