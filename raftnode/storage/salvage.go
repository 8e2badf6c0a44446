package storage

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// salvage collects the records of a corrupt log file. bbolt must not read such a file: a page that
// refers to itself overflows the stack, and a process cannot recover from that. The format is
// described in boltcheck.go.
type salvage struct {
	file     []byte
	pageSize uint64
	seen     map[uint64]bool
	entries  map[uint64]*raft.Log // nil where entries of two terms have the same index
	corrupt  map[uint64]bool      // keys of records that are not entries with that index
	store    salvagedStore
}

// salvagedStore has the records as they were stored, with their checksums.
type salvagedStore struct{ *raft.InmemStore }

// Close implements io.Closer.
func (salvagedStore) Close() error { return nil }

var errNoMeta = errors.New("it has no intact meta page: use another master's data directory, or a backup")

// salvageLog returns the records that can be reached from the newest intact meta page of a file.
func salvageLog(file []byte) (boltStore, error) {
	meta := newestIntactMeta(file)
	if meta == nil {
		return nil, errNoMeta
	}
	s := &salvage{file: file, pageSize: uint64(order.Uint32(meta[metaPageSize:])), seen: map[uint64]bool{},
		entries: map[uint64]*raft.Log{}, corrupt: map[uint64]bool{}, store: salvagedStore{raft.NewInmemStore()}}
	s.walk(order.Uint64(meta[metaRoot:]), "")
	s.addCorrupt()
	// InmemStore takes the first entry that it receives for the oldest.
	for _, index := range slices.Sorted(maps.Keys(s.entries)) {
		if entry := s.entries[index]; entry != nil {
			_ = s.store.StoreLog(entry) // a write to memory never fails
		}
	}
	return s.store, nil
}

// newestIntactMeta returns the contents of a meta page, or nil if both are corrupt.
func newestIntactMeta(file []byte) (newest []byte) {
	at := int64(0)
	for range 2 {
		meta, err := readRoot(bytes.NewReader(file), at)
		if err != nil || order.Uint32(meta[metaPageSize:]) == 0 {
			at = int64(os.Getpagesize()) // bbolt's default
			continue
		}
		if newest == nil || order.Uint64(meta[metaTransaction:]) > order.Uint64(newest[metaTransaction:]) {
			newest = meta
		}
		at = int64(order.Uint32(meta[metaPageSize:]))
	}
	return newest
}

// walk reads a page and those below it, each at most once.
func (s *salvage) walk(id uint64, bucket string) {
	if id < uint64(len(s.file))/s.pageSize && !s.seen[id] {
		s.seen[id] = true
		s.elements(s.file[id*s.pageSize:], bucket)
	}
}

// elements reads the elements of the page at the start of data, and skips the corrupt ones.
func (s *salvage) elements(data []byte, bucket string) {
	if len(data) < pageHeader {
		return
	}
	// Either number may be corrupt. The next page may be a free one, so the elements end before it.
	count := max(int(order.Uint16(data[10:])), elementSpace(data)/pageElement)
	for i := range min(count, (min(len(data), int(s.pageSize))-pageHeader)/pageElement) {
		element := data[pageHeader+i*pageElement:]
		switch order.Uint16(data[8:]) {
		case branchPage:
			s.walk(order.Uint64(element[8:]), bucket)
		case leafPage:
			s.leaf(element, bucket)
		}
	}
}

// leaf reads the leaf element at the start of data.
func (s *salvage) leaf(data []byte, bucket string) {
	pos, keySize, valueSize := order.Uint32(data[4:]), order.Uint32(data[8:]), order.Uint32(data[12:])
	key, err := cut(data, 0, pos, keySize)
	if err != nil || len(key) == 0 {
		return
	}
	value := data[int(pos)+len(key):]
	value = value[:min(len(value), int(valueSize))] // an entry is decoded despite bytes after it
	switch bucket {
	case "":
		s.bucket(string(key), value)
	case stableBucket:
		_ = s.store.Set(key, value) // a write to memory never fails
	default: // logBucket, whose name may be corrupt
		s.entry(key, value)
	}
}

func (s *salvage) bucket(name string, value []byte) {
	if len(value) < bucketHeader {
		return
	}
	if root := order.Uint64(value); root != 0 {
		s.walk(root, name)
	} else {
		s.elements(value[bucketHeader:], name)
	}
}

// entry keeps a log entry if its key or its checksum confirms its index.
func (s *salvage) entry(key, value []byte) {
	index, _ := uint64From(key) // 0 is the index of no entry
	entry := new(raft.Log)
	err := codec.NewDecoderBytes(value, new(codec.MsgpackHandle)).Decode(entry) // as raft-boltdb does
	if err != nil || entry.Index == 0 || entry.Index != index && !hasValidChecksum(*entry) {
		s.corrupt[index] = true
		return
	}
	// A wrong page number can lead to a free page, with entries that a later leader has replaced.
	if other, ok := s.entries[entry.Index]; !ok {
		s.entries[entry.Index] = entry
	} else if other != nil && other.Term != entry.Term {
		s.entries[entry.Index] = nil
	}
}

func hasValidChecksum(entry raft.Log) bool {
	return len(entry.Extensions) > 0 && verifyEntry(entry.Index, &entry) == nil
}

// addCorrupt adds an entry with a wrong checksum for each corrupt record next to a known entry, so
// that readers report it even at an end of the log. Any other key may be corrupt itself.
func (s *salvage) addCorrupt() {
	add := func(index uint64) bool {
		if _, known := s.entries[index]; known || index == 0 || !s.corrupt[index] {
			return false
		}
		s.entries[index] = &raft.Log{Index: index, Extensions: []byte{checksumFormat}}
		return true
	}
	for _, known := range slices.Collect(maps.Keys(s.entries)) {
		for index := known - 1; add(index); index-- {
		}
		for index := known + 1; add(index); index++ {
		}
	}
}
