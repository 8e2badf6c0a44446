package resolve

import (
	"encoding/json"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/lib/trusted"
)

// File is the name of the address cache. It is hidden, so that no version of clusterd restore takes it
// for a foreign file in a data directory.
const File = ".addresses.json"

// pausePerName spaces out the writes of a large cache, as when thousands of workers join.
const pausePerName = 100 * time.Microsecond

// cacheFile is the content of [File].
type cacheFile struct {
	Addresses map[string][]netip.Addr `json:"addresses"`
	FullNames map[string]string       `json:"full_names,omitempty"`
}

// store is the state of a resolver's cache file.
type store struct {
	writing sync.Mutex // locked before resolver.mu, which guards the other fields
	dir     string
	changed bool // since the last successful write
	queued  bool // a goroutine is about to write
}

// Load reads the addresses that an earlier process has stored in dir. It ignores an empty dir, and a file
// that is missing, corrupt or planted by another account.
func Load(dir string) { system.load(dir) }

func (r *resolver) load(dir string) {
	path := filepath.Join(dir, File)
	if info, err := os.Lstat(path); dir == "" || err != nil || !info.Mode().IsRegular() || trusted.Check(path) != nil {
		return
	}
	var f cacheFile
	if text, err := textfile.ReadRaw(path); err != nil || json.Unmarshal(text, &f) != nil {
		return
	}
	r.inherit(f.Addresses)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fullNames == nil {
		r.fullNames = f.FullNames
	}
}

// StoreIn writes the last known addresses to dir if they have changed, and from then on in the background
// after every change. It does nothing unless dir belongs to this account, which it may not under sudo.
// A failed write is repeated after the next look-up.
func StoreIn(dir string) { system.storeIn(dir) }

func (r *resolver) storeIn(dir string) {
	if info, err := os.Stat(dir); err != nil || trusted.Owner(info) != os.Geteuid() {
		return
	}
	r.mu.Lock()
	r.store.dir = dir
	r.mu.Unlock()
	r.save()
}

// saveLater queues a write if there are unsaved changes, so that a hung disk delays no dial. The caller
// holds r.mu.
func (r *resolver) saveLater(changed bool) {
	s := &r.store
	if s.changed = s.changed || changed; s.changed && s.dir != "" && !s.queued {
		s.queued = true
		time.AfterFunc(time.Duration(len(r.known))*pausePerName, r.save)
	}
}

func (r *resolver) save() {
	r.store.writing.Lock()
	defer r.store.writing.Unlock()
	dir, f := r.takeUnsaved()
	if f == nil {
		return
	}
	text, _ := json.Marshal(f) // no field can fail
	if len(text) <= textfile.MaxSize && atomicfile.WriteUnsynced(filepath.Join(dir, File), text, 0o600) != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.store.changed = true
	}
}

// takeUnsaved returns the content to write, or nil if nothing has changed.
func (r *resolver) takeUnsaved() (dir string, f *cacheFile) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.store.changed {
		f = &cacheFile{Addresses: map[string][]netip.Addr{}, FullNames: maps.Clone(r.fullNames)}
		for name, k := range r.known {
			f.Addresses[name] = k.addrs
		}
	}
	r.store.changed, r.store.queued = false, false
	return r.store.dir, f
}
