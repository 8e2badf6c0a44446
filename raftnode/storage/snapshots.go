package storage

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/crc64"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/hashicorp/raft"
)

// Names inside of raft's snapshot store.
const (
	snapshotsDir  = "snapshots"
	snapshotTmp   = ".tmp"
	snapshotMeta  = "meta.json"
	snapshotState = "state.bin"
	snapshotSum   = "meta.sum" // ours
)

// checkedSnapshots adds to raft's store of snapshots what it lacks: a checksum of the description,
// which holds the members (raft has one of the state only), and the removal of snapshots that
// failed.
type checkedSnapshots struct {
	raft.SnapshotStore
	dir     string // data directory
	partial *partialSnapshots
}

// Create implements raft.SnapshotStore.
func (s *checkedSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64,
	trans raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.partial.begin(func() (raft.SnapshotSink, error) {
		return s.SnapshotStore.Create(version, index, term, members, membersIndex, trans)
	})
	if err != nil {
		return nil, err
	}
	return &checkedSink{sink, s}, nil
}

type checkedSink struct {
	raft.SnapshotSink
	store *checkedSnapshots
}

// Close implements raft.SnapshotSink. Without the checksum the snapshot is valid, but damage to its
// description may not be noticed.
func (s *checkedSink) Close() error {
	defer s.store.partial.end(s.ID())
	dir := filepath.Join(s.store.dir, snapshotsDir, s.ID())
	// Raft syncs the snapshot's files and its final name, but not the names of those files. The
	// directory is missing if the sink is already closed.
	if err := atomicfile.SyncDir(dir + snapshotTmp); errors.Is(err, os.ErrNotExist) {
		return s.SnapshotSink.Close()
	} else if err != nil {
		return errors.Join(err, s.SnapshotSink.Cancel())
	}
	err := s.SnapshotSink.Close()
	if err == nil {
		_ = writeChecksum(dir)
	}
	return err
}

// Cancel implements raft.SnapshotSink.
func (s *checkedSink) Cancel() error {
	defer s.store.partial.end(s.ID())
	return s.SnapshotSink.Cancel()
}

func writeChecksum(dir string) error {
	meta, err := os.ReadFile(filepath.Join(dir, snapshotMeta))
	if err != nil {
		return err
	}
	// An incomplete checksum would make the snapshot count as corrupt.
	return atomicfile.Write(filepath.Join(dir, snapshotSum), []byte(metaSum(meta)), 0o644)
}

func metaSum(meta []byte) string { return fmt.Sprintf("%08x\n", crc32.Checksum(meta, castagnoli)) }

// checkSnapshots removes what unfinished snapshots left, checks the newest finished one, and
// returns its index, 0 if there is none. Raft would skip one that it cannot read and take an older
// one, which the log may not reach back to.
func checkSnapshots(dataDir string) (index uint64, err error) {
	dir := filepath.Join(dataDir, snapshotsDir)
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	var newest snapshotName
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		if strings.HasSuffix(e.Name(), snapshotTmp) {
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return 0, err
			}
			continue
		}
		name, ok := parseSnapshotName(e.Name())
		if !ok {
			return 0, Corruptf(dataDir, "%s is not a valid name of a snapshot", e.Name())
		}
		if name.newer(newest) {
			newest = name
		}
	}
	if newest.name == "" {
		return 0, nil
	}
	if err := checkSnapshot(filepath.Join(dir, newest.name), newest); err != nil {
		return 0, unreadable(dataDir, fmt.Errorf("snapshot %s: %w", newest.name, err))
	}
	return newest.index, nil
}

// snapshotName is the name of a snapshot's directory, term-index-milliseconds, as raft makes it.
type snapshotName struct {
	name               string
	term, index, stamp uint64
}

func parseSnapshotName(name string) (snapshotName, bool) {
	n := snapshotName{name: name}
	parts := strings.Split(name, "-")
	for i, field := range []*uint64{&n.term, &n.index, &n.stamp} {
		if len(parts) != 3 {
			return n, false
		}
		v, err := strconv.ParseUint(parts[i], 10, 64)
		if err != nil {
			return n, false
		}
		*field = v
	}
	return n, true
}

func (n snapshotName) newer(o snapshotName) bool {
	return slices.Compare([]uint64{n.term, n.index, n.stamp}, []uint64{o.term, o.index, o.stamp}) > 0
}

// checkSnapshot compares a snapshot with its checksums and its name.
func checkSnapshot(dir string, name snapshotName) error {
	data, err := os.ReadFile(filepath.Join(dir, snapshotMeta))
	if err != nil {
		return err
	}
	sum, err := os.ReadFile(filepath.Join(dir, snapshotSum))
	if err == nil && string(sum) != metaSum(data) {
		return errors.New("the checksum of its description is wrong")
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) { // not there: a release before checksums, or a crash just then
		return err
	}
	var meta struct {
		raft.SnapshotMeta
		CRC []byte
	}
	if err := json.Unmarshal(data, &meta); err != nil {
		return fmt.Errorf("its description cannot be read: %w", err)
	}
	if meta.Version > raft.SnapshotVersionMax {
		return versionError{int(meta.Version)}
	}
	if meta.Index != name.index || meta.Term != name.term || meta.ID != name.name {
		return errors.New("its description is of another snapshot")
	}
	return checkState(filepath.Join(dir, snapshotState), meta.Size, meta.CRC)
}

func checkState(path string, size int64, sum []byte) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	hash := crc64.New(crc64.MakeTable(crc64.ECMA))
	n, err := io.Copy(hash, f)
	switch {
	case err != nil:
		return err
	case n != size:
		return fmt.Errorf("its state has %d bytes, not %d", n, size)
	case !slices.Equal(hash.Sum(nil), sum):
		return errors.New("the checksum of its state is wrong")
	}
	return nil
}
