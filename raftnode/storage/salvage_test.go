package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const sampleEntries, sampleTerm = 60, 7

// sampleFile is a log file with one branch page above the pages of its entries.
type sampleFile struct {
	data     []byte
	pageSize uint64
	branch   uint64
}

func sampleData(index uint64) []byte {
	return fmt.Appendf(nil, "%0*d", os.Getpagesize()/8, index)
}

func newSampleFile(t testing.TB) sampleFile {
	t.Helper()
	path := filepath.Join(t.TempDir(), LogFile)
	bolt, err := openBolt(path, writable)
	if err != nil {
		t.Fatal(err)
	}
	var entries []*raft.Log
	for index := uint64(1); index <= sampleEntries; index++ {
		entries = append(entries, &raft.Log{Index: index, Term: sampleTerm, Data: sampleData(index)})
	}
	log := &checkedLog{store: bolt}
	// The last write changes nothing, so both meta pages lead to all records.
	term := func() error { return log.SetUint64([]byte("CurrentTerm"), sampleTerm) }
	if err := errors.Join(log.StoreLogs(entries), term(), term(), log.Close()); err != nil {
		t.Fatal(err)
	}
	f := sampleFile{pageSize: uint64(os.Getpagesize())}
	if f.data, err = os.ReadFile(path); err != nil {
		t.Fatal(err)
	}
	for id := range uint64(len(f.data)) / f.pageSize {
		if order.Uint16(f.page(id)[8:]) == branchPage {
			f.branch = id
			return f
		}
	}
	t.Fatal("the file has no branch page")
	return f
}

func (f sampleFile) page(id uint64) []byte { return f.data[id*f.pageSize:][:f.pageSize] }

// link returns the page number in an element of the branch page. -1 is the last element.
func (f sampleFile) link(element int) []byte {
	if element < 0 {
		element += int(order.Uint16(f.page(f.branch)[10:]))
	}
	return f.page(f.branch)[pageHeader+element*pageElement+8:][:8]
}

// leaf returns the page that an element of the branch page refers to.
func (f sampleFile) leaf(element int) []byte { return f.page(order.Uint64(f.link(element))) }

// keys returns the keys of that page.
func (f sampleFile) keys(element int) (keys [][]byte) {
	leaf := f.leaf(element)
	for i := range int(order.Uint16(leaf[10:])) {
		e := leaf[pageHeader+i*pageElement:]
		keys = append(keys, e[order.Uint32(e[4:]):][:8])
	}
	return keys
}

// redirect changes the page that an element of the branch page refers to, and returns the keys that
// can no longer be reached.
func (f sampleFile) redirect(element int, to uint64) [][]byte {
	keys := f.keys(element)
	order.PutUint64(f.link(element), to)
	return keys
}

// dir returns a new data directory with the file.
func (f sampleFile) dir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, LogFile), f.data, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func sampleConfig(dir string) Config {
	return Config{Dir: dir, Reserve: -1, Logger: slog.New(slog.DiscardHandler), Raft: hclog.NewNullLogger()}
}

// The check of the pages accepts all that bbolt writes while the log grows and shrinks.
func TestIntactLogIsNeverCorrupt(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), LogFile)
	options := writable
	options.NoSync = true
	bolt, err := openBolt(path, options)
	if err != nil {
		t.Fatal(err)
	}
	defer bolt.Close()
	random := rand.New(rand.NewPCG(1, 3))
	next := uint64(1)
	for step := range 200 {
		switch cut := next - random.Uint64N(min(next, 300)); random.IntN(6) {
		case 0:
			err = bolt.DeleteRange(0, cut)
		case 1:
			err, next = bolt.DeleteRange(cut, next), cut
		case 2:
			err = bolt.DeleteRange(0, next)
		default:
			var entries []*raft.Log
			for size := 1 << random.IntN(14); len(entries) == 0 || random.IntN(60) > 0; next++ {
				entries = append(entries, &raft.Log{Index: next, Data: make([]byte, random.IntN(size))})
			}
			err = bolt.StoreLogs(entries)
		}
		file, readErr := os.ReadFile(path)
		_, checkErr := checkBolt(bytes.NewReader(file), int64(len(file)))
		if err := errors.Join(err, readErr, checkErr, checkEnds(bolt)); err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
	}
}

func TestCorruptLogIsReadAsFarAsPossible(t *testing.T) {
	t.Parallel()
	// Each function returns the keys of the entries that its damage loses.
	for name, damage := range map[string]func(f sampleFile) [][]byte{
		"cycle at the start":   func(f sampleFile) [][]byte { return f.redirect(0, f.branch) },
		"cycle in the middle":  func(f sampleFile) [][]byte { return f.redirect(3, f.branch) },
		"cycle at the end":     func(f sampleFile) [][]byte { return f.redirect(-1, f.branch) },
		"link beyond the file": func(f sampleFile) [][]byte { return f.redirect(3, 1<<62) },
		"link to a root":       func(f sampleFile) [][]byte { return f.redirect(3, 1) },
		"link to another leaf": func(f sampleFile) [][]byte { return f.redirect(3, order.Uint64(f.link(4))) },
		"huge last key":        func(f sampleFile) [][]byte { f.keys(-1)[len(f.keys(-1))-1][0] = 0x40; return nil },
		"first key":            func(f sampleFile) [][]byte { f.keys(0)[0][7] = 0; return nil },
		"page number":          func(f sampleFile) [][]byte { f.page(f.branch)[3] ^= 1; return nil },
		"too many branches":    func(f sampleFile) [][]byte { f.page(f.branch)[11] ^= 0x80; return nil },
		"too few branches":     func(f sampleFile) [][]byte { f.page(f.branch)[10]--; return nil },
		"too few entries":      func(f sampleFile) [][]byte { f.leaf(-1)[10]--; return nil },
		"value size":           func(f sampleFile) [][]byte { f.leaf(3)[pageHeader+14] ^= 0x10; return nil },
		"no entries":           func(f sampleFile) [][]byte { f.leaf(-1)[10] = 0; return nil },
		"first meta page":      func(f sampleFile) [][]byte { f.page(0)[40] ^= 1; return nil },
		"second meta page":     func(f sampleFile) [][]byte { f.page(1)[40] ^= 1; return nil },
		"name of the bucket": func(f sampleFile) [][]byte {
			copy(f.data, bytes.ReplaceAll(f.data, []byte(logBucket), []byte("lofs")))
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newSampleFile(t)
			lost := damage(f)
			if _, err := Open(sampleConfig(f.dir(t))); !errors.Is(err, ErrCorrupt) {
				t.Errorf("a node that starts gets %v", err)
			}
			r, err := OpenReadOnly(f.dir(t))
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			if term, _, _ := r.Vote(); !r.Damaged || term != sampleTerm {
				t.Errorf("damaged: %t, term %d", r.Damaged, term)
			}
			var found []uint64
			for index := uint64(1); index <= sampleEntries; index++ {
				var entry raft.Log
				err := r.Logs.GetLog(index, &entry)
				if slices.ContainsFunc(lost, func(key []byte) bool { return bytes.Equal(key, uint64Bytes(index)) }) {
					if !errors.Is(err, raft.ErrLogNotFound) {
						t.Errorf("lost entry %d: %v", index, err)
					}
					continue
				}
				if err != nil || !bytes.Equal(entry.Data, sampleData(index)) {
					t.Errorf("entry %d: %v, %d bytes", index, err, len(entry.Data))
				}
				found = append(found, index)
			}
			first, _ := r.Logs.FirstIndex()
			last, _ := r.Logs.LastIndex()
			if first != found[0] || last != found[len(found)-1] {
				t.Errorf("the log is from %d to %d, want from %d to %d", first, last, found[0], found[len(found)-1])
			}
		})
	}
}

// Such an entry can then be named in an error, and skipped on request.
func TestUndecodableEntriesAtTheEndsStayInTheLog(t *testing.T) {
	t.Parallel()
	f := newSampleFile(t)
	last := f.keys(-1)
	for _, key := range [][]byte{f.keys(0)[0], f.keys(0)[1], last[len(last)-1]} {
		key[:9][8] ^= 0x40 // the first byte of the value
	}
	r, err := OpenReadOnly(f.dir(t))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	oldest, _ := r.Logs.FirstIndex()
	newest, _ := r.Logs.LastIndex()
	if oldest != 1 || newest != sampleEntries {
		t.Errorf("the log is from %d to %d", oldest, newest)
	}
	for _, index := range []uint64{1, 2, sampleEntries} {
		if err := r.Logs.GetLog(index, new(raft.Log)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("entry %d: %v", index, err)
		}
	}
}

// A free page can have entries that were deleted, with valid checksums.
func TestElementCountDoesNotLeadIntoTheNextPage(t *testing.T) {
	t.Parallel()
	f := newSampleFile(t)
	deleted := f.leaf(-1)
	end, _ := uint64From(f.keys(-1)[0])
	// The branch loses its last element. A copy of that leaf follows the one before it in the file.
	f.page(f.branch)[10]--
	order.PutUint32(f.page(f.branch)[pageHeader:], uint32(f.page(f.branch)[10])*pageElement)
	moved := uint64(len(f.data)) / f.pageSize
	f.data = slices.Concat(f.data, f.leaf(-1), deleted)
	f.redirect(-1, moved)
	f.leaf(-1)[11] ^= 0x80
	r, err := OpenReadOnly(f.dir(t))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if last, err := r.Logs.LastIndex(); err != nil || last != end-1 {
		t.Errorf("the log ends with %d, want %d (%v)", last, end-1, err)
	}
}

func TestLogWithoutAnIntactMetaPageIsRejected(t *testing.T) {
	t.Parallel()
	f := newSampleFile(t)
	f.page(0)[40] ^= 1
	f.page(1)[40] ^= 1
	if _, err := OpenReadOnly(f.dir(t)); !errors.Is(err, errNoMeta) || !errors.Is(err, ErrDataDir) {
		t.Errorf("got %v", err)
	}
}

// A leaf in a free page has entries of an earlier term. Either version may be the valid one.
func TestConflictingEntriesAreNotSalvaged(t *testing.T) {
	t.Parallel()
	f := newSampleFile(t)
	index, _ := uint64From(f.keys(3)[0])
	free := uint64(len(f.data)) / f.pageSize
	term := func(n byte) []byte { return append([]byte("Term"), n) }
	f.data = append(f.data, bytes.Replace(f.leaf(3), term(sampleTerm), term(sampleTerm-1), 1)...)
	f.redirect(1, free)
	r, err := OpenReadOnly(f.dir(t))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if err := r.Logs.GetLog(index, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("the entry with two terms: %v", err)
	}
	if err := r.Logs.GetLog(index+1, new(raft.Log)); err != nil {
		t.Errorf("the entry with two equal copies: %v", err)
	}
}

// FuzzSalvage overwrites a part of a log file. An entry that is read without an error is unchanged.
func FuzzSalvage(f *testing.F) {
	sample := newSampleFile(f)
	f.Add(uint32(sample.branch*sample.pageSize+24), order.AppendUint64(nil, sample.branch), uint16(0))
	f.Add(uint32(2*sample.pageSize+10), []byte{0xff, 0xff}, uint16(50_000))
	f.Fuzz(func(t *testing.T, at uint32, damage []byte, missing uint16) {
		file := bytes.Clone(sample.data)
		copy(file[int(at)%len(file):], damage)
		store, err := salvageLog(file[:max(0, len(file)-2*int(missing))])
		if err != nil {
			return
		}
		for index := uint64(1); index <= sampleEntries; index++ {
			var entry raft.Log
			if store.GetLog(index, &entry) != nil || len(entry.Extensions) == 0 || verifyEntry(index, &entry) != nil {
				continue
			}
			if entry.Term != sampleTerm || !bytes.Equal(entry.Data, sampleData(index)) {
				t.Errorf("entry %d has changed", index)
			}
		}
	})
}
