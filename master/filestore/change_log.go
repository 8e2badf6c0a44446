package filestore

import (
	"crypto/rand"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// loggedChanges is the least number of changes that a changeLog retains.
const loggedChanges = 4096

// changeLog has the folders whose records have last changed, so that another master can copy only those. Its
// owner provides the lock.
type changeLog struct {
	epoch   string // distinguishes the versions of this process from those of earlier ones
	dropped int    // the number of changes before folders
	folders []string
}

func newChangeLog() changeLog { return changeLog{epoch: rand.Text() + ":"} }

func (l *changeLog) add(folder string) {
	if len(l.folders) == 2*loggedChanges {
		l.folders = slices.Delete(l.folders, 0, loggedChanges)
		l.dropped += loggedChanges
	}
	l.folders = append(l.folders, folder)
}

// version returns a text that changes with each call of add.
func (l *changeLog) version() string { return l.epoch + strconv.Itoa(l.dropped+len(l.folders)) }

// changedSince returns the records, of a map by folder, that have changed since a version. It returns all of them
// if the log does not reach back to that version.
func changedSince[R any](l *changeLog, version string, records map[string]R) []R {
	number, isOwn := strings.CutPrefix(version, l.epoch)
	count, err := strconv.Atoi(number)
	if !isOwn || err != nil || count < l.dropped || count > l.dropped+len(l.folders) {
		return slices.Collect(maps.Values(records))
	}
	var changed []R
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(l.folders[count-l.dropped:]))) {
		if r, ok := records[folder]; ok {
			changed = append(changed, r)
		}
	}
	return changed
}

// mergedVersions has the versions up to which the records of other masters have been copied.
type mergedVersions struct {
	mu       sync.Mutex
	byMaster map[string]string
}

func (v *mergedVersions) get(master string) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.byMaster[master]
}

func (v *mergedVersions) set(master, version string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byMaster == nil {
		v.byMaster = map[string]string{}
	}
	v.byMaster[master] = version
}
