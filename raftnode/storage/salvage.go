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
	entries  map[uint64]*raft.Log // nil where two different entries have the same index
	store    salvagedStore
}

// salvagedStore has the records as they were stored, with their checksums.
type salvagedStore struct{ *raft.InmemStore }

// Close implements io.Closer.
func (salvagedStore) Close() error { return nil }

var errNoRoot = errors.New("both root pages are corrupt")

// salvageLog returns the records that can be reached from the newest intact root of a log file.
func salvageLog(file []byte) (boltStore, error) {
	meta := newestIntactRoot(file)
	if meta == nil {
		return nil, errNoRoot
	}
	s := &salvage{file: file, pageSize: uint64(order.Uint32(meta[8:])), seen: map[uint64]bool{},
		entries: map[uint64]*raft.Log{}, store: salvagedStore{raft.NewInmemStore()}}
	s.walk(order.Uint64(meta[16:]), "")
	// InmemStore takes the first entry that it receives for the oldest.
	for _, index := range slices.Sorted(maps.Keys(s.entries)) {
		if entry := s.entries[index]; entry != nil {
			_ = s.store.StoreLog(entry) // a write to memory never fails
		}
	}
	return s.store, nil
}

// newestIntactRoot returns the contents of a meta page, or nil if both are corrupt.
func newestIntactRoot(file []byte) (newest []byte) {
	at := int64(0)
	for range 2 {
		meta, err := readRoot(bytes.NewReader(file), at)
		if err != nil || order.Uint32(meta[8:]) == 0 {
			at = int64(os.Getpagesize()) // bbolt's default
			continue
		}
		if newest == nil || order.Uint64(meta[48:]) > order.Uint64(newest[48:]) {
			newest = meta
		}
		at = int64(order.Uint32(meta[8:]))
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
	value, err := cut(data, int(pos), keySize, valueSize)
	if err != nil {
		return
	}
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
	entry := new(raft.Log)
	if codec.NewDecoderBytes(value, new(codec.MsgpackHandle)).Decode(entry) != nil { // as raft-boltdb does
		return
	}
	verified := *entry // verifyEntry removes the checksum
	if !bytes.Equal(key, uint64Bytes(entry.Index)) &&
		(len(entry.Extensions) == 0 || verifyEntry(entry.Index, &verified) != nil) {
		return
	}
	// A wrong page number can lead to a free page, with entries that a later leader has replaced.
	if other, ok := s.entries[entry.Index]; !ok {
		s.entries[entry.Index] = entry
	} else if other != nil && other.Term != entry.Term {
		s.entries[entry.Index] = nil
	}
}
